//! Chooses the headline of a comparison.

mod cause;
mod subject;
mod winner;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::grouping::labels::capitalize_generated;
use fwit_analysis::grouping::{GroupRow, Grouping, ListReason};
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::failures::has_mostly_failed;
use fwit_analysis::judgement::sentence::{
    Headline, describe_conclusion, describe_open_figures, describe_variant, sentence_end,
};
use fwit_analysis::judgement::series::{
    JudgedStep, RunFigures, find_series, judge_steps, main_step,
};
use fwit_analysis::judgement::standings::Standings;
use fwit_analysis::judgement::trade_off::{TradeOff, is_throughput_apart};
use fwit_analysis::judgement::variants::Variants;
use fwit_analysis::judgement::{
    Conclusion, JudgedMetric, Judgement, Outcome, Reason, ResponseClass, Statistic, Subject,
    most_important_conclusion,
};
use fwit_analysis::run::client_groups::format_medians_ms;
use fwit_analysis::run::view::{Outage, RunView};
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;

use self::cause::{describe_routing_cause, describe_saturated_leader};
pub(crate) use self::subject::subject_answer;
use self::winner::{list_rows, winner_answer};
use super::caveats::NOTABLE_ERROR_SHARE;
use super::change::format_value;
use super::changes::{SideEffect, side_effects};
use super::input::HeadlineInput;
use crate::library::trend::RunTrend;
use crate::number_format::{format_percent, join_some_with_and};
use crate::run::checks::check_headline;
use crate::run::read_routing::StaleReads;
use crate::run::routing::differ_in_routing;
use crate::run::stickiness::{
    MISSING_LEADER_NOTE, describe_cause, describe_client_groups, describe_home_groups,
    dividing_kind, nothing_redirects,
};

/// The index of the baseline among the groups.
const BASELINE: usize = 0;
/// The index of the row of a table that is no sweep.
const ONLY_ROW: usize = 0;

#[derive(Debug)]
pub struct ComparisonAnswer {
    pub headline: Headline,
    /// What the headline says of the runs' figures.
    pub findings: Vec<JudgedMetric>,
    /// Whether the findings are those of a step in a series.
    pub is_of_step: bool,
    /// The cell of the table that the headline is about.
    pub row: usize,
    pub group: usize,
    /// One for each row. Empty unless more than two groups are ranked.
    pub standings: Vec<Standings>,
}

impl ComparisonAnswer {
    /// It names no finding.
    fn new(headline: Headline, row: usize, group: usize) -> ComparisonAnswer {
        ComparisonAnswer {
            headline,
            findings: Vec::new(),
            is_of_step: false,
            row,
            group,
            standings: Vec::new(),
        }
    }
}

/// A caveat that explains why there is no verdict becomes the second line.
pub fn comparison_answer(input: HeadlineInput, caveats: &mut Caveats) -> ComparisonAnswer {
    let all_caveats = caveats.clone();
    let mut answer = step_answer(input)
        .or_else(|| winner_answer(input))
        .or_else(|| own_figures_answer(input.table))
        .or_else(|| subject_answer(input))
        .or_else(|| trade_off_answer(input))
        .unwrap_or_else(|| table_answer(input, caveats));
    if let Some(cause) = describe_routing_cause(input, &answer) {
        let findings = std::mem::replace(&mut answer.headline.reason, cause);
        answer.headline.add_reason(Some(findings).filter(|findings| !findings.is_empty()));
    }
    let problem = describe_worst_problem(input, &answer.findings);
    if problem.is_some() {
        // The problem displaces the second line.
        *caveats = all_caveats;
    }
    if answer.is_of_step {
        // The runs of each level are its repeats.
        caveats.remove(Cause::Unrepeated);
        caveats.remove(Cause::SingleRuns);
    }
    answer.headline = answer.headline.below(problem);
    answer
}

/// Against a baseline that has failed, all others would only be better in their errors.
fn own_figures_answer(table: &Comparison) -> Option<ComparisonAnswer> {
    let ([cells], [row]) = (&table.cells[..], &table.grouping.rows[..]) else { return None };
    let has_failed = |group: usize| cells[group].failed_runs == row.runs[group].len();
    let successful = Vec::from_iter((0..cells.len()).filter(|group| !has_failed(*group)));
    if !has_failed(BASELINE) || successful.len() < 2 {
        return None;
    }
    let rate = table.metrics.iter().position(|metric| !metric.is_latency())?;
    let rates =
        successful.iter().filter_map(|group| Some((*group, cells[*group].metrics[rate].typical?)));
    let (group, value) = rates.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let names = &table.grouping.names;
    let metric = &table.metrics[rate];
    let headline = Headline {
        text: format!(
            "{} has the highest {}: {}.",
            names[group],
            metric.name,
            format_value(metric, value)
        ),
        reason: format!("Most requests failed in the baseline, {}.", names[BASELINE]),
    };
    Some(ComparisonAnswer::new(headline, ONLY_ROW, group))
}

/// The last of three groups, if only it routes its reads. Unless one of them is best, it is
/// compared with the first.
pub(crate) fn added_routing(
    HeadlineInput { table, whole_runs, .. }: HeadlineInput,
) -> Option<usize> {
    let [row] = &table.grouping.rows[..] else { return None };
    let routes_reads = row
        .runs
        .iter()
        .map(|runs| runs.iter().any(|run| whole_runs[*run].file.plan.routes_reads_separately()));
    routes_reads.eq([false, false, true]).then(|| row.runs.len() - 1)
}

/// For two sides whose groups of clients fare differently.
fn trade_off_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let HeadlineInput { table, whole_runs, .. } = input;
    let ([cells], [row]) = (&table.cells[..], &table.grouping.rows[..]) else { return None };
    let group = if cells.len() == 2 { 1 } else { added_routing(input)? };
    let is_throughput_apart = match (&row.runs[BASELINE][..], &row.runs[group][..]) {
        ([baseline], [candidate]) if is_unfiltered(input) => {
            is_throughput_apart(Sides::new(whole_runs[*baseline], whole_runs[*candidate]))
        }
        _ => false,
    };
    let repeats = row.runs[group].iter().map(|run| whole_runs[*run]);
    let trade_off = TradeOff {
        name: &table.grouping.names[group],
        judgement: cells[group].shown_judgement(),
        of_all: &cells[group].judgement,
        clients: Sides::new(&cells[BASELINE].clients, &cells[group].clients),
        is_throughput_apart,
        stale_share: StaleReads::count_routed(repeats)
            .filter(|_| is_unfiltered(input))
            .map(|stale| stale.share),
    };
    let (mut headline, findings) = trade_off.headline()?;
    if headline.reason.is_empty() {
        headline.add_reason(describe_stickiness(input));
    } else {
        headline.add_reason(explain_groups(input));
    }
    headline.add_reason(describe_open_figures(
        Conclusion::new(&[trade_off.judgement]),
        trade_off.judgement,
    ));
    Some(ComparisonAnswer { findings, ..ComparisonAnswer::new(headline, ONLY_ROW, group) })
}

fn is_unfiltered(HeadlineInput { runs, whole_runs, .. }: HeadlineInput) -> bool {
    runs.iter().zip(whole_runs).all(|(part, whole)| part.total.issued == whole.total.issued)
}

fn describe_other_load(grouping: &Grouping) -> Option<String> {
    let SideEffect { dimension, values } =
        side_effects(grouping).find(|effect| effect.dimension.is_load_level())?;
    Some(format!("Changed: {} {values}.", dimension.name))
}

/// The most important change against the baseline.
fn table_answer(input: HeadlineInput, caveats: &mut Caveats) -> ComparisonAnswer {
    let table = input.table;
    let groups = added_routing(input)
        .map_or_else(|| table.nameable_groups(input.whole_runs), |last| vec![last]);
    if groups.is_empty() {
        return ComparisonAnswer::new(curve_headline(table), peak_row(table), BASELINE);
    }

    let is_sweep = table.cells.len() > 1;
    let other_load = describe_other_load(table.grouping);
    let conclusions =
        Vec::from_iter(groups.iter().map(|group| Conclusion::new(&table.judgements_of(*group))));
    let main = most_important_conclusion(&conclusions);
    let (group, conclusion) = (groups[main], conclusions[main]);
    let findings = Vec::from_iter(conclusion.findings().cloned());
    let row = findings
        .first()
        .and_then(|finding| row_of(table, group, finding))
        .unwrap_or(table.cells.len() - 1);

    let mut headline = if is_sweep {
        sweep_headline(table, group, conclusion)
    } else if other_load.is_none() {
        variants_headline(table, &groups)
    } else {
        variants_headline(table, &[group])
    };
    if headline.reason.is_empty() {
        headline.reason = explain_conclusion(input, conclusion, caveats).unwrap_or_default();
    }
    headline.add_reason(other_load.filter(|_| is_sweep));
    if groups.len() == 1 {
        let judgement = table.cells[row][group].shown_judgement();
        if !is_sweep {
            let operations = input.runs.iter().map(|run| run.by_op.len()).min().unwrap_or_default();
            headline.add_reason(describe_failing_operations(judgement, &findings, operations));
        }
        headline.add_reason(describe_open_figures(conclusion, judgement));
    }
    ComparisonAnswer { findings, ..ComparisonAnswer::new(headline, row, group) }
}

/// Compares these groups of a table's only row with the baseline.
fn variants_headline(table: &Comparison, groups: &[usize]) -> Headline {
    let judged = |group: &usize| (*group, table.cells[ONLY_ROW][*group].shown_judgement());
    let judgements = groups.iter().map(judged).collect();
    Variants { names: &table.grouping.names, judgements, stale_shares: Vec::new() }
        .headline_against_baseline()
}

/// A caveat that explains why the runs are not comparable is taken out of `caveats`.
fn explain_conclusion(
    input: HeadlineInput,
    conclusion: Conclusion,
    caveats: &mut Caveats,
) -> Option<String> {
    match conclusion {
        Conclusion::NotComparable(reason, _) => caveats.take_explanation(reason),
        Conclusion::Masked(..) => {
            describe_stickiness(input).or_else(|| caveats.line(Cause::ClientDelay).cloned())
        }
        _ => describe_stickiness(input),
    }
}

fn row_of(table: &Comparison, group: usize, finding: &JudgedMetric) -> Option<usize> {
    table
        .cells
        .iter()
        .position(|cells| cells[group].shown_judgement().all().any(|other| other == finding))
}

/// The main step with the change of the plan at it, and the latest other step. `name_of` names a
/// run of the trend.
pub(crate) fn steps_headline(
    trend: &RunTrend,
    steps: &[JudgedStep],
    name_of: impl Fn(usize) -> String,
) -> Option<Headline> {
    let main = main_step(steps)?;
    let other = steps.iter().rfind(|step| step.run_after != main.run_after);
    let back = trend.return_of_latest_run().filter(|_| trend.steps.last() == steps.last());
    let describe = |step: &JudgedStep| {
        describe_step(step, &name_of(step.run_after), steps.last() == Some(step) && back.is_none())
    };
    let mut headline = Headline::new(describe(main)).below(back.map(|(judged, value)| {
        let metric = &judged.estimate.metric;
        format!("The latest run is back: {} {}.", metric.name, format_value(metric, value))
    }));
    headline.add_reason(trend.describe_plan_change_at(main));
    headline.add_reason(other.map(describe));
    headline.add_reason(other.and_then(|other| trend.describe_plan_change_at(other)));
    Some(headline)
}

/// `Since “night 10”: p50 40 % slower.` Only the last step's level lasts to the end.
pub(crate) fn describe_step(step: &JudgedStep, run_name: &str, is_last: bool) -> String {
    let changes = match step.conclusion() {
        Conclusion::Masked(_, judged) => {
            let reason = judged.verdict.masked_by().map(Reason::describe).unwrap_or_default();
            format!("{} changed, but {reason}", judged.estimate.metric.name)
        }
        Conclusion::NotComparable(reason, judged) if !judged.estimate.metric.counts_failures() => {
            reason.describe()
        }
        conclusion => {
            Vec::from_iter(conclusion.findings().map(|judged| judged.describe(""))).join(", ")
        }
    };
    format!("{} “{run_name}”: {changes}.", if is_last { "Since" } else { "At" })
}

/// For the single runs of one series, if they step to a new level in the order of their times.
fn step_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let HeadlineInput { table, runs, names, measure, .. } = input;
    let order = find_series(table.grouping, runs)?;
    let figures = Vec::from_iter(order.iter().map(|run| RunFigures::new(runs[*run], measure)));
    let steps = judge_steps(&Vec::from_iter(&figures), measure);
    let step = main_step(&steps)?;
    let in_order = Vec::from_iter(order.iter().map(|run| runs[*run]));
    let trend = RunTrend::from_compared_runs(&in_order, names);
    let headline = steps_headline(&trend, &steps, |run| names[order[run]].clone())?;
    Some(ComparisonAnswer {
        findings: step.conclusion().findings().cloned().collect(),
        is_of_step: true,
        ..ComparisonAnswer::new(headline, ONLY_ROW, BASELINE)
    })
}

/// `findings` are those that the verdict names.
fn describe_worst_problem(input: HeadlineInput, findings: &[JudgedMetric]) -> Option<String> {
    describe_empty_run(input)
        .or_else(|| describe_failed_check(input, findings))
        .or_else(|| describe_outage(input))
}

fn describe_empty_run(HeadlineInput { table, runs, names, .. }: HeadlineInput) -> Option<String> {
    let is_empty = |run: &&RunView| {
        run.total.issued == 0 && (run.total.completed == 0 || run.file.source.is_none())
    };
    let run = runs.iter().position(is_empty).filter(|_| table.grouping.is_by_single_run)?;
    Some(format!("“{}” has no requests to compare.", names[run]))
}

/// The longest of single runs, unless the baseline had one too.
fn describe_outage(
    HeadlineInput { table, whole_runs, names, .. }: HeadlineInput,
) -> Option<String> {
    let is_subject = Subject::of(whole_runs) == Subject::Outage;
    if is_subject || !table.grouping.is_by_single_run || !whole_runs.first()?.outages.is_empty() {
        return None;
    }
    let outages =
        names.iter().zip(whole_runs).filter_map(|(name, run)| Some((name, longest_outage(run)?)));
    let (name, outage) = outages.max_by_key(|(_, outage)| outage.duration())?;
    Some(format!("“{name}” had {} of {}.", outage.label(), outage.describe_duration()))
}

/// The baseline's failures never hide those of the other runs, unless its data was wrong.
fn describe_failed_check(input: HeadlineInput, findings: &[JudgedMetric]) -> Option<String> {
    let has_failed = |check: &Check| check.status == CheckStatus::Failed;
    let mut by_run = input.whole_runs.iter().zip(input.names).map(|(run, name)| {
        let failed = run
            .file
            .checks
            .iter()
            .filter(|check| has_failed(check) && !is_covered(check, run, findings));
        Vec::from_iter(failed.map(|check| Check { variant: Some(name.clone()), ..check.clone() }))
    });
    let mut of_baseline = by_run.next()?;
    let of_others = Vec::from_iter(by_run.flatten());
    if input.whole_runs.iter().skip(1).flat_map(|run| &run.file.checks).any(has_failed) {
        of_baseline.retain(|check| {
            check.kind.is_correctness() || of_others.iter().any(|other| other.name == check.name)
        });
    }
    check_headline(&[of_others, of_baseline].concat())
}

/// A finding about errors says more than the checks that they have failed, unless only the check
/// names the operation.
fn is_covered(check: &Check, run: &RunView, findings: &[JudgedMetric]) -> bool {
    let metrics = findings.iter().map(|finding| &finding.estimate.metric);
    let mut of_errors = metrics.filter(|metric| metric.counts_failures());
    match check.kind {
        CheckKind::Requests => of_errors.next().is_some(),
        CheckKind::Flow => of_errors
            .any(|metric| run.file.flows.iter().any(|flow| metric.operation() == Some(&flow.name))),
        CheckKind::Operations => {
            of_errors.any(|metric| metric.operation().is_some() || run.total.successes() == 0)
        }
        _ => false,
    }
}

fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}

const ONLY_GROUP: usize = 0;
/// The index of the typical latency among the metrics, if the table has latencies.
const TYPICAL_LATENCY: usize = 0;

/// The index of the throughput or the capacity among the metrics.
fn rate_metric(table: &Comparison) -> usize {
    table.metrics.iter().position(|metric| !metric.is_latency()).unwrap_or_default()
}

/// The row with the highest throughput or capacity.
fn peak_row(table: &Comparison) -> usize {
    let rate = rate_metric(table);
    let rate_in =
        |row: &usize| table.cells[*row][ONLY_GROUP].metrics[rate].typical.unwrap_or_default();
    (0..table.cells.len()).max_by(|a, b| rate_in(a).total_cmp(&rate_in(b))).unwrap_or_default()
}

/// The row with the highest load on the curve through `peak`. `None` if rows have no position.
fn last_row_of_curve(table: &Comparison, peak: usize) -> Option<usize> {
    let rows = &table.grouping.rows;
    rows.iter().rposition(|row| row.position.is_some() && row.facet == rows[peak].facet)
}

/// Whether another row differs from this one only in a number. Otherwise there is no peak.
fn is_on_curve(table: &Comparison, row: usize) -> bool {
    let rows = &table.grouping.rows;
    rows.iter().filter(|other| other.position.is_some() && other.facet == rows[row].facet).count()
        > 1
}

/// The row with the highest share of errors, and that share if it is notable.
fn find_most_errors(table: &Comparison) -> Option<(usize, f64)> {
    let rows = table.cells.iter().enumerate();
    let shares = rows.filter_map(|(row, cells)| Some((row, cells[ONLY_GROUP].error_share?)));
    let (row, share) = shares.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    (share > NOTABLE_ERROR_SHARE).then_some((row, share))
}

fn curve_headline(table: &Comparison) -> Headline {
    let errors = find_most_errors(table).map(|(row, share)| {
        format!("{} of the requests failed{}.", format_percent(share), at_row(table, row))
    });
    let rate = rate_metric(table);
    let peak = peak_row(table);
    let Some(peak_value) = describe_value(table, peak, rate) else {
        return Headline::new(errors.unwrap_or("There are no values to compare.".into()));
    };

    if table.grouping.rows.len() > 1
        && !is_on_curve(table, peak)
        && let Some(range) = describe_range(table, peak)
    {
        return Headline::new(range).below(errors);
    }

    let last = last_row_of_curve(table, peak);
    let verb = if table.grouping.rows.len() == 1 {
        "is typically"
    } else if last == Some(peak) {
        // A higher load may give more.
        "reaches"
    } else {
        "peaks at"
    };
    let latency = match describe_value(table, peak, TYPICAL_LATENCY) {
        Some(value) if rate != TYPICAL_LATENCY => {
            format!(", with {} {value}", table.metrics[TYPICAL_LATENCY].name)
        }
        _ => String::new(),
    };
    let name = capitalize(&table.metrics[rate].name);
    let place = at_row(table, peak);
    let mut headline = Headline::new(format!("{name} {verb} {peak_value}{place}{latency}."));

    if let Some(last) = last.filter(|last| *last != peak)
        && let Some(value) = describe_value(table, last, rate)
    {
        headline.reason = format!("It is {value}{}.", at_row(table, last));
    }
    headline.below(errors)
}

/// `None` if only the row `highest` has a throughput or capacity.
fn describe_range(table: &Comparison, highest: usize) -> Option<String> {
    let rate = rate_metric(table);
    let rate_in = |row: usize| Some((row, table.cells[row][ONLY_GROUP].metrics[rate].typical?));
    let others = (0..table.cells.len()).filter(|row| *row != highest).filter_map(rate_in);
    let (lowest, _) = others.min_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let describe = |row: usize| {
        Some(format!("{} ({})", describe_value(table, row, rate)?, table.grouping.rows[row].label))
    };
    let name = capitalize(&table.metrics[rate].name);
    Some(format!("{name} ranges from {} to {}.", describe(lowest)?, describe(highest)?))
}

/// ` at 48 clients`. Empty for the only row.
fn at_row(table: &Comparison, row: usize) -> String {
    let rows = &table.grouping.rows;
    if rows.len() > 1 { format!(" at {}", rows[row].label) } else { String::new() }
}

fn describe_value(table: &Comparison, row: usize, metric: usize) -> Option<String> {
    let medians =
        table.cells[row][ONLY_GROUP].clients.medians_us(table.metrics[metric].scope.requests());
    if medians.len() > 1 && table.metrics[metric].is_median_of_all_clients() {
        return Some(format!("{} ms", format_medians_ms(&medians)));
    }
    let value = &table.cells[row][ONLY_GROUP].metrics[metric];
    let bound = if value.is_lower_bound { "at least " } else { "" };
    Some(format!("{bound}{}", format_value(&table.metrics[metric], value.typical?)))
}

/// The rows that a headline attributes a change to.
enum Extent {
    /// The row of the finding, if the table has it.
    OneRow(Option<usize>),
    AllRows,
    /// This row and those with a higher load.
    FromRow(usize),
    /// Exactly the rows with the facet of this one.
    FacetOfRow(usize),
    /// Some of the rows in which both groups have runs, without a pattern.
    Scattered(Vec<usize>),
}

impl Extent {
    fn find(table: &Comparison, group: usize, finding: &JudgedMetric) -> Extent {
        let rows = &table.grouping.rows;
        let found = table.rows_with(group, finding);
        let metric = &finding.estimate.metric;
        if found.len() < 2 || metric.counts_failures() || finding.verdict.bound().is_some() {
            return Extent::OneRow(row_of(table, group, finding));
        }

        let first = found[0];
        let has_facet = |row: usize| rows[row].facet == rows[first].facet;
        let has_both =
            |row: &&GroupRow| !row.runs[BASELINE].is_empty() && !row.runs[group].is_empty();
        let compared = rows.iter().filter(has_both).count();
        if found.len() == compared {
            Extent::AllRows
        } else if table.begins_at_first_row(group, metric, &found) {
            Extent::FromRow(first)
        } else if (0..rows.len()).all(|row| found.contains(&row) == has_facet(row)) {
            Extent::FacetOfRow(first)
        } else {
            Extent::Scattered(found)
        }
    }

    /// Precedes the size of the change. That is of one row, so it is an upper bound for several.
    fn qualifier(&self) -> &'static str {
        if matches!(self, Extent::OneRow(_)) { "" } else { "up to " }
    }

    /// Follows the change, and begins with a space unless it is empty.
    fn describe(&self, table: &Comparison) -> String {
        let rows = &table.grouping.rows;
        match *self {
            Extent::OneRow(None) => String::new(),
            Extent::OneRow(Some(row)) => format!(" at {}", rows[row].label),
            Extent::AllRows => " throughout".into(),
            Extent::FromRow(row) => format!(" from {} on", rows[row].label),
            Extent::FacetOfRow(row) => format!(" with {}", rows[row].facet),
            Extent::Scattered(ref found) => format!(" {}", list_rows(table.grouping, found)),
        }
    }
}

/// The headline of a sweep: how one group differs from the baseline, and in which rows.
fn sweep_headline(table: &Comparison, group: usize, conclusion: Conclusion) -> Headline {
    let Conclusion::Changed { first, second } = conclusion else {
        return Headline::new(describe_lack_of_change(table, group, conclusion));
    };
    let extent = Extent::find(table, group, first);
    let change = describe_variant(&table.grouping.names[group], first, extent.qualifier());
    let mut headline = Headline::new(change + &extent.describe(table));

    if let Some(second) = second.filter(|second| second.verdict.outcome() != Outcome::Undecided) {
        let extent = Extent::find(table, group, second);
        headline.reason = format!(
            "Also: {}{}{}",
            second.describe(extent.qualifier()),
            extent.describe(table),
            sentence_end([second].into_iter())
        );
        if second.verdict.outcome() != first.verdict.outcome() {
            headline.text += &describe_trade_off(table, group, first, second);
            // A spread is described without a size, so the second line would add nothing.
            if second.estimate.metric.statistic == Statistic::Spread {
                headline.reason.clear();
            }
        }
    }
    headline.text += sentence_end([first].into_iter());
    headline
}

fn describe_lack_of_change(table: &Comparison, group: usize, conclusion: Conclusion) -> String {
    let all_names = &table.grouping.names;
    let names = Sides::new(all_names[BASELINE].as_str(), all_names[group].as_str());
    match conclusion {
        Conclusion::Equivalent | Conclusion::PartlyEquivalent(_) | Conclusion::Undecided
            if all_names.len() > 2 =>
        {
            format!("No clear difference among all {}.", all_names.len())
        }
        Conclusion::NoValues => {
            format!(
                "{} and {} were never measured at the same load.",
                capitalize_generated(names.baseline),
                names.candidate
            )
        }
        _ => {
            let row =
                conclusion.findings().next().and_then(|finding| row_of(table, group, finding));
            describe_conclusion(conclusion, names, &Extent::OneRow(row).describe(table))
        }
    }
}

/// `, but slower elsewhere`, for a second finding that points the other way.
fn describe_trade_off(
    table: &Comparison,
    group: usize,
    first: &JudgedMetric,
    second: &JudgedMetric,
) -> String {
    let metric = &second.estimate.metric;
    let change = second.comparative();
    let subject = if *metric == first.estimate.metric {
        String::new()
    } else {
        format!("{} ", metric.subject())
    };
    let first_rows = table.rows_with(group, first);
    let shares_row = table.rows_with(group, second).iter().any(|row| first_rows.contains(row));
    let place = if shares_row { "" } else { " elsewhere" };
    format!(", but {subject}{change}{place}")
}

const MAX_NAMED_OPERATIONS: usize = 4;

/// The largest rise comes first. `None` if the headline's `findings` name them all, or if all of
/// the run's operations are affected.
fn describe_failing_operations(
    judgement: &Judgement,
    findings: &[JudgedMetric],
    operation_count: usize,
) -> Option<String> {
    let rises =
        Vec::from_iter(judgement.responses.iter().filter(|judged| is_rise_in_operation(judged)));
    if rises.len() >= operation_count || rises.iter().all(|rise| findings.contains(rise)) {
        return None;
    }
    let operations = rises.iter().filter_map(|rise| rise.estimate.metric.operation());
    let names = Vec::from_iter(operations.map(|op| format!("“{op}”")));
    Some(format!("Errors rose in {}.", join_some_with_and(&names, MAX_NAMED_OPERATIONS)))
}

fn is_rise_in_operation(judged: &JudgedMetric) -> bool {
    let metric = &judged.estimate.metric;
    metric.statistic == Statistic::Share(ResponseClass::Errors)
        && metric.operation().is_some()
        && judged.verdict.outcome() == Outcome::Worse
}

/// The first run of each side, if two are compared without a filter.
fn whole_pair(input: HeadlineInput<'_>) -> Option<Sides<&RunView>> {
    let [row] = &input.table.grouping.rows[..] else { return None };
    let [baseline, candidate] = &row.runs[..] else { return None };
    let runs = Sides::new(baseline.first()?, candidate.first()?).map(|run| input.whole_runs[*run]);
    is_unfiltered(input).then_some(runs)
}

/// The groups of clients on one of two sides, or that stickiness had no effect.
fn describe_stickiness(input: HeadlineInput) -> Option<String> {
    let HeadlineInput { whole_runs, table, .. } = input;
    let pair = whole_pair(input)?;
    if whole_runs.iter().any(|run| run.lacks_leader_to_stick_to()) {
        return Some(MISSING_LEADER_NOTE.into());
    }
    if pair.baseline.is_sticky() != pair.candidate.is_sticky()
        && whole_runs.iter().all(|run| nothing_redirects(run))
    {
        return Some("Nothing redirected, so stickiness had no effect.".into());
    }
    let groups = table.grouping.names.iter().enumerate().rev().find_map(|(group, name)| {
        if let Some(groups) = describe_home_groups(&table.cells[ONLY_ROW][group].clients) {
            return Some(format!("In “{name}”, {groups}."));
        }
        let repeats = &table.grouping.rows[ONLY_ROW].runs[group];
        let run = whole_runs[*repeats.first()?];
        if repeats.iter().any(|repeat| dividing_kind(whole_runs[*repeat]) != dividing_kind(run)) {
            return None;
        }
        let scope = if repeats.len() > 1 { "one run of " } else { "" };
        Some(format!("In {scope}“{name}”, {}.", describe_client_groups(run)?))
    })?;
    Some(explain_groups(input).map_or(groups.clone(), |cause| format!("{groups} {cause}")))
}

/// `None` for different routings, whose cause comes first in any answer.
fn explain_groups(input: HeadlineInput) -> Option<String> {
    let pair = whole_pair(input).filter(|it| !differ_in_routing(&[it.baseline, it.candidate]))?;
    describe_saturated_leader(pair, "more clients there only wait longer")
        .or_else(|| describe_cause(pair.candidate))
        .or_else(|| describe_cause(pair.baseline))
}

/// It names no winner.
pub(crate) fn list_headline(grouping: &Grouping, runs: &[&RunView]) -> Headline {
    let count = runs.len();
    let list = grouping.list.as_ref();
    let mut headline = Headline::new(match list.map(|list| list.reason) {
        Some(ListReason::OneRun) => "All files have the same run.".into(),
        Some(ListReason::DifferentLoads) => {
            format!("These {count} runs have different loads, so they are listed and not ranked.")
        }
        _ => {
            format!("These {count} runs form no regular groups, so they are listed and not ranked.")
        }
    });
    let failed = runs.iter().filter(|run| has_mostly_failed(run)).count();
    headline.add_reason((failed > 0).then(|| format!("Most requests failed in {failed} of them.")));
    let pattern = list.and_then(|list| list.pattern.as_ref());
    headline.add_reason(
        pattern.map(|pattern| format!("To group them, try the pattern {pattern} (--pattern).")),
    );
    headline
}
