//! The findings on the passes of a run's leading flow.

use fwit_analysis::run::flows::{has_only_flows, leading_flow};
use fwit_analysis::run::view::{ErrorGroup, Percentile, RunView};
use fwit_quantities::units::Micros;
use fwit_run_file::flows::FlowStepResult;

use crate::run::finding::{RunFinding, Speed};
use crate::run::flows::common_error_status;

/// Where they failed, and how. `None` if no pass failed.
pub(super) fn find_failures(run: &RunView) -> Option<Vec<RunFinding<'_>>> {
    let index = leading_flow(&run.file)?;
    let flow = &run.file.flows[index];
    let (_, step) = flow.most_failing_step()?;
    let is_only_failure =
        step.failed == flow.failed() && flow.steps.iter().all(|step| step.failed_later == 0);
    let of_step = run.file.errors.iter().filter(|group| group.op == step.op);
    let cause = common_error_status(step)
        .map(|status| RunFinding::StatusOfStep { step, status, is_only_failure })
        .or_else(|| ErrorGroup::most_frequent(of_step).map(RunFinding::ErrorOfStep));
    Some([RunFinding::FailedPasses { flow: index, step }].into_iter().chain(cause).collect())
}

/// `None` unless the run consists of flows, and has passes that were completed or cut off.
pub(super) fn find_speed(run: &RunView) -> Option<Speed<'_>> {
    let flow = leading_flow(&run.file).filter(|_| has_only_flows(run))?;
    if run.file.flows.iter().all(|flow| flow.ended() == 0 && flow.cut_off > 0) {
        return Some(Speed::NoPassEnded);
    }
    let passes = run.flows.get(flow).filter(|passes| passes.successes() > 0)?;
    let median = passes.response.percentile_us_if_enough_samples(Percentile::P50).map(Micros);
    Some(Speed::Passes { flow, count: passes.successes(), median })
}

/// What the load generator has added to a pass at most, µs, if it has added `per_request_us` to the
/// latency of each step. `None` unless the headline is about passes.
pub(super) fn delay_per_pass_us(run: &RunView, per_request_us: f64) -> Option<f64> {
    let index = leading_flow(&run.file).filter(|_| has_only_flows(run))?;
    let passes = run.flows.get(index).filter(|passes| passes.successes() > 0)?;
    let outside_latency_us = |step: &FlowStepResult| {
        let parts = run.row(Some(&step.op)).and_then(|row| row.parts).unwrap_or_default();
        parts.wait_us + parts.browser_us + parts.page_us
    };
    let steps = run.file.flows[index].steps.iter();
    let sum_us: f64 = steps.map(|step| per_request_us + outside_latency_us(step)).sum();
    Some(sum_us.min(passes.response.at_us[Percentile::P50] as f64))
}

pub(super) fn find_slowest_step(run: &RunView) -> Option<RunFinding<'_>> {
    let index = leading_flow(&run.file).filter(|_| has_only_flows(run))?;
    let rows = run.flow_steps.get(index).filter(|rows| rows.len() > 1)?;
    let medians = run.file.flows[index].steps.iter().zip(rows).map(|(step, row)| {
        Some((step, row.cluster.percentile_us_if_enough_samples(Percentile::P50)?))
    });
    let (step, us) = medians.collect::<Option<Vec<_>>>()?.into_iter().max_by_key(|(_, us)| *us)?;
    Some(RunFinding::SlowestStep(step, Micros(us)))
}
