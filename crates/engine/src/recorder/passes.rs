//! Aggregates the passes of flows. A pass belongs to the window in which it began.

use fwit_plan::protocol::Flow;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::flows::{FlowResult, FlowStepResult};
use fwit_run_file::format::MAX_SERIES_BUCKETS;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_stats::histogram::{new_latency_histogram, record_latency};
use hdrhistogram::Histogram;

use super::Recorder;

#[derive(Clone, Copy, Debug)]
pub struct PassSample {
    pub flow: usize,
    /// When its first request was due.
    pub due: Micros,
    /// The index of its last request that has ended.
    pub step: usize,
    /// `Ok` if it was completed, `Aborted` if it was cut off, and otherwise that of the failed step.
    pub outcome: RequestOutcome,
    /// The sum of its response times.
    pub duration: Micros,
}

/// The passes of one flow in the measured window.
#[derive(Clone, Debug)]
pub(super) struct FlowTally {
    completed: Histogram<u64>,
    timed_out: Histogram<u64>,
    /// By step, up to the last one that has failed.
    failures: Vec<u64>,
    cut_off: u64,
}

impl Default for FlowTally {
    fn default() -> FlowTally {
        FlowTally {
            completed: new_latency_histogram(),
            timed_out: new_latency_histogram(),
            failures: Vec::new(),
            cut_off: 0,
        }
    }
}

fn entry_at<T: Default + Clone>(list: &mut Vec<T>, index: usize) -> &mut T {
    if list.len() <= index {
        list.resize(index + 1, T::default());
    }
    &mut list[index]
}

impl Recorder {
    pub(crate) fn record_pass(&mut self, pass: &PassSample, now: Micros) {
        if pass.outcome == RequestOutcome::Ok && self.cells < MAX_SERIES_BUCKETS {
            self.record_pass_in_second(pass, now);
        }
        if !self.is_in_measured_window(pass.due) {
            return;
        }
        let tally = entry_at(&mut self.flows, pass.flow);
        match pass.outcome {
            RequestOutcome::Ok => record_latency(&mut tally.completed, pass.duration.0),
            RequestOutcome::Aborted => tally.cut_off += 1,
            _ => *entry_at(&mut tally.failures, pass.step) += 1,
        }
        if pass.outcome == RequestOutcome::Timeout {
            record_latency(&mut tally.timed_out, pass.duration.0);
        }
    }

    fn record_pass_in_second(&mut self, pass: &PassSample, now: Micros) {
        let Some(second) = self.second_tally_mut(now) else { return };
        let durations = entry_at(&mut second.flows, pass.flow);
        let before = durations.bucket_counts().len();
        durations.record(pass.duration.0);
        let added = durations.bucket_counts().len() - before;
        self.cells += added;
    }

    /// The result so far of the flow with this index.
    pub fn flow_result(&self, index: usize, flow: &Flow) -> FlowResult {
        let empty = FlowTally::default();
        let tally = self.flows.get(index).unwrap_or(&empty);
        let steps = flow.steps.iter().enumerate().map(|(index, step)| FlowStepResult {
            op: self.measurements.operations.get(step.op).cloned().unwrap_or_default(),
            failed: tally.failures.get(index).copied().unwrap_or_default(),
        });
        FlowResult {
            name: flow.name.clone(),
            steps: steps.collect(),
            completed: tally.completed.len(),
            cut_off: tally.cut_off,
            durations: EncodedHistogram::from_histogram(&tally.completed),
            timed_out: EncodedHistogram::from_histogram(&tally.timed_out),
        }
    }
}
