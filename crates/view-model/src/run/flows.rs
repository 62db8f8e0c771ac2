//! Says how the passes of a run's flow went.

use fwit_analysis::run::flows::{has_only_flows, leading_flow};
use fwit_analysis::run::view::{ErrorGroup, Percentile, RunView};
use fwit_quantities::units::Micros;
use fwit_run_file::flows::FlowStepResult;

use super::endpoints::EndpointLabels;
use super::errors::quote_error;
use crate::number_format::{format_count_with_noun, format_integer, format_percent};

/// A lower HTTP status does not explain a failure.
pub(crate) const FIRST_ERROR_STATUS: u16 = 400;

/// `HTTP 502`, if all failures of the step had that status.
pub(crate) fn common_error_status(step: &FlowStepResult) -> Option<String> {
    let (status, count) = step.failed_by_status.first_key_value()?;
    (*status >= FIRST_ERROR_STATUS && *count == step.failed).then(|| format!("HTTP {status}"))
}

/// The flow has to be named only among others.
fn through_flow(run: &RunView, index: usize) -> String {
    if run.file.flows.len() == 1 && has_only_flows(run) {
        String::new()
    } else {
        format!(" through “{}”", run.file.flows[index].name)
    }
}

fn step_label(run: &RunView, step: &FlowStepResult) -> String {
    let labels = EndpointLabels::new(&[run]);
    let label = labels.step_label_of(&step.op);
    let is_shared =
        run.ops.iter().any(|(op, _)| *op != step.op && labels.step_label_of(op) == label);
    match label {
        _ if label == step.op => format!("“{label}”"),
        _ if is_shared => format!("{label} ({})", step.op),
        _ => label.into(),
    }
}

/// A headline and its cause. `None` if no pass failed.
pub(super) fn describe_failed_passes(run: &RunView) -> Option<Vec<String>> {
    let index = leading_flow(&run.file)?;
    let flow = &run.file.flows[index];
    let (_, step) = flow.most_failing_step()?;
    let is_only_step = step.failed == flow.failed();
    let share = format_percent(flow.failed() as f64 / flow.ended() as f64);
    let extent = if is_only_step { "" } else { ", most often" };
    let headline = format!(
        "{share} of the passes{} failed{extent} at {}.",
        through_flow(run, index),
        step_label(run, step)
    );

    let has_later_failures = flow.steps.iter().any(|step| step.failed_later > 0);
    let is_only_failure = is_only_step && !has_later_failures;
    let of_status = common_error_status(step).map(|status| match (step.failed, is_only_failure) {
        (1, _) => format!("One pass got {status} there."),
        (count, true) => {
            format!("All {} got {status}, and no other step failed.", format_integer(count))
        }
        (count, false) => format!("There, {} got {status}.", format_integer(count)),
    });
    let most_frequent =
        ErrorGroup::most_frequent(run.file.errors.iter().filter(|group| group.op == step.op));
    let of_message =
        most_frequent.map(|group| format!("Its most frequent error: {}", quote_error(group)));
    Some([headline].into_iter().chain(of_status.or(of_message)).collect())
}

/// `None` unless the run consists of flows, and has passes that were completed or cut off.
pub(super) fn describe_completed_passes(run: &RunView) -> Option<String> {
    let index = leading_flow(&run.file).filter(|_| has_only_flows(run))?;
    if run.file.flows.iter().all(|flow| flow.ended() == 0 && flow.cut_off > 0) {
        return Some("No pass ended in the measured time.".into());
    }
    let passes = run.flows.get(index).filter(|passes| passes.successes() > 0)?;
    let median = passes.response.percentile_us_if_enough_samples(Percentile::P50);
    let time = median.map(|us| format!(", in {} each (median)", Micros(us))).unwrap_or_default();
    Some(format!(
        "{}{} completed{time}.",
        format_count_with_noun(passes.successes(), "pass"),
        through_flow(run, index)
    ))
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

pub(super) fn describe_slowest_step(run: &RunView) -> Option<String> {
    let index = leading_flow(&run.file).filter(|_| has_only_flows(run))?;
    let steps = run.file.flows[index]
        .steps
        .iter()
        .zip(run.flow_steps.get(index).filter(|rows| rows.len() > 1)?);
    let medians: Option<Vec<_>> = steps
        .map(|(step, row)| {
            Some((step, row.cluster.percentile_us_if_enough_samples(Percentile::P50)?))
        })
        .collect();
    let (step, us) = medians?.into_iter().max_by_key(|(_, us)| *us)?;
    Some(format!("The slowest step is {}, with {}.", step_label(run, step), Micros(us)))
}
