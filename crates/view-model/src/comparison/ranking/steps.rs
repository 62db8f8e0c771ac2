//! The findings of a series of runs. They are about the present.

use fwit_analysis::judgement::series::{JudgedStep, main_step};

use crate::comparison::finding::ComparisonFinding;
use crate::library::trend::RunTrend;

/// The main step with the change of the plan at it, and the latest other step. Empty without steps.
/// `name_of` names a run of the trend.
pub(super) fn find<'a>(
    trend: &RunTrend,
    steps: &[JudgedStep],
    name_of: impl Fn(usize) -> String,
) -> Vec<ComparisonFinding<'a>> {
    let Some(main) = main_step(steps) else { return Vec::new() };
    let other = steps.iter().rfind(|step| step.run_after != main.run_after);
    let back = trend.return_of_latest_run().filter(|_| trend.steps.last() == steps.last());
    let mut findings = Vec::from_iter(back.map(|(judged, value)| {
        ComparisonFinding::LatestRunIsBack(judged.estimate.metric.clone(), value)
    }));
    for step in [main].into_iter().chain(other) {
        let lasts = steps.last() == Some(step) && back.is_none();
        findings.push(ComparisonFinding::Step {
            step: step.clone(),
            run: name_of(step.run_after),
            lasts,
        });
        findings.extend(trend.plan_change_at(step).map(ComparisonFinding::PlanChange));
    }
    findings
}

/// An earlier failure only follows the findings on the latest run.
pub fn rank_trend<'a>(trend: &RunTrend) -> Vec<ComparisonFinding<'a>> {
    let runs = trend.measured_runs().count();
    let mut findings = find(trend, &trend.steps, |run| trend.short_label(run));
    if findings.is_empty() {
        findings.push(ComparisonFinding::NoStep { examined: trend.examined_run_count(), runs });
    }
    let failed = trend.measured_runs().filter(|run| run.card.has_failed_check).count();
    if trend.measured_runs().next_back().is_some_and(|run| run.card.has_failed_check) {
        findings.truncate(1);
        findings.insert(0, ComparisonFinding::FailedChecks { failed, runs, in_latest: true });
    } else if failed > 0 {
        findings.push(ComparisonFinding::FailedChecks { failed, runs, in_latest: false });
    }
    findings
}
