//! Finds the caveats of compared runs.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::by_clients::blends_groups;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::comparison::{Comparison, ComparisonCell};
use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::judgement::{Basis, JudgedMetric, Reason, ResponseClass, Statistic};
use fwit_analysis::run::compare::have_different_clocks;
use fwit_analysis::run::view::{OperationKind, Percentile, RunEndReason, RunView};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::sides::Sides;
use fwit_run_file::format::ErrorGroup;
use fwit_run_file::import_source::{
    ASSUMED_DURATION, LATENCY_STEP_US, UNCOUNTED_FAILURES, UNREAD_DATA,
};
use fwit_run_file::traffic_notes::find_unusual_redirects;
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::changes::{find_other_leaders, side_effects};
use super::input::{HeadlineInput, ShownFigures};
use crate::caveat::{Caveat, CaveatSet, Imprecision, RepeatAdvice, RunFlaw, SetupDifference};
use crate::run::browser::BrowserLimits;
use crate::run::caveats::{find_remarks, find_warnings};
use crate::run::read_routing::{StaleReads, rank_stale_reads};

/// Fewer failed requests than this share are only in the tables.
pub(super) const NOTABLE_ERROR_SHARE: f64 = 0.01;

pub(crate) fn find_caveats(input: HeadlineInput<'_>, shown: ShownFigures) -> CaveatSet<'_> {
    let mut caveats = CaveatSet::from_iter(find_warnings_of_runs(input));
    add_problems_of_runs(&mut caveats, input);
    caveats.add(find_differences(input).into_iter().map(Caveat::Setup));
    add_differences_of_work(&mut caveats, input);
    add_limits_of_table(&mut caveats, input);
    caveats.add(find_client_delay(input, caveats.has(Cause::Timing)));
    add_limits_of_filters(&mut caveats, input, shown);
    caveats.add(find_other_leaders(input.whole_runs).map(Caveat::OtherLeaders));
    caveats
}

/// Only what the figures of single runs lack, because nothing is compared.
pub(crate) fn find_caveats_of_list<'a>(
    grouping: &'a Grouping,
    runs: &[&'a RunView],
) -> CaveatSet<'a> {
    let mut caveats = CaveatSet::default();
    add_runs_left_out(&mut caveats, grouping);
    let listed = grouping.rows.iter().flat_map(|row| &row.runs).flatten().map(|run| runs[*run]);
    caveats.add(find_unread_data(grouping.names.iter().zip(listed)));
    let count = runs.iter().filter(|run| run.latencies_include_failures()).count();
    caveats.add((count > 0).then_some(Caveat::ListedWithFailures(count)));
    caveats
}

/// A run that sent a smaller share of its planned rate has fallen behind.
const MIN_SENT_SHARE: f64 = 0.8;
/// With no more planned requests than this, random arrivals may miss the rate by chance.
const MIN_PLANNED_REQUESTS: f64 = 200.0;

fn add_problems_of_runs<'a>(caveats: &mut CaveatSet<'a>, input: HeadlineInput<'a>) {
    let runs_with = |flaw, has_flaw: fn(&RunView) -> bool| {
        runs_where(input, has_flaw).map(|runs| Caveat::RunsWith { flaw, runs })
    };
    caveats.add(runs_with(RunFlaw::EndedEarly, has_ended_early));
    if differ_in(input, |run| Some(has_unplanned_fault(run))) {
        caveats.add(runs_with(RunFlaw::UnplannedFault, has_unplanned_fault));
    }
    caveats.add(runs_with(RunFlaw::UselessResponses, has_useless_responses));
    caveats.add(runs_with(RunFlaw::FailuresInLatency, RunView::latencies_include_failures));
    caveats.add(find_unread_data(input.names.iter().zip(input.whole_runs.iter().copied())));
    caveats.add(find_imprecise_files(input));
    caveats.add(BrowserLimits::find(input.whole_runs).map(Caveat::Browser));

    for (run, view) in input.whole_runs.iter().enumerate() {
        let file = &view.file;
        caveats.add(file.unsent_load().map(|unsent| Caveat::UnsentLoad { run, unsent }));
        caveats.add(find_remarks(view).map(|caveat| Caveat::InRun { run, caveat }));
        caveats.add(find_unusual_redirects(&[file]).map(|chain| Caveat::Redirects { run, chain }));
        caveats.add((!file.left_out.is_empty()).then_some(Caveat::FromLink { run }));
    }
    caveats.add(find_stale_groups(input));
    // Older files don't count their unsent requests.
    caveats.add(runs_with(RunFlaw::BehindRate, has_fallen_behind));
}

fn find_warnings_of_runs(input: HeadlineInput<'_>) -> impl Iterator<Item = Caveat<'_>> {
    let mut by_cause = BTreeMap::<Cause, Vec<_>>::new();
    for (run, view) in input.whole_runs.iter().enumerate() {
        for caveat in find_warnings(view) {
            by_cause.entry(caveat.cause()).or_default().push((run, caveat));
        }
    }
    by_cause.into_iter().map(|(cause, caveats)| Caveat::InRuns(cause, caveats))
}

fn has_ended_early(run: &RunView) -> bool {
    run.file.ended != RunEndReason::Completed && run.file.capacity.is_none()
}

pub(super) fn has_unplanned_fault(run: &RunView) -> bool {
    let planned = run.file.plan.chaos.as_deref().unwrap_or_default();
    run.file.faults.iter().any(|fault| fault.injected > 0 && !planned.contains(&fault.text))
}

fn has_useless_responses(run: &RunView) -> bool {
    run.inconclusive_reason.is_some()
}

fn has_fallen_behind(RunView { file, total, .. }: &RunView) -> bool {
    let Some(planned_per_s) = file.plan.load.rate_per_s else { return false };
    let has_one_rate = file.capacity.is_none() && file.plan.load.stages.is_empty();
    let sent_per_s = total.rate_per_s / (1.0 - total.error_share());
    has_one_rate
        && sent_per_s < MIN_SENT_SHARE * planned_per_s
        && planned_per_s * file.window.measured_s > MIN_PLANNED_REQUESTS
}

fn find_imprecise_files(input: HeadlineInput<'_>) -> Option<Caveat<'_>> {
    let runs_with = |key: &str| runs_where(input, |run| run.file.environment.contains_key(key));
    let with_unknown_errors = runs_where(input, |run| !run.total.error_count().is_exact());
    let mut found = vec![
        (Imprecision::UnknownErrors, with_unknown_errors),
        (Imprecision::AssumedDuration, runs_with(ASSUMED_DURATION)),
        (Imprecision::RoundedLatencies, runs_with(LATENCY_STEP_US)),
    ];
    let kinds =
        input.whole_runs.iter().filter_map(|it| it.file.environment.get(UNCOUNTED_FAILURES));
    for kind in BTreeSet::from_iter(kinds) {
        let has_kind = |run: &RunView| run.file.environment.get(UNCOUNTED_FAILURES) == Some(kind);
        found.push((Imprecision::UncountedFailures(kind), runs_where(input, has_kind)));
    }
    non_empty(found.into_iter().filter_map(|(what, runs)| Some((what, runs?))))
        .map(Caveat::ImpreciseFiles)
}

fn find_unread_data<'a>(
    runs: impl Iterator<Item = (&'a String, &'a RunView)>,
) -> Option<Caveat<'a>> {
    non_empty(runs.filter_map(|(name, run)| Some((name, run.file.environment.get(UNREAD_DATA)?))))
        .map(Caveat::UnreadData)
}

fn runs_where(input: HeadlineInput, matches: impl Fn(&RunView) -> bool) -> Option<Vec<usize>> {
    non_empty((0..input.whole_runs.len()).filter(|run| matches(input.whole_runs[*run])))
}

fn non_empty<T>(items: impl Iterator<Item = T>) -> Option<Vec<T>> {
    Some(Vec::from_iter(items)).filter(|items| !items.is_empty())
}

/// Runs count as equally long up to this ratio of the longest to the shortest.
const MAX_DURATION_RATIO: f64 = 1.5;

/// Of findings with the same cause, the most important comes first.
fn find_differences(input: HeadlineInput<'_>) -> Vec<SetupDifference<'_>> {
    let runs = input.whole_runs;
    let mut findings = Vec::new();
    if differ_in(input, |run| Some(run.is_simulated())) {
        findings.push(SetupDifference::SimulatedAndReal);
    }
    if runs.iter().all(|run| run.is_simulated()) {
        findings.push(SetupDifference::AllSimulated);
    }
    if differ_in(input, |run| run.file.source.as_ref().map(|source| source.corrected)) {
        findings.push(SetupDifference::OtherCorrections);
    }
    if differ_in(input, |run| Some(tool_and_format(run))) {
        findings.push(SetupDifference::OtherTools);
    }
    if differ_in(input, |run| is_sent_by_fwit(run).then(|| run.is_native())) {
        findings.push(SetupDifference::BrowserAndNative);
    }
    if differ_in(input, |run| run.file.environment.get("test").cloned()) {
        findings.push(SetupDifference::OtherTests);
    }
    if have_different_clocks(input.runs) {
        findings.push(SetupDifference::OtherClocks);
    }
    if runs.iter().any(|run| has_lost_connections(run)) && differ_in(input, knows_failover) {
        findings.push(SetupDifference::OtherFailover);
    }
    if input.runs.iter().any(|run| run.total.last_hop_outcomes.is_some()) {
        findings.push(SetupDifference::Redirects);
    }
    findings.extend(find_other_durations(runs));
    findings.extend(find_other_load(input));
    findings
}

/// Whether runs that are compared with each other have different values. Runs without a value are
/// ignored.
fn differ_in<T: PartialEq>(input: HeadlineInput, value_of: impl Fn(&RunView) -> Option<T>) -> bool {
    input.table.grouping.rows.iter().any(|row| {
        let runs = row.runs.iter().flatten();
        let values = Vec::from_iter(runs.filter_map(|run| value_of(input.whole_runs[*run])));
        values.windows(2).any(|pair| pair[0] != pair[1])
    })
}

/// `None` for fwit's own runs.
fn tool_and_format(run: &RunView) -> Option<(String, String)> {
    let source = run.file.source.as_ref()?;
    Some((source.tool.clone(), source.form.clone()))
}

fn is_sent_by_fwit(run: &RunView) -> bool {
    run.file.source.is_none() && !run.is_simulated()
}

fn has_lost_connections(run: &RunView) -> bool {
    run.total.outcome_count(RequestOutcome::Network) > 0
        || run.total.outcome_count(RequestOutcome::Timeout) > 0
}

/// Whether the run's version of fwit has the setting. `None` for other tools.
fn knows_failover(run: &RunView) -> Option<bool> {
    run.file.source.is_none().then_some(run.file.plan.load.failover.is_some())
}

fn find_other_durations<'a>(runs: &[&RunView]) -> Option<SetupDifference<'a>> {
    let has_open_duration =
        |run: &&RunView| run.file.plan.load.has_count_limit() || run.file.capacity.is_some();
    if runs.iter().all(has_open_duration) {
        return None;
    }
    let lengths = || runs.iter().map(|run| run.file.window.measured_s);
    let shortest_s = lengths().fold(f64::MAX, f64::min);
    let longest_s = lengths().fold(0.0, f64::max);
    (longest_s > MAX_DURATION_RATIO * shortest_s)
        .then_some(SetupDifference::OtherDurations { shortest_s, longest_s })
}

fn find_other_load(input: HeadlineInput<'_>) -> Option<SetupDifference<'_>> {
    side_effects(input.table.grouping)
        .find(|it| it.dimension.is_load_level() || it.dimension.is_request_path())
        .map(SetupDifference::OtherLoad)
}

fn add_differences_of_work<'a>(caveats: &mut CaveatSet<'a>, input: HeadlineInput<'a>) {
    let cells = || input.table.cells.iter().flatten();
    caveats.add(cells().any(|cell| cell.judgement.work.mix_differs).then_some(Caveat::OtherMix));
    let miss = cells()
        .flat_map(|cell| &cell.judgement.responses)
        .find(|judged| judged.estimate.metric.statistic != Statistic::Share(ResponseClass::Errors));
    caveats.add(miss.map(|miss| match leave_keys_to_each_other(input.whole_runs) {
        true => Caveat::LeftoverKeys,
        false => Caveat::OtherResponses(miss),
    }));
    let share = cells().filter_map(|cell| cell.error_share).fold(0.0, f64::max);
    if share > NOTABLE_ERROR_SHARE && !caveats.has(Cause::FailuresInLatency) {
        let runs = input.runs.iter();
        let worst = runs.max_by(|a, b| a.total.error_share().total_cmp(&b.total.error_share()));
        let error = worst.and_then(|run| ErrorGroup::most_frequent(&run.file.errors));
        caveats.add([Caveat::Errors(share, error.filter(|group| !group.is_unexplained()))]);
    }
}

/// Whether a run has written the keys of a later one, and has not deleted them.
fn leave_keys_to_each_other(runs: &[&RunView]) -> bool {
    let urls = |run: &RunView| {
        Vec::from_iter(run.file.plan.cluster.nodes.iter().map(|node| node.url.clone()))
    };
    runs.iter().any(|earlier| {
        let is_later = |run: &&RunView| {
            run.file.started_at > earlier.file.started_at
                && urls(run) == urls(earlier)
                && run.file.value_seed == earlier.file.value_seed
        };
        earlier.file.source.is_none()
            && !earlier.is_simulated()
            && earlier.file.cleanup.as_ref().is_none_or(|cleanup| !cleanup.left_behind.is_empty())
            && earlier.ops.iter().any(|(_, kind)| *kind == OperationKind::Write)
            && runs.iter().any(is_later)
    })
}

/// Repeats disagree above this ratio of their highest value to their lowest.
const MAX_REPEAT_RATIO: f64 = 2.0;

fn add_limits_of_table<'a>(caveats: &mut CaveatSet<'a>, input: HeadlineInput<'a>) {
    let (table, grouping) = (input.table, input.table.grouping);
    add_runs_left_out(caveats, grouping);
    caveats
        .add(grouping.ignored_loads.as_deref().map(|it| Caveat::OfGrouping(Cause::OtherLoad, it)));
    caveats.add(find_disagreeing_repeats(table));
    let empty = named_cells(grouping).filter(|(_, runs)| runs.is_empty());
    caveats.add(non_empty(empty.map(|(name, _)| name)).map(Caveat::EmptyCells));
    caveats.add(find_too_few_samples(table));
    caveats.add(lacks_repeats(grouping).then(|| Caveat::FewRepeats {
        are_single: grouping.rows.iter().flat_map(|row| &row.runs).all(|runs| runs.len() <= 1),
        advice: advice_on_repeats(grouping, input.whole_runs),
    }));
}

fn add_runs_left_out<'a>(caveats: &mut CaveatSet<'a>, grouping: &'a Grouping) {
    let Grouping { copies, left_out, note, .. } = grouping;
    caveats.add(left_out.as_deref().map(|it| Caveat::OfGrouping(Cause::RunsLeftOut, it)));
    caveats.add(note.as_deref().map(|it| Caveat::OfGrouping(Cause::MissingValues, it)));
    caveats.add((*copies > 0).then_some(Caveat::Duplicates(*copies)));
}

fn add_limits_of_filters(caveats: &mut CaveatSet, input: HeadlineInput, shown: ShownFigures) {
    let (table, percentile) = (input.table, shown.percentile);
    let cells = || table.cells.iter().flatten();
    let has_percentile =
        |run: &&RunView| run.total.latency(input.measure).has_percentile(percentile);
    if percentile != Percentile::P50 && !input.whole_runs.iter().any(has_percentile) {
        caveats.add([Caveat::NoPercentile(percentile)]);
    }
    let failed = cells().map(|cell| cell.failed_runs).sum();
    caveats.add((failed > 0).then_some(Caveat::FailedRuns(failed)));
    let has_lost_groups = match &table.by_clients {
        Some(groups) => {
            let mut figures = groups.cells.iter().flatten().flat_map(|it| &it.judgement.metrics);
            table.grouping.names.len() > 1 && figures.all(|it| it.estimate.metric.clients.is_none())
        }
        None => {
            input.whole_runs.iter().any(|run| run.client_groups.has_groups())
                && cells().all(|cell| !cell.clients.is_known())
        }
    };
    caveats.add((has_lost_groups && !shown.is_of_one_node).then_some(Caveat::BlendedGroups));
    let are_of_whole_run = cells().any(|cell| cell.clients.ignores_seconds())
        && cells().any(|cell| cell.clients.splits_medians());
    caveats.add(are_of_whole_run.then_some(Caveat::GroupsOfWholeRun));
}

/// The name of each cell, and the indexes of its runs.
fn named_cells(grouping: &Grouping) -> impl Iterator<Item = (String, &[usize])> {
    grouping.rows.iter().enumerate().flat_map(move |(index, row)| {
        let cells = row.runs.iter().enumerate();
        cells.map(move |(group, runs)| (cell_name(grouping, index, group), runs.as_slice()))
    })
}

/// `sticky at 48 clients`, without the part that all cells share.
fn cell_name(grouping: &Grouping, row: usize, group: usize) -> String {
    let name = &grouping.names[group];
    let label = &grouping.rows[row].label;
    if label.is_empty() {
        name.clone()
    } else if grouping.names.len() == 1 {
        label.clone()
    } else {
        format!("{name} at {label}")
    }
}

/// The lowest and the highest value of the first metric, if the cell's repeats disagree.
fn disagreeing_range(cell: &ComparisonCell) -> Option<[f64; 2]> {
    let [low, high] = cell.metrics[0].range()?;
    (cell.is_disturbed || high > MAX_REPEAT_RATIO * low).then_some([low, high])
}

fn find_disagreeing_repeats<'a>(table: &'a Comparison) -> Option<Caveat<'a>> {
    for part in [table].into_iter().chain(table.by_clients.as_deref()) {
        let metric = &part.metrics[0];
        for (row, cells) in part.cells.iter().enumerate() {
            for (group, cell) in cells.iter().enumerate() {
                // A median between two groups or two peaks is at either of them, by chance.
                let clients = &table.cells[row][group].clients;
                if blends_groups(metric, Sides::new(clients, clients))
                    || clients.peaks_us(metric.scope.requests()).is_some()
                {
                    continue;
                }
                let Some(range) = disagreeing_range(cell) else { continue };
                let cell = cell_name(table.grouping, row, group);
                return Some(Caveat::DisagreeingRepeats { cell, metric, range });
            }
        }
    }
    None
}

fn find_stale_groups(input: HeadlineInput<'_>) -> Option<Caveat<'_>> {
    let groups = named_cells(input.table.grouping).filter_map(|(name, runs)| {
        let stale = StaleReads::count_routed(runs.iter().map(|run| input.whole_runs[*run]))?;
        Some((name, stale))
    });
    rank_stale_reads(groups).map(Caveat::StaleReads)
}

fn find_too_few_samples<'a>(table: &'a Comparison) -> Option<Caveat<'a>> {
    let displayed = table.metrics.iter().find(|metric| metric.statistic == table.displayed);
    let main = displayed.unwrap_or(&table.metrics[0]);
    let mut changes = table.cells.iter().flatten().filter_map(|cell| cell.judged(main));
    let has_too_few = changes.any(|judged| judged.estimate.basis == Basis::TooFewSamples);
    has_too_few.then_some(Caveat::TooFewSamples(main))
}

fn lacks_repeats(grouping: &Grouping) -> bool {
    let mut sizes = grouping.rows.iter().flat_map(|row| &row.runs).map(Vec::len);
    grouping.names.len() > 1 && sizes.any(|size| (1..MIN_REPEATS_FOR_INTERVAL).contains(&size))
}

/// The dimension of the rows, if they are named by bare numbers and so may be repeats.
fn possible_repeats_dimension(grouping: &Grouping) -> Option<&String> {
    grouping.across.as_ref().filter(|across| {
        grouping.rows.iter().all(|row| row.label.parse::<u32>().is_ok())
            && grouping.repeats_options().any(|name| name == *across)
    })
}

fn advice_on_repeats<'a>(grouping: &'a Grouping, runs: &[&RunView]) -> RepeatAdvice<'a> {
    let is_one_plan =
        || runs.windows(2).all(|pair| pair[0].settings().is_same_as(pair[1].settings()));
    match possible_repeats_dimension(grouping) {
        Some(name) => RepeatAdvice::ChooseDimension(name),
        None if is_one_plan() => RepeatAdvice::TagRuns,
        None => RepeatAdvice::Repeat,
    }
}

/// The largest delay of a typical request, if it has affected a figure.
fn find_client_delay(
    HeadlineInput { table, runs, measure, .. }: HeadlineInput<'_>,
    has_advice: bool,
) -> Option<Caveat<'_>> {
    let mut changes = table.cells.iter().flatten().flat_map(|cell| &cell.judgement.metrics);
    if !changes.any(is_affected_by_delay) {
        return None;
    }
    let delays = runs.iter().map(|run| median_client_delay(run, measure));
    let (generator, delay_us) = delays.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    Some(Caveat::ClientDelay { generator, delay_us, has_advice })
}

/// Whether the load generator's delay has masked or bounded a main figure.
fn is_affected_by_delay(judged: &JudgedMetric) -> bool {
    let is_masked = matches!(judged.verdict.masked_by(), Some(Reason::GeneratorDelay(_)));
    let is_bounded = judged.verdict.bound().is_some() && !judged.estimate.error.has_wait();
    judged.is_broad() && !judged.estimate.metric.is_tail() && (is_masked || is_bounded)
}
