//! Finds what a comparison shows, and puts the most important first. Runs, repeats, sweeps, series
//! and experiments all go through [`rank_comparison`].

mod causes;
mod curve;
mod problems;
pub(crate) mod steps;
mod subject;
mod sweep;
mod winners;

use fwit_analysis::checks::CheckKind;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::failures::has_mostly_failed;
use fwit_analysis::judgement::open_figures::OpenFigures;
use fwit_analysis::judgement::series::{RunFigures, find_series, judge_steps, main_step};
use fwit_analysis::judgement::trade_off::{TradeOffEvidence, is_throughput_apart};
use fwit_analysis::judgement::{
    Conclusion, JudgedMetric, Judgement, Outcome, Reason, ResponseClass, Statistic, Subject,
    most_important_conclusion,
};
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;

use super::changes::{ChangedSide, SideEffect, changed_load_generator, side_effects};
use super::finding::ComparisonFinding;
use super::input::HeadlineInput;
use crate::caveat::CaveatSet;
use crate::comparison::focus::Focus;
use crate::library::trend::RunTrend;
use crate::run::read_routing::StaleReads;

/// The index of the baseline among the groups.
const BASELINE: usize = 0;
/// The index of the other group of a pair.
const CANDIDATE: usize = 1;
/// The index of the row of a table that is no sweep.
const ONLY_ROW: usize = 0;

#[derive(Debug)]
pub struct RankedFindings<'a> {
    /// A problem if there is one, the verdict, and then what explains or limits it.
    pub findings: Vec<ComparisonFinding<'a>>,
    pub focus: Focus,
}

impl<'a> RankedFindings<'a> {
    fn new(verdict: ComparisonFinding<'a>, row: usize, group: usize) -> RankedFindings<'a> {
        let focus = Focus { figures: verdict.figures(), row, group, ..Focus::default() };
        RankedFindings { findings: vec![verdict], focus }
    }

    /// Whether a check comes first, which is about whole runs.
    pub fn is_of_check(&self) -> bool {
        matches!(self.findings.first(), Some(ComparisonFinding::Check(_)))
    }

    fn with(
        mut self,
        further: impl IntoIterator<Item = ComparisonFinding<'a>>,
    ) -> RankedFindings<'a> {
        self.findings.extend(further);
        self
    }
}

/// `experiment` is the source of the table, if that is one.
pub fn rank_comparison<'a>(
    input: HeadlineInput<'a>,
    experiment: Option<&'a ExperimentView>,
    caveats: &CaveatSet,
) -> RankedFindings<'a> {
    let own_verdict = match experiment {
        Some(view) => find_lack_of_evidence(input.table, view),
        None => find_steps(input),
    };
    // Of an experiment, a subject also names figures whose tests are not corrected.
    let may_name_subject = experiment.is_none_or(ExperimentView::has_relevant_difference);
    let mut ranked = own_verdict
        .or_else(|| winners::find(input, experiment))
        .or_else(|| curve::find_without_baseline(input.table))
        .or_else(|| subject::find(input).filter(|_| may_name_subject))
        .or_else(|| find_trade_off(input))
        .unwrap_or_else(|| find_main_change(input, caveats));

    let assumption = caveats
        .has(Cause::AssumedDirection)
        .then_some(ComparisonFinding::Caveat(Cause::AssumedDirection));
    let cause = || {
        causes::find_cause_of_change(input, &ranked)
            .or_else(|| causes::find_request_groups(input, &ranked))
            .or_else(|| causes::find_groups_in_ranking(input, &ranked))
    };
    if let Some(explanation) = assumption.or_else(cause) {
        ranked.findings.insert(1, explanation);
    }
    let problem = match experiment {
        Some(view) => problems::find_in_experiment(view),
        None => problems::find_in_runs(input, &ranked.focus.figures),
    };
    let verdict_position = usize::from(problem.is_some());
    if let Some(problem) = problem {
        // The second line has room only for what would have been the headline.
        ranked.findings.truncate(1);
        // A fault that only one side had explains more than the name of that side.
        if matches!(problem, ComparisonFinding::Outage { .. })
            && caveats.has(Cause::UnplannedFaults)
        {
            ranked.findings = vec![ComparisonFinding::Caveat(Cause::UnplannedFaults)];
        }
        ranked.findings.insert(0, problem);
    }
    if experiment.is_none() {
        add_changes_of_setup(&mut ranked, input, verdict_position);
    }
    ranked
}

/// What was changed between the baseline and the group of the verdict.
fn add_changes_of_setup<'a>(
    ranked: &mut RankedFindings<'a>,
    input: HeadlineInput<'a>,
    verdict_position: usize,
) {
    let names = &input.table.grouping.names;
    if input.table.cells.len() > 1 || ranked.focus.is_of_step || ranked.focus.group == BASELINE {
        return;
    }
    let sides = Sides::new(BASELINE, ranked.focus.group).map(|group| ChangedSide {
        name: &names[group],
        runs: input.runs_of(ONLY_ROW, group).collect(),
    });
    // The page shows only the second finding.
    let is_second = !ranked.findings.iter().any(ComparisonFinding::precedes_changes_of_setup)
        && names.len() <= 2
        && Subject::of(input.runs) != Subject::ClientGroups;
    // Another load generator limits every explanation of the verdict.
    let position = match is_second {
        true => 1,
        false if changed_load_generator(&sides).is_some() => verdict_position + 1,
        false => ranked.findings.len(),
    };
    ranked.findings.insert(position, ComparisonFinding::ChangesOfSetup(sides));
}

fn find_open_figures<'a>(
    conclusion: Conclusion<'a>,
    judgement: &'a Judgement,
) -> Option<ComparisonFinding<'a>> {
    OpenFigures::find(conclusion, judgement).map(ComparisonFinding::OpenFigures)
}

/// For runs that form no groups. It names no winner.
pub fn rank_listed<'a>(grouping: &'a Grouping, runs: &[&RunView]) -> Vec<ComparisonFinding<'a>> {
    let list = grouping.list.as_ref();
    let failed = runs.iter().filter(|run| has_mostly_failed(run)).count();
    let mut findings = vec![ComparisonFinding::Listed(list.map(|list| list.reason))];
    findings.extend((failed > 0).then_some(ComparisonFinding::FailedRuns(failed)));
    findings.extend(
        list.and_then(|list| list.pattern.as_deref()).map(ComparisonFinding::SuggestedPattern),
    );
    findings
}

/// Why an experiment has no verdict, or needs no test for it.
fn find_lack_of_evidence<'a>(
    table: &Comparison,
    view: &'a ExperimentView,
) -> Option<RankedFindings<'a>> {
    let is_useless = view
        .checks
        .iter()
        .any(|it| it.kind == CheckKind::BenchmarkNumbers && it.is_failed_or_unchecked());
    let failure = view.judged.benchmark_failure.as_deref();
    let (finished, needed) = (view.pairs_used, view.min_pairs);
    let is_undecided = || matches!(&table.cells[ONLY_ROW][..], [_, only] if Conclusion::new(&[only.shown_judgement()]) == Conclusion::Undecided);
    let verdict = match failure {
        Some(failure) => ComparisonFinding::CandidateFails(failure),
        None if is_useless => ComparisonFinding::UselessNumbers,
        None if finished == 0 || finished < needed && is_undecided() => {
            ComparisonFinding::TooFewPairs { finished, needed }
        }
        None => return None,
    };
    Some(RankedFindings::new(verdict, ONLY_ROW, CANDIDATE))
}

/// For the single runs of one series, if they step to a new level in the order of their times.
fn find_steps(input: HeadlineInput<'_>) -> Option<RankedFindings<'_>> {
    let HeadlineInput { table, runs, names, measure, .. } = input;
    let order = find_series(table.grouping, runs)?;
    let of_runs = Vec::from_iter(order.iter().map(|run| RunFigures::new(runs[*run], measure)));
    let steps = judge_steps(&Vec::from_iter(&of_runs), measure);
    let figures = main_step(&steps)?.conclusion().findings().cloned().collect();
    let trend =
        RunTrend::from_compared_runs(&Vec::from_iter(order.iter().map(|run| runs[*run])), names);
    let mut findings = steps::find(&trend, &steps, |run| names[order[run]].clone()).into_iter();
    let mut ranked = RankedFindings::new(findings.next()?, ONLY_ROW, BASELINE).with(findings);
    (ranked.focus.figures, ranked.focus.is_of_step) = (figures, true);
    Some(ranked)
}

/// For two sides whose groups of clients fare differently.
fn find_trade_off(input: HeadlineInput<'_>) -> Option<RankedFindings<'_>> {
    let [cells] = &input.table.cells[..] else { return None };
    let group = if cells.len() == 2 { CANDIDATE } else { input.added_routing()? };
    let [before, after] = [BASELINE, group].map(|it| Vec::from_iter(input.runs_of(ONLY_ROW, it)));
    let judgement = cells[group].shown_judgement();
    let trade_off = TradeOffEvidence {
        judgement,
        of_all: &cells[group].judgement,
        clients: Sides::new(&cells[BASELINE].clients, &cells[group].clients),
        is_throughput_apart: match (&before[..], &after[..]) {
            ([before], [after]) if input.is_unfiltered() && !input.table.is_of_pairs => {
                is_throughput_apart(Sides::new(before, after))
            }
            _ => false,
        },
        stale_share: StaleReads::count_routed(after)
            .filter(|_| input.is_unfiltered())
            .map(|it| it.share),
    }
    .find()?;

    let mut further = match &trade_off.nobody_faster_in {
        Some(scope) => vec![ComparisonFinding::NobodyIsFaster(scope.clone())],
        None if trade_off.further.is_empty() => Vec::new(),
        None => vec![ComparisonFinding::FurtherClauses(trade_off.further.clone())],
    };
    if further.is_empty() {
        further = causes::find_client_groups(input);
    } else {
        further.extend(causes::find_cause_of_groups(input));
    }
    further.extend(find_open_figures(Conclusion::new(&[judgement]), judgement));
    Some(
        RankedFindings::new(
            ComparisonFinding::GroupsOfClients { group, trade_off },
            ONLY_ROW,
            group,
        )
        .with(further),
    )
}

/// The most important change against the baseline.
fn find_main_change<'a>(input: HeadlineInput<'a>, caveats: &CaveatSet) -> RankedFindings<'a> {
    let table = input.table;
    let mut groups = match input.added_routing() {
        Some(last) => vec![last],
        None if table.is_of_pairs => Vec::from_iter(1..table.grouping.names.len()),
        None => table.nameable_groups(input.whole_runs),
    };
    if groups.is_empty() {
        return curve::find_peak(table);
    }
    let conclusions =
        Vec::from_iter(groups.iter().map(|group| Conclusion::new(&table.judgements_of(*group))));
    let main = most_important_conclusion(&conclusions);
    let (group, conclusion) = (groups[main], conclusions[main]);
    let mut figures = Vec::from_iter(conclusion.findings().cloned());
    let row =
        figures.first().and_then(|it| row_of(table, group, it)).unwrap_or(table.cells.len() - 1);
    let (is_sweep, is_pair) = (table.cells.len() > 1, groups.len() == 1);
    let other_load = find_other_load(table.grouping);

    if other_load.is_some() {
        groups = vec![group];
    }
    let mut findings = match is_sweep {
        true => sweep::find_change(table, group, conclusion),
        false => find_among_groups(table, &groups),
    };
    if findings.len() == 1 {
        findings.extend(causes::explain_conclusion(input, conclusion, caveats));
    }
    let judgement = table.cells[row][group].shown_judgement();
    if let Some(tail) = judgement.worse_tail_besides(&figures).filter(|_| !is_sweep) {
        findings.insert(1, ComparisonFinding::FurtherChanges(vec![tail]));
        figures.push(tail.clone());
    }
    findings.extend(other_load.filter(|_| is_sweep).map(ComparisonFinding::OtherLoad));
    if is_pair {
        findings.extend(find_failing_operations(input, judgement, &figures).filter(|_| !is_sweep));
    }
    if is_pair || conclusion.claims().next().is_some() {
        findings.extend(find_open_figures(conclusion, judgement));
    }
    RankedFindings { findings, focus: Focus { figures, row, group, ..Focus::default() } }
}

/// Compares these groups of a table's only row with the baseline. There is at least one.
fn find_among_groups<'a>(table: &'a Comparison, groups: &[usize]) -> Vec<ComparisonFinding<'a>> {
    let judgements =
        Vec::from_iter(groups.iter().map(|it| table.cells[ONLY_ROW][*it].shown_judgement()));
    let conclusions = Vec::from_iter(judgements.iter().map(|it| Conclusion::new(&[it])));
    let change = |index: usize| ComparisonFinding::Change {
        group: groups[index],
        row: None,
        conclusion: conclusions[index],
    };
    let main = most_important_conclusion(&conclusions);
    let compared = groups.len();
    match conclusions[main] {
        _ if compared == 1 => vec![change(main)],
        conclusion @ (Conclusion::Equivalent | Conclusion::Undecided) => {
            vec![ComparisonFinding::NoDifference(conclusion)]
        }
        Conclusion::PartlyEquivalent(_) => {
            vec![ComparisonFinding::NoDifference(Conclusion::new(&judgements))]
        }
        Conclusion::NotComparable(reason, _)
            if reason != Reason::Responses(ResponseClass::Errors) =>
        {
            let unproven =
                (0..compared).filter(|it| matches!(conclusions[*it], Conclusion::MayBeNoise(_)));
            let importance = |index: &usize| conclusions[*index].importance();
            let largest = unproven.min_by(|a, b| importance(b).total_cmp(&importance(a)));
            [main].into_iter().chain(largest).map(change).collect()
        }
        _ => {
            let worse = conclusions.iter().filter(|conclusion| conclusion.has_cost()).count();
            let others = (worse > 1).then_some(ComparisonFinding::WorseGroups { worse, compared });
            [change(main)].into_iter().chain(others).collect()
        }
    }
}

fn find_other_load(grouping: &Grouping) -> Option<SideEffect<'_>> {
    side_effects(grouping).find(|effect| effect.dimension.is_load_level())
}

fn row_of(table: &Comparison, group: usize, figure: &JudgedMetric) -> Option<usize> {
    table
        .cells
        .iter()
        .position(|cells| cells[group].shown_judgement().all().any(|other| other == figure))
}

/// The largest rise comes first. `None` if the `named` figures have them all, or if all of the run's
/// operations are affected.
fn find_failing_operations<'a>(
    input: HeadlineInput,
    judgement: &'a Judgement,
    named: &[JudgedMetric],
) -> Option<ComparisonFinding<'a>> {
    let operation_count = input.runs.iter().map(|run| run.by_op.len()).min().unwrap_or_default();
    let rises = Vec::from_iter(judgement.responses.iter().filter(|it| is_rise_in_operation(it)));
    if rises.len() >= operation_count || rises.iter().all(|rise| named.contains(rise)) {
        return None;
    }
    let operations = rises.iter().filter_map(|rise| rise.estimate.metric.operation());
    Some(ComparisonFinding::FailingOperations(operations.collect()))
}

fn is_rise_in_operation(judged: &JudgedMetric) -> bool {
    let metric = &judged.estimate.metric;
    metric.statistic == Statistic::Share(ResponseClass::Errors)
        && metric.operation().is_some()
        && judged.verdict.outcome() == Outcome::Worse
}
