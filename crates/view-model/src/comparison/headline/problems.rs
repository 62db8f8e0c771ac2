//! The problems of compared runs that take the first line from their verdict.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::judgement::JudgedMetric;
use fwit_analysis::run::view::{Outage, RunView};

use crate::comparison::input::HeadlineInput;
use crate::run::checks::worst::check_headline;

/// `findings` are those that the verdict names.
pub(super) fn describe_worst_problem(
    input: HeadlineInput,
    findings: &[JudgedMetric],
) -> Option<String> {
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
    if !table.grouping.is_by_single_run || !whole_runs.first()?.outages.is_empty() {
        return None;
    }
    let outages =
        names.iter().zip(whole_runs).filter_map(|(name, run)| Some((name, longest_outage(run)?)));
    let (name, outage) = outages.max_by_key(|(_, outage)| outage.duration())?;
    let article = if outage.is_writes_only { "a" } else { "an" };
    Some(format!("“{name}” had {article} {} of {}.", outage.label(), outage.describe_duration()))
}

fn describe_failed_check(input: HeadlineInput, findings: &[JudgedMetric]) -> Option<String> {
    let mut failed = Vec::new();
    for (run, name) in input.whole_runs.iter().zip(input.names) {
        for check in &run.file.checks {
            if check.status == CheckStatus::Failed && !is_covered(check, run, findings) {
                failed.push(Check { variant: Some(name.clone()), ..check.clone() });
            }
        }
    }
    check_headline(&failed)
}

/// A finding about errors says more than the checks that they have failed, unless only the check
/// names the operation.
fn is_covered(check: &Check, run: &RunView, findings: &[JudgedMetric]) -> bool {
    let metrics = findings.iter().map(|finding| &finding.estimate.metric);
    let mut of_errors = metrics.filter(|metric| metric.counts_failures());
    match check.kind {
        CheckKind::Requests => of_errors.next().is_some(),
        CheckKind::Operations => {
            of_errors.any(|metric| metric.operation().is_some() || run.total.successes() == 0)
        }
        _ => false,
    }
}

fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}
