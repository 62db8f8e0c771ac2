//! The results of flows. A pass is never counted as a request.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::latencies::EncodedHistogram;

/// The passes through a flow that ended after the warm-up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FlowResult {
    pub name: String,
    pub steps: Vec<FlowStepResult>,
    pub completed: u64,
    /// The completed passes whose last response arrived after the measured window. Older files
    /// don't count them separately.
    #[serde(default)]
    pub completed_late: u64,
    /// They have neither failed nor sent all their steps, usually because the load ended.
    pub cut_off: u64,
    /// Of the completed passes: the sums of their response times.
    pub durations: EncodedHistogram,
    /// The same for the failed passes that ended with a timeout. These are lower bounds.
    pub timed_out: EncodedHistogram,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FlowStepResult {
    pub op: String,
    /// The passes that failed first at this step.
    pub failed: u64,
    /// The same by HTTP status, which is 0 without a response.
    #[serde(default)]
    pub failed_by_status: BTreeMap<u16, u64>,
    /// The passes that failed here too, after an earlier step with `on_failure: continue`.
    #[serde(default)]
    pub failed_later: u64,
    /// The requests that it took in the passes that have reached it. Only with `retry`.
    #[serde(default)]
    pub tries: Option<u64>,
    /// The passes that have sent it. Absent in older files.
    #[serde(default)]
    pub reached: Option<u64>,
    /// Only if the latencies of its operation are not those of this step.
    #[serde(default)]
    pub times: Option<StepTimes>,
}

/// The cluster latencies of a step's requests in the measured window. With `retry`, the times
/// from its first try to its last response; `timed_out` then includes the missed deadlines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepTimes {
    pub durations: EncodedHistogram,
    pub timed_out: EncodedHistogram,
}

impl FlowResult {
    /// The passes from which the rate is computed.
    pub fn completed_in_measured_time(&self) -> u64 {
        self.completed.saturating_sub(self.completed_late)
    }

    /// Completed or failed.
    pub fn ended(&self) -> u64 {
        self.completed.saturating_add(self.failed())
    }

    /// The first of the steps with the most failures, and its index.
    pub fn most_failing_step(&self) -> Option<(usize, &FlowStepResult)> {
        self.steps
            .iter()
            .enumerate()
            .filter(|(_, step)| step.failed > 0)
            .rev()
            .max_by_key(|(_, step)| step.failed)
    }

    pub fn failed(&self) -> u64 {
        self.steps.iter().map(|step| step.failed).fold(0, u64::saturating_add)
    }
}

/// The times of the steps with `retry` that send this operation. `None` if there are none.
pub fn sum_retried_step_times(flows: &[FlowResult], op: &str) -> Option<StepTimes> {
    let steps = flows.iter().flat_map(|flow| &flow.steps);
    let retried = steps.filter(|step| step.op == op && step.tries.is_some());
    retried.filter_map(|step| step.times.clone()).reduce(|a, b| a.sum(&b))
}

impl StepTimes {
    fn sum(&self, other: &StepTimes) -> StepTimes {
        StepTimes {
            durations: add(&self.durations, &other.durations),
            timed_out: add(&self.timed_out, &other.timed_out),
        }
    }
}

fn add(a: &EncodedHistogram, b: &EncodedHistogram) -> EncodedHistogram {
    EncodedHistogram::from_histogram(&EncodedHistogram::sum_histograms([a, b]))
}

/// Adds the results of another browser or period.
pub fn merge_flow_results(sums: &mut Vec<FlowResult>, more: Vec<FlowResult>) {
    for flow in more {
        let Some(sum) = sums.iter_mut().find(|sum| sum.name == flow.name) else {
            sums.push(flow);
            continue;
        };
        sum.completed = sum.completed.saturating_add(flow.completed);
        sum.completed_late = sum.completed_late.saturating_add(flow.completed_late);
        sum.cut_off = sum.cut_off.saturating_add(flow.cut_off);
        sum.durations = add(&sum.durations, &flow.durations);
        sum.timed_out = add(&sum.timed_out, &flow.timed_out);
        for (sum, step) in sum.steps.iter_mut().zip(&flow.steps) {
            sum.failed = sum.failed.saturating_add(step.failed);
            sum.failed_later = sum.failed_later.saturating_add(step.failed_later);
            sum.tries = sum.tries.zip(step.tries).map(|(a, b)| a.saturating_add(b));
            sum.reached = sum.reached.zip(step.reached).map(|(a, b)| a.saturating_add(b));
            for (status, count) in &step.failed_by_status {
                let known = sum.failed_by_status.entry(*status).or_default();
                *known = known.saturating_add(*count);
            }
            sum.times = sum.times.as_ref().zip(step.times.as_ref()).map(|(a, b)| a.sum(b));
        }
    }
}
