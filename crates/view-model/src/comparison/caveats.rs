//! Finds the caveats of compared runs. Each cause keeps the first sentence that it gets.

use std::collections::BTreeSet;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::by_clients::blends_groups;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::comparison::{Comparison, ComparisonCell};
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::judgement::{Basis, JudgedMetric, Reason, ResponseClass, Statistic};
use fwit_analysis::run::compare::have_different_clocks;
use fwit_analysis::run::view::{OperationKind, RunEndReason, RunView};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;
use fwit_run_file::format::ErrorGroup;
use fwit_run_file::import_source::{
    ASSUMED_DURATION, LATENCY_STEP_US, UNCOUNTED_FAILURES, UNREAD_DATA,
};
use fwit_run_file::text_format::join_sentences;
use fwit_run_file::text_format::join_some_with_and;
use fwit_run_file::traffic_notes::describe_redirects;
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::change::{format_number, format_value};
use super::changes::{SideEffect, side_effects};
use super::input::HeadlineInput;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::share_link_messages::omitted_data_message;
use crate::run::browser::describe_browser_limit;
use crate::run::checks::{describe_inconclusive, describe_unchecked};
use crate::run::errors::quote_error;
use crate::run::facts::late_responses_note;
use crate::run::messages::describe_timing_problem;
use crate::run::read_routing::{StaleReads, describe_stale_reads};
use crate::run::stickiness::stickiness_note;
use crate::run::wording::describe_added_delay;

/// Fewer failed requests than this share are only in the tables.
pub(super) const NOTABLE_ERROR_SHARE: f64 = 0.01;

pub(crate) fn list_caveats(input: HeadlineInput) -> Caveats {
    let mut caveats = Caveats::default();
    add_warnings_of_runs(&mut caveats, input);
    add_problems_of_runs(&mut caveats, input);
    add_differences_of_setup(&mut caveats, input);
    add_differences_of_work(&mut caveats, input);
    add_limits_of_table(&mut caveats, input);
    let has_advice = caveats.line(Cause::Timing).is_some();
    caveats.add(Cause::ClientDelay, describe_client_delay(input, has_advice));
    caveats
}

/// Only what the figures of single runs lack, because nothing is compared.
pub(crate) fn caveats_of_list(grouping: &Grouping, runs: &[&RunView]) -> Caveats {
    let mut caveats = Caveats::default();
    add_runs_left_out(&mut caveats, grouping);
    let listed = grouping.rows.iter().flat_map(|row| &row.runs).flatten().map(|run| runs[*run]);
    caveats.add(Cause::UnreadData, describe_unread_data(grouping.names.iter().zip(listed)));
    let count = runs.iter().filter(|run| run.latencies_include_failures()).count();
    let affected = format_count_with_noun(count as u64, "run");
    caveats.add(
        Cause::FailuresInLatency,
        (count > 0).then(|| format!("Latencies include failed requests in {affected}.")),
    );
    caveats
}

/// A run that sent a smaller share of its planned rate has fallen behind.
const MIN_SENT_SHARE: f64 = 0.8;
/// With no more planned requests than this, random arrivals may miss the rate by chance.
const MIN_PLANNED_REQUESTS: f64 = 200.0;

fn add_problems_of_runs(caveats: &mut Caveats, input: HeadlineInput) {
    let sentence = |start: &str, has_problem: fn(&RunView) -> bool| {
        names_where(input, has_problem).map(|names| format!("{start} {names}."))
    };
    caveats.add(Cause::EndedEarly, sentence("The load ended early in", has_ended_early));
    if differ_in(input, |run| Some(has_unplanned_fault(run))) {
        let line = sentence("A fault was injected by hand only in", has_unplanned_fault);
        caveats.add(Cause::UnplannedFaults, line);
    }
    caveats.add(
        Cause::UselessResponses,
        sentence("Nearly all responses to an operation were useless in", has_useless_responses),
    );
    caveats.add(
        Cause::FailuresInLatency,
        sentence("Latencies include failed requests in", RunView::latencies_include_failures),
    );
    let named_runs = input.names.iter().zip(input.whole_runs.iter().copied());
    caveats.add(Cause::UnreadData, describe_unread_data(named_runs));
    caveats.add(Cause::IncompleteFiles, describe_imprecise_files(input));
    caveats.add(Cause::Browser, describe_browser_limit(input.whole_runs));

    for (name, run) in input.names.iter().zip(input.whole_runs) {
        add_notes_of_run(caveats, name, run);
    }
    caveats.add(Cause::StaleReads, describe_stale_groups(input));
    // Older files don't count their unsent requests.
    caveats.add(Cause::UnsentLoad, sentence("The load fell behind its rate in", has_fallen_behind));
}

/// Quotes the first warning of each cause, and names all runs that have one.
fn add_warnings_of_runs(caveats: &mut Caveats, input: HeadlineInput) {
    let by_run = Vec::from_iter(input.whole_runs.iter().map(|run| warnings_of(run)));
    for (cause, first) in by_run.iter().flat_map(Caveats::iter) {
        if caveats.line(cause).is_some() {
            continue;
        }
        let lines = || by_run.iter().map(|warnings| warnings.line(cause));
        let same = list_names(input, lines().map(|line| line == Some(first)));
        let others = list_names(input, lines().map(|line| line.is_some_and(|line| line != first)));
        // Some warnings have unrelated reasons, such as a cache and a busy computer.
        let start = match cause {
            Cause::Timing => "Timing may also be inaccurate in",
            Cause::UndecidedChecks => "Checks are also undecided in",
            _ => "A similar warning applies to",
        };
        let rest = others.map(|names| format!(" {start} {names}."));
        let line = same.map(|names| format!("In {names}: {first}{}", rest.unwrap_or_default()));
        caveats.add(cause, line);
    }
}

fn warnings_of(run: &RunView) -> Caveats {
    let mut warnings = Caveats::from_compared_run(&run.file, &run.silent_nodes);
    warnings.add(Cause::Timing, describe_timing_problem(run).filter(|_| !run.is_simulated()));
    // The outage of a fault is a result, and no caveat.
    let longest =
        run.outages.iter().filter(|_| run.event_impacts.is_empty()).max_by_key(|it| it.duration());
    warnings.add(Cause::Outages, longest.map(|outage| outage.to_warning()));
    // A comparison has its own caveats for what the default checks find.
    let planned = || run.file.checks.iter().filter(|check| !check.kind.applies_to_every_run());
    warnings.add(Cause::UndecidedChecks, describe_unchecked(planned()));
    warnings.add(Cause::InconclusiveChecks, describe_inconclusive(planned()));
    warnings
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

/// What the files of other tools only assume, round or leave out.
fn describe_imprecise_files(input: HeadlineInput) -> Option<String> {
    let names_with = |key: &str| names_where(input, |run| run.file.environment.contains_key(key));
    let mut clauses = Vec::new();
    if let Some(names) = names_where(input, |run| !run.total.error_count().is_exact()) {
        clauses.push(format!("the number of errors is unknown in {names}"));
    }
    if let Some(names) = names_with(ASSUMED_DURATION) {
        clauses.push(format!("the count and the duration are assumed in {names}"));
    }
    if let Some(names) = names_with(LATENCY_STEP_US) {
        clauses.push(format!("latencies are coarsely rounded in {names}"));
    }

    let uncounted = |run: &RunView| run.file.environment.get(UNCOUNTED_FAILURES).cloned();
    for kind in BTreeSet::from_iter(input.whole_runs.iter().filter_map(|run| uncounted(run))) {
        if let Some(names) = names_where(input, |run| uncounted(run).as_ref() == Some(&kind)) {
            clauses.push(format!("{kind} are not counted as errors in {names}"));
        }
    }
    (!clauses.is_empty()).then(|| capitalize(&clauses.join("; ")) + ".")
}

fn add_notes_of_run(caveats: &mut Caveats, name: &str, run: &RunView) {
    let file = &run.file;
    if let Some(unsent) = file.describe_unsent_load() {
        let cause = &file.traffic.unsent_cause;
        caveats.add(Cause::UnsentLoad, format!("In “{name}”, {unsent}: {cause}."));
    }

    let in_run = |note: String| format!("In “{name}”: {note}");
    caveats.add(Cause::Stickiness, stickiness_note(run).map(in_run));
    caveats.add(Cause::LateResponses, late_responses_note(run).map(in_run));
    caveats.add(Cause::Redirects, describe_redirects(name, &[file]));
    if !file.left_out.is_empty() {
        let omitted = omitted_data_message(&file.left_out);
        caveats.add(Cause::Link, format!("“{name}” is from a link. {omitted}"));
    }
}

/// Names each file that has lost something. Those with the same loss are named together.
fn describe_unread_data<'a>(
    runs: impl Iterator<Item = (&'a String, &'a RunView)>,
) -> Option<String> {
    const MAX_NAMED_RUNS: usize = 5;
    const MAX_LOSSES: usize = 3;
    let mut losses = Vec::<(&String, Vec<String>)>::new();
    for (name, run) in runs {
        let Some(loss) = run.file.environment.get(UNREAD_DATA) else { continue };
        match losses.iter_mut().find(|(known, _)| *known == loss) {
            Some((_, names)) => names.push(format!("“{name}”")),
            None => losses.push((loss, vec![format!("“{name}”")])),
        }
    }
    let others = losses.split_off(losses.len().min(MAX_LOSSES));
    let others = Vec::from_iter(others.into_iter().flat_map(|(_, names)| names));
    let list = |names: &[String]| join_some_with_and(names, MAX_NAMED_RUNS);
    let named = losses.iter().map(|(loss, names)| format!("In {}: {loss}", list(names)));
    let rest = (!others.is_empty()).then(|| format!("Data is also missing in {}.", list(&others)));
    join_sentences(named.chain(rest))
}

fn names_where(input: HeadlineInput, matches: impl Fn(&RunView) -> bool) -> Option<String> {
    list_names(input, input.whole_runs.iter().map(|run| matches(run)))
}

/// The quoted names of the runs whose flag is set, or their number if that is shorter. `None` if
/// there are none.
fn list_names(input: HeadlineInput, flags: impl Iterator<Item = bool>) -> Option<String> {
    let matching = flags.zip(input.names).filter(|(is_set, _)| *is_set);
    let names = Vec::from_iter(matching.map(|(_, name)| format!("“{name}”")));
    match names.len() {
        0 => None,
        count @ 3.. if count == input.names.len() => Some(format!("all {count} runs")),
        count @ 5.. => Some(format!("{count} of {} runs", input.names.len())),
        _ => Some(names.join(", ")),
    }
}

/// Words the caveats about differences in how the compared runs were made.
fn add_differences_of_setup(caveats: &mut Caveats, input: HeadlineInput) {
    for finding in find_differences(input) {
        caveats.add(finding.cause(), finding.describe());
    }
}

impl SetupFinding {
    fn cause(&self) -> Cause {
        match self {
            Self::SimulatedAndReal => Cause::SimulatedAndReal,
            Self::AllSimulated => Cause::Simulated,
            Self::OtherCorrections | Self::OtherTools | Self::BrowserAndNative => Cause::OtherTools,
            Self::OtherTests => Cause::OtherTests,
            Self::OtherClocks => Cause::Clocks,
            Self::OtherFailover => Cause::EarlierVersion,
            Self::Redirects => Cause::FirstNode,
            Self::OtherDurations { .. } => Cause::Durations,
            Self::OtherLoad { .. } => Cause::OtherLoad,
        }
    }

    fn describe(&self) -> String {
        let sentence = match self {
            Self::SimulatedAndReal => {
                "A difference shows how far the simulation is from the cluster."
            }
            Self::AllSimulated => "The runs say nothing of a real cluster.",
            Self::OtherCorrections => {
                "The runs come from different tools, of which only some correct for coordinated \
                 omission."
            }
            Self::OtherTools => {
                "The runs come from different tools or formats, which count and time requests \
                 differently."
            }
            Self::BrowserAndNative => {
                "Only some runs were sent by a browser. It adds time to each request, and sends \
                 GETs with “Cache-Control: no-cache”, which may bypass a server's cache."
            }
            Self::OtherTests => "The runs are different tests, which do different work.",
            Self::OtherClocks => {
                "The runs were not timed by the same clock, so response times are compared."
            }
            Self::OtherFailover => {
                "In earlier versions, clients stayed on a node that they could not reach."
            }
            Self::Redirects => "A redirected request counts at the node that it was sent to first.",
            Self::OtherDurations { shortest_s: 0.0, .. } => "Not every run has a known duration.",
            Self::OtherDurations { shortest_s, longest_s } => {
                return format!("The runs last from {shortest_s:.1} to {longest_s:.1} s.");
            }
            Self::OtherLoad { dimension, values } => {
                return format!("The groups also differ in {dimension}: {values}.");
            }
        };
        sentence.into()
    }
}

/// Runs count as equally long up to this ratio of the longest to the shortest.
const MAX_DURATION_RATIO: f64 = 1.5;

enum SetupFinding {
    SimulatedAndReal,
    AllSimulated,
    /// Only some tools correct for coordinated omission.
    OtherCorrections,
    OtherTools,
    BrowserAndNative,
    OtherTests,
    OtherClocks,
    /// Connections were lost, and only some runs are of a version with failover.
    OtherFailover,
    Redirects,
    OtherDurations {
        shortest_s: f64,
        longest_s: f64,
    },
    OtherLoad {
        dimension: String,
        values: String,
    },
}

/// Of findings with the same cause, the most important comes first.
fn find_differences(input: HeadlineInput) -> Vec<SetupFinding> {
    let runs = input.whole_runs;
    let mut findings = Vec::new();
    if differ_in(input, |run| Some(run.is_simulated())) {
        findings.push(SetupFinding::SimulatedAndReal);
    }
    if runs.iter().all(|run| run.is_simulated()) {
        findings.push(SetupFinding::AllSimulated);
    }
    if differ_in(input, |run| run.file.source.as_ref().map(|source| source.corrected)) {
        findings.push(SetupFinding::OtherCorrections);
    }
    if differ_in(input, |run| Some(tool_and_format(run))) {
        findings.push(SetupFinding::OtherTools);
    }
    if differ_in(input, |run| is_sent_by_fwit(run).then(|| run.is_native())) {
        findings.push(SetupFinding::BrowserAndNative);
    }
    if differ_in(input, |run| run.file.environment.get("test").cloned()) {
        findings.push(SetupFinding::OtherTests);
    }
    if have_different_clocks(input.runs) {
        findings.push(SetupFinding::OtherClocks);
    }
    if runs.iter().any(|run| has_lost_connections(run)) && differ_in(input, knows_failover) {
        findings.push(SetupFinding::OtherFailover);
    }
    if input.runs.iter().any(|run| run.total.last_hop_outcomes.is_some()) {
        findings.push(SetupFinding::Redirects);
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

fn find_other_durations(runs: &[&RunView]) -> Option<SetupFinding> {
    let has_open_duration =
        |run: &&RunView| run.file.plan.load.has_count_limit() || run.file.capacity.is_some();
    if runs.iter().all(has_open_duration) {
        return None;
    }
    let lengths = || runs.iter().map(|run| run.file.window.measured_s);
    let shortest_s = lengths().fold(f64::MAX, f64::min);
    let longest_s = lengths().fold(0.0, f64::max);
    (longest_s > MAX_DURATION_RATIO * shortest_s)
        .then_some(SetupFinding::OtherDurations { shortest_s, longest_s })
}

fn find_other_load(input: HeadlineInput) -> Option<SetupFinding> {
    let SideEffect { dimension, values } = side_effects(input.table.grouping)
        .find(|it| it.dimension.is_load_level() || it.dimension.is_request_path())?;
    Some(SetupFinding::OtherLoad { dimension: dimension.name.clone(), values })
}

/// Caveats about compared runs that did different work.
fn add_differences_of_work(caveats: &mut Caveats, input: HeadlineInput) {
    let cells = || input.table.cells.iter().flatten();
    if cells().any(|cell| cell.judgement.work.mix_differs) {
        caveats.add(Cause::Mix, "Only single operations are comparable.".to_string());
    }
    let miss = cells()
        .flat_map(|cell| &cell.judgement.responses)
        .find(|judged| judged.estimate.metric.statistic != Statistic::Share(ResponseClass::Errors));
    if let Some(miss) = miss {
        if leave_keys_to_each_other(input.whole_runs) {
            let line = "Each run finds the keys of the earlier ones, which changes “not \
                        found” and conflicts. Use --cleanup.";
            caveats.add(Cause::LeftoverKeys, line.to_string());
        } else {
            caveats.add(
                Cause::OtherResponses,
                format!("Such responses are usually cheaper: {}.", miss.describe("")),
            );
        }
    }
    let errors = cells().filter_map(|cell| cell.error_share).fold(0.0, f64::max);
    if errors > NOTABLE_ERROR_SHARE && caveats.line(Cause::FailuresInLatency).is_none() {
        let runs = input.runs.iter();
        let worst = runs.max_by(|a, b| a.total.error_share().total_cmp(&b.total.error_share()));
        let error = worst.and_then(|run| ErrorGroup::most_frequent(&run.file.errors));
        let end = match error.filter(|group| !group.is_unexplained()) {
            Some(group) => format!(", most often with: {}", quote_error(group)),
            None => ".".into(),
        };
        let share = format_percent(errors);
        caveats.add(Cause::Errors, format!("Up to {share} of the requests failed{end}"));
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

fn add_limits_of_table(caveats: &mut Caveats, input: HeadlineInput) {
    let table = input.table;
    add_runs_left_out(caveats, table.grouping);
    caveats.add(Cause::OtherLoad, table.grouping.ignored_loads.clone());
    caveats.add(Cause::Outliers, describe_disagreeing_repeats(table));
    caveats.add(Cause::MissingValues, describe_empty_cells(table.grouping));
    caveats.add(Cause::MissingValues, describe_too_few_samples(table));
    if lacks_repeats(table.grouping) {
        let are_single =
            table.grouping.rows.iter().flat_map(|row| &row.runs).all(|runs| runs.len() <= 1);
        let cause = if are_single { Cause::SingleRuns } else { Cause::Unrepeated };
        caveats.add(cause, advice_on_repeats(table.grouping, input.whole_runs));
    }
}

fn add_runs_left_out(caveats: &mut Caveats, Grouping { copies, left_out, note, .. }: &Grouping) {
    caveats.add(Cause::RunsLeftOut, left_out.clone());
    caveats.add(Cause::MissingValues, note.clone());
    let duplicates = format_count_with_noun(*copies as u64, "duplicate run");
    caveats.add(Cause::Duplicates, (*copies > 0).then(|| format!("{duplicates} left out.")));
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

fn describe_disagreeing_repeats(table: &Comparison) -> Option<String> {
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
                let Some([low, high]) = disagreeing_range(cell) else { continue };
                return Some(format!(
                    "The repeats of {} disagree, with {} from {} to {}.",
                    cell_name(table.grouping, row, group),
                    metric.name,
                    format_number(metric, low),
                    format_value(metric, high)
                ));
            }
        }
    }
    None
}

fn describe_stale_groups(input: HeadlineInput) -> Option<String> {
    let groups = named_cells(input.table.grouping).filter_map(|(name, runs)| {
        let stale = StaleReads::count_routed(runs.iter().map(|run| input.whole_runs[*run]))?;
        Some((name, stale))
    });
    describe_stale_reads(groups.collect())
}

fn describe_empty_cells(grouping: &Grouping) -> Option<String> {
    let empty = Vec::from_iter(named_cells(grouping).filter(|(_, runs)| runs.is_empty()));
    match &empty[..] {
        [] => None,
        [(name, _)] => Some(format!("There is no run of {name}.")),
        _ => Some(format!("{} cells have no run.", empty.len())),
    }
}

fn describe_too_few_samples(table: &Comparison) -> Option<String> {
    let displayed = table.metrics.iter().find(|metric| metric.statistic == table.displayed);
    let main = displayed.unwrap_or(&table.metrics[0]);
    let mut changes = table.cells.iter().flatten().filter_map(|cell| cell.judged(main));
    let has_too_few = changes.any(|judged| judged.estimate.basis == Basis::TooFewSamples);
    has_too_few.then(|| format!("There are too few requests for a verdict on {}.", main.name))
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

fn advice_on_repeats(grouping: &Grouping, runs: &[&RunView]) -> String {
    let is_one_plan =
        || runs.windows(2).all(|pair| pair[0].settings().is_same_as(pair[1].settings()));
    match possible_repeats_dimension(grouping) {
        Some(name) => {
            format!("If the rows are repeats, choose that under Repeats (--repeats {name}).")
        }
        None if is_one_plan() => format!(
            "A difference may be drift between the runs. They have the same plan, so fwit can't switch between the sides. Run each side {MIN_REPEATS_FOR_INTERVAL} times, tag the runs with their side, and compare them all."
        ),
        None => format!(
            "A difference may be drift between the runs. Repeat each {MIN_REPEATS_FOR_INTERVAL} \
             times to confirm it."
        ),
    }
}

/// The largest delay of a typical request, if it has affected a figure. Another caveat `has_advice`
/// for a busy computer.
fn describe_client_delay(
    HeadlineInput { table, runs, measure, .. }: HeadlineInput,
    has_advice: bool,
) -> Option<String> {
    let mut changes = table.cells.iter().flatten().flat_map(|cell| &cell.judgement.metrics);
    if !changes.any(is_affected_by_delay) {
        return None;
    }
    let delays = runs.iter().map(|run| median_client_delay(run, measure));
    let (generator, delay_us) = delays.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let delay = capitalize(&describe_added_delay(generator, delay_us));
    let advice = match generator {
        LoadGenerator::Browser => " “fwit serve --native” measures more precisely.",
        LoadGenerator::Native if !has_advice => " Close other programs, or lower the load.",
        _ => "",
    };
    Some(format!("{delay} to a typical request.{advice}"))
}

/// Whether the load generator's delay has masked or bounded a main figure.
fn is_affected_by_delay(judged: &JudgedMetric) -> bool {
    let is_masked = matches!(judged.verdict.masked_by(), Some(Reason::GeneratorDelay(_)));
    let is_bounded = judged.verdict.bound().is_some() && !judged.estimate.error.has_wait();
    judged.is_broad() && !judged.estimate.metric.is_tail() && (is_masked || is_bounded)
}
