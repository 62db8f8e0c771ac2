//! The figures of flows, in which passes take the place of requests.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::flows::{FlowResult, FlowStepResult, StepTimes};
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;

use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::measured_seconds::seconds_between;
use super::passes::{has_passes_per_second, is_file_of_flows, sum_passes};
use super::row_figures::{add_sparse_to_histogram, rate_per_second, summarize_with_censored};
use super::select::RunSelection;
use super::view::{PERCENTILES, RunView, StatsRow};

pub fn build_flow_rows(file: &RunFile) -> Vec<StatsRow> {
    file.flows.iter().map(|flow| build_flow_row(flow, file.window.measured_s)).collect()
}

/// The duration is both its cluster latency and its response time.
fn build_flow_row(flow: &FlowResult, measured_s: f64) -> StatsRow {
    let duration = summarize_with_censored(
        &flow.durations.to_histogram(),
        &flow.censored_histogram(),
        flow.timed_out.count(),
    );
    let completed = flow.completed_in_measured_time();
    let outcomes = flow.outcomes();
    StatsRow {
        op: Some(flow.name.clone()),
        issued: outcomes.into_iter().fold(0, u64::saturating_add),
        outcomes,
        completed,
        rate_per_s: rate_per_second(completed, measured_s),
        cluster: duration,
        response: duration,
        ..StatsRow::default()
    }
}

/// For each step of each flow, a row with its cluster latencies. It is empty if they are unknown.
pub fn build_step_rows(file: &RunFile, by_op: &[StatsRow]) -> Vec<Vec<StatsRow>> {
    let row_of = |step: &FlowStepResult| {
        let Some(times) = &step.times else {
            let of_operation = by_op.iter().find(|row| row.op.as_ref() == Some(&step.op));
            return of_operation
                .filter(|_| file.plan.is_only_one_step(&step.op))
                .cloned()
                .unwrap_or_default();
        };
        build_step_row(times, step.failures())
    };
    file.flows.iter().map(|flow| flow.steps.iter().map(row_of).collect()).collect()
}

pub(super) fn build_step_row(times: &StepTimes, failures: u64) -> StatsRow {
    let bounds = times.censored_histogram(failures);
    let time =
        summarize_with_censored(&times.durations.to_histogram(), &bounds, times.timed_out.count());
    let mut outcomes = [0; RequestOutcome::COUNT];
    outcomes[RequestOutcome::Ok.index()] = times.durations.count();
    outcomes[RequestOutcome::Timeout.index()] = times.timed_out.count();
    StatsRow { outcomes, cluster: time, response: time, ..StatsRow::default() }
}

/// Whether all its requests are steps of flows.
pub fn has_only_flows(run: &RunView) -> bool {
    is_file_of_flows(&run.file)
}

/// The index of the flow with the most failed passes, or else with the most completed ones.
pub fn leading_flow(file: &RunFile) -> Option<usize> {
    index_of_leading(&file.flows)
}

fn index_of_leading(flows: &[FlowResult]) -> Option<usize> {
    let (index, _) = flows
        .iter()
        .enumerate()
        .filter(|(_, flow)| flow.ended() > 0)
        .max_by_key(|(_, flow)| (flow.failed(), flow.completed))?;
    Some(index)
}

/// The passes that were completed or failed in these seconds. Empty if that is unknown.
pub(super) fn select_passes(file: &RunFile, range: std::ops::Range<u32>) -> Vec<FlowResult> {
    let select = |flow: &FlowResult| {
        let sum = sum_passes(
            flow,
            file.series.seconds.iter().filter(|second| range.contains(&second.t_s)),
        );
        let mut remaining = sum.completed() + sum.failed();
        // The seconds have only the first failure of each pass.
        let ends_at_failure = !file.plan.continues_after_failure(&flow.name);
        let steps = flow.steps.iter().zip(0..=u16::MAX).map(|(step, index)| {
            let (reached, failed) = (
                ends_at_failure.then_some(remaining),
                u64::from(*sum.failed_by_step.get(&index).unwrap_or(&0)),
            );
            remaining -= failed;
            // Its own times exist only for the whole run.
            let times = step.times.as_ref().map(|_| Default::default());
            FlowStepResult {
                op: step.op.clone(),
                failed,
                reached,
                counts_each_try: step.counts_each_try,
                times,
                ..FlowStepResult::default()
            }
        });
        let encode = |sparse| {
            let mut histogram = new_latency_histogram();
            add_sparse_to_histogram(&mut histogram, sparse);
            EncodedHistogram::from_histogram(&histogram)
        };
        FlowResult {
            name: flow.name.clone(),
            steps: steps.collect(),
            completed: sum.completed(),
            durations: encode(&sum.durations),
            timed_out: encode(&sum.timed_out),
            unsuccessful: encode(&sum.unsuccessful),
            ..FlowResult::default()
        }
    };
    if has_passes_per_second(file) { file.flows.iter().map(select).collect() } else { Vec::new() }
}

/// The passes of the [leading flow](leading_flow) that ended in some consecutive seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PassBucket {
    /// Seconds since the start of the run, warm-up included.
    pub from_s: u32,
    pub length_s: u32,
    pub completed: u64,
    pub failed: u64,
    /// Of the completed passes, at [`PERCENTILES`].
    pub durations_us: [Option<u64>; 5],
    /// The cluster latencies of the operations of its steps, at [`PERCENTILES`].
    pub steps_us: BTreeMap<String, [Option<u64>; 5]>,
}

/// Passes are rarer than requests, so their buckets may be wider than `min_width_s`.
/// Returns those of the leading flow, and those of the others by name.
pub(super) fn build_pass_buckets(
    file: &RunFile,
    range: std::ops::Range<u32>,
    min_width_s: u32,
    selection: &RunSelection,
) -> (Vec<PassBucket>, BTreeMap<String, Vec<PassBucket>>) {
    let leading = match selection.seconds {
        Some((from, to)) => index_of_leading(&select_passes(file, from..to)),
        None => leading_flow(file).filter(|_| has_passes_per_second(file)),
    };
    let Some(leading) = leading else { return Default::default() };
    let with_passes =
        file.flows.iter().filter(|flow| flow.ended() > 0 || flow.name == file.flows[leading].name);
    let of_flow = |flow: &FlowResult| {
        (flow.name.clone(), buckets_of_flow(file, flow, range.clone(), min_width_s))
    };
    let mut by_flow = BTreeMap::from_iter(with_passes.map(of_flow));
    (by_flow.remove(&file.flows[leading].name).unwrap_or_default(), by_flow)
}

fn buckets_of_flow(
    file: &RunFile,
    flow: &FlowResult,
    range: std::ops::Range<u32>,
    min_width_s: u32,
) -> Vec<PassBucket> {
    const WANTED_PASSES: f64 = 20.0;
    const MIN_BUCKETS: u32 = 10;
    let wanted_s = (WANTED_PASSES * file.window.measured_s / flow.ended() as f64).ceil() as u32;
    let width_s = wanted_s.min(range.len() as u32 / MIN_BUCKETS).max(min_width_s).max(1);
    let buckets = range.clone().step_by(width_s as usize).map(|from_s| {
        let length_s = width_s.min(range.end - from_s);
        let inside = seconds_between(file, from_s, from_s + length_s);
        let sum = sum_passes(flow, inside);
        let steps_us = flow.steps.iter().map(|step| {
            let own = Vec::from_iter(inside.iter().filter_map(|second| second.ops.get(&step.op)));
            let latencies = SparseHistogram::sum(own.iter().map(|op| &op.cluster));
            (step.op.clone(), PERCENTILES.map(|p| latencies.value_at_quantile(p)))
        });
        PassBucket {
            from_s,
            length_s,
            completed: sum.completed(),
            failed: sum.failed(),
            durations_us: PERCENTILES.map(|p| sum.durations.value_at_quantile(p)),
            steps_us: steps_us.collect(),
        }
    });
    buckets.collect()
}
