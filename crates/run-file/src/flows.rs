//! The results of flows. A pass is never counted as a request.

use std::collections::BTreeMap;

use fwit_quantities::sample::{RequestOutcome, are_all_refused};
use hdrhistogram::Histogram;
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
    /// The passes that began in the measured window and were completed, or were cut off before they
    /// had taken longer than every completed one. 0 in older files.
    #[serde(default)]
    pub begun_on_time: u64,
    /// Of the completed passes: the sums of their response times.
    pub durations: EncodedHistogram,
    /// The same for the failed passes that ended with a timeout. These are lower bounds.
    pub timed_out: EncodedHistogram,
    /// The same for the other failed passes, and for those that were cut off. Empty in older files.
    #[serde(default)]
    pub unsuccessful: EncodedHistogram,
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
    /// Up to version 5, the counts and latencies of its operation are those of the single tries.
    /// Only `times` then has the whole wait.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts_each_try: bool,
    /// The passes that have sent it. Absent in older files.
    #[serde(default)]
    pub reached: Option<u64>,
    /// Only if the latencies of its operation are not those of this step.
    #[serde(default)]
    pub times: Option<StepTimes>,
}

/// The cluster latencies of a step in the measured window, with the fields of a flow.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepTimes {
    pub durations: EncodedHistogram,
    pub timed_out: EncodedHistogram,
    #[serde(default)]
    pub unsuccessful: EncodedHistogram,
}

impl FlowResult {
    /// The passes in the order of [`RequestOutcome::ALL`].
    pub fn outcomes(&self) -> [u64; RequestOutcome::COUNT] {
        let mut outcomes = count_outcomes(self.completed, self.failed(), &self.timed_out);
        outcomes[RequestOutcome::Aborted.index()] = self.cut_off;
        outcomes
    }

    /// The lower bounds of the passes that were not completed. Empty if they
    /// [were all refused](are_all_refused).
    pub fn censored_histogram(&self) -> Histogram<u64> {
        sum_lower_bounds([&self.timed_out, &self.unsuccessful], &self.outcomes())
    }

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

impl FlowStepResult {
    /// The passes in which it has failed, first or not.
    pub fn failures(&self) -> u64 {
        self.failed.saturating_add(self.failed_later)
    }
}

impl StepTimes {
    /// As [for passes](FlowResult::censored_histogram), if the step had this many failures.
    pub fn censored_histogram(&self, failures: u64) -> Histogram<u64> {
        let outcomes = count_outcomes(self.durations.count(), failures, &self.timed_out);
        sum_lower_bounds([&self.timed_out, &self.unsuccessful], &outcomes)
    }

    #[must_use]
    pub fn sum(&self, other: &StepTimes) -> StepTimes {
        StepTimes {
            durations: add(&self.durations, &other.durations),
            timed_out: add(&self.timed_out, &other.timed_out),
            unsuccessful: add(&self.unsuccessful, &other.unsuccessful),
        }
    }
}

/// Every failure but a timeout counts as rejected.
fn count_outcomes(
    successes: u64,
    failures: u64,
    timed_out: &EncodedHistogram,
) -> [u64; RequestOutcome::COUNT] {
    let timeouts = timed_out.count().min(failures);
    let mut outcomes = [0; RequestOutcome::COUNT];
    outcomes[RequestOutcome::Ok.index()] = successes;
    outcomes[RequestOutcome::Timeout.index()] = timeouts;
    outcomes[RequestOutcome::Rejected.index()] = failures - timeouts;
    outcomes
}

fn sum_lower_bounds(
    bounds: [&EncodedHistogram; 2],
    outcomes: &[u64; RequestOutcome::COUNT],
) -> Histogram<u64> {
    EncodedHistogram::sum_histograms(bounds.into_iter().filter(|_| !are_all_refused(outcomes)))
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
        sum.begun_on_time = sum.begun_on_time.saturating_add(flow.begun_on_time);
        sum.unsuccessful = add(&sum.unsuccessful, &flow.unsuccessful);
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

#[cfg(test)]
mod tests {
    use fwit_stats::histogram::{new_latency_histogram, record_latency};

    use super::*;

    #[test]
    fn a_step_without_a_success_has_lower_bounds_unless_it_was_refused() {
        let mut times = new_latency_histogram();
        record_latency(&mut times, 900_000);
        let unsuccessful = EncodedHistogram::from_histogram(&times);
        let step = StepTimes { unsuccessful, ..StepTimes::default() };
        assert_eq!([0, 1].map(|failures| step.censored_histogram(failures).len()), [1, 0]);
    }
}
