//! Finds the problem that matters more than a comparison's verdict.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, CheckWaiver};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::{JudgedMetric, Subject};
use fwit_analysis::run::view::RunView;

use crate::comparison::finding::ComparisonFinding;
use crate::comparison::input::HeadlineInput;
use crate::run::checks::CheckProblem;

/// `named` are the figures of the verdict.
pub(super) fn find_in_runs<'a>(
    input: HeadlineInput,
    named: &[JudgedMetric],
) -> Option<ComparisonFinding<'a>> {
    find_empty_run(input)
        .or_else(|| find_failed_check(input, named).map(ComparisonFinding::Check))
        .or_else(|| find_outage(input))
}

pub(super) fn find_in_experiment(view: &ExperimentView) -> Option<ComparisonFinding<'_>> {
    let is_outside_verdict = |check: &&Check| {
        let kinds = [CheckKind::Comparison, CheckKind::BenchmarkNumbers, CheckKind::LoadCompleted];
        !kinds.contains(&check.kind) && check.waiver != Some(CheckWaiver::Baseline)
    };
    let checks = Vec::from_iter(view.checks.iter().filter(is_outside_verdict).cloned());
    let is_worse =
        |check: &Check| check.kind == CheckKind::Comparison && check.status == CheckStatus::Failed;
    let early_end = view.problem.as_deref().filter(|_| !view.checks.iter().any(is_worse));
    early_end
        .map(ComparisonFinding::EndedEarly)
        .or_else(|| CheckProblem::find(&checks).map(ComparisonFinding::Check))
}

fn find_empty_run<'a>(
    HeadlineInput { table, runs, .. }: HeadlineInput,
) -> Option<ComparisonFinding<'a>> {
    let is_empty = |run: &&RunView| {
        run.total.issued == 0 && (run.total.completed == 0 || run.file.source.is_none())
    };
    let run = runs.iter().position(is_empty).filter(|_| table.grouping.is_by_single_run)?;
    Some(ComparisonFinding::EmptyRun { run })
}

/// The longest of single runs, unless each had one.
fn find_outage<'a>(
    HeadlineInput { table, whole_runs, .. }: HeadlineInput,
) -> Option<ComparisonFinding<'a>> {
    let is_subject = Subject::of(whole_runs) == Subject::Outage;
    let affected = whole_runs.iter().filter(|run| !run.outages.is_empty()).count();
    if is_subject || !table.grouping.is_by_single_run || affected == whole_runs.len() {
        return None;
    }
    let runs = whole_runs.iter().enumerate();
    let outages =
        runs.flat_map(|(run, view)| view.outages.iter().map(move |outage| (run, *outage)));
    let (run, outage) = outages.max_by_key(|(_, outage)| outage.duration())?;
    Some(ComparisonFinding::Outage { run, outage, is_only: affected == 1 })
}

/// The baseline's failures never hide those of the other runs, unless its data was wrong.
fn find_failed_check(input: HeadlineInput, named: &[JudgedMetric]) -> Option<CheckProblem> {
    let has_failed = |check: &Check| check.status == CheckStatus::Failed;
    let mut by_run = input.whole_runs.iter().zip(input.names).map(|(run, name)| {
        let failed = run
            .file
            .checks
            .iter()
            .filter(|check| has_failed(check) && !is_covered(check, run, named));
        Vec::from_iter(failed.map(|check| Check { variant: Some(name.clone()), ..check.clone() }))
    });
    let mut of_baseline = by_run.next()?;
    let of_others = Vec::from_iter(by_run.flatten());
    if input.whole_runs.iter().skip(1).flat_map(|run| &run.file.checks).any(has_failed) {
        of_baseline.retain(|check| {
            check.kind.is_correctness() || of_others.iter().any(|other| other.name == check.name)
        });
    }
    CheckProblem::find(&[of_others, of_baseline].concat())
}

/// A figure of errors says more than the checks that they have failed, unless only the check
/// names the operation.
fn is_covered(check: &Check, run: &RunView, named: &[JudgedMetric]) -> bool {
    let metrics = named.iter().map(|figure| &figure.estimate.metric);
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
