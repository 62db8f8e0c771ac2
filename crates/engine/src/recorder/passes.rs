//! Aggregates the passes of flows. A pass belongs to the window in which it ends.

use std::collections::BTreeMap;

use fwit_plan::protocol::Flow;
use fwit_quantities::sample::{NetworkTiming, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::flows::{FlowResult, FlowStepResult, StepTimes};
use fwit_run_file::format::MAX_SERIES_BUCKETS;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_stats::histogram::{new_latency_histogram, record_latency};
use hdrhistogram::Histogram;

use super::Recorder;

/// A pass so far.
#[derive(Clone, Copy, Debug)]
pub struct PassSample {
    flow: usize,
    /// The number of its requests that have ended.
    steps: usize,
    /// `Ok` if it was completed, `Aborted` if it was cut off, and otherwise that of the failed step.
    outcome: RequestOutcome,
    /// Of its last response; 0 without one.
    status: u16,
    /// The sum of its response times.
    duration: Micros,
}

impl PassSample {
    pub(crate) fn new(flow: usize) -> PassSample {
        PassSample {
            flow,
            steps: 0,
            outcome: RequestOutcome::Aborted,
            status: 0,
            duration: Micros::ZERO,
        }
    }

    pub(crate) fn add_step(&mut self, step: StepSample) {
        self.steps += 1;
        self.duration += step.time;
        self.status = step.status;
        if step.is_last || step.outcome != RequestOutcome::Ok {
            self.outcome = step.outcome;
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct StepPlace {
    pub flow: usize,
    pub index: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct StepSample {
    pub outcome: RequestOutcome,
    pub status: u16,
    /// Its response time.
    pub time: Micros,
    pub is_last: bool,
}

#[derive(Clone, Debug)]
struct Durations {
    completed: Histogram<u64>,
    timed_out: Histogram<u64>,
}

impl Default for Durations {
    fn default() -> Durations {
        Durations { completed: new_latency_histogram(), timed_out: new_latency_histogram() }
    }
}

impl Durations {
    fn record(&mut self, outcome: RequestOutcome, duration: Micros) {
        match outcome {
            RequestOutcome::Ok => record_latency(&mut self.completed, duration.0),
            RequestOutcome::Timeout => record_latency(&mut self.timed_out, duration.0),
            _ => {}
        }
    }
}

/// The passes of one flow in the measured window.
#[derive(Clone, Debug, Default)]
pub(super) struct FlowTally {
    durations: Durations,
    /// Up to the last one that a pass has reached.
    steps: Vec<StepTally>,
    completed_late: u64,
    cut_off: u64,
}

#[derive(Clone, Debug, Default)]
struct StepTally {
    reached: u64,
    failed_by_status: BTreeMap<u16, u64>,
    durations: Durations,
}

fn entry_at<T: Default + Clone>(list: &mut Vec<T>, index: usize) -> &mut T {
    if list.len() <= index {
        list.resize(index + 1, T::default());
    }
    &mut list[index]
}

impl Recorder {
    /// Records the cluster latency of a step, now or when the timing with this ticket arrives.
    pub(crate) fn record_step_latency(
        &mut self,
        step: StepPlace,
        sample: &RequestSample,
        wire: Option<&NetworkTiming>,
        timing_ticket: Option<u64>,
    ) {
        if let Some(pending) = timing_ticket.and_then(|it| self.pending_timings.get_mut(&it)) {
            pending.step = Some(step);
        } else if self.is_in_measured_window(sample.issued) {
            let latency = sample.latency_breakdown(wire).redirect_plus_service_time();
            entry_at(&mut entry_at(&mut self.flows, step.flow).steps, step.index)
                .durations
                .record(sample.outcome, latency);
        }
    }

    pub(crate) fn record_pass(&mut self, pass: &PassSample, now: Micros) {
        if pass.outcome != RequestOutcome::Aborted && self.cells < MAX_SERIES_BUCKETS {
            self.record_pass_in_second(pass, now);
        }
        if !self.is_in_measured_window(now) {
            return;
        }
        let is_late = self.is_after_measured_window(now);
        let tally = entry_at(&mut self.flows, pass.flow);
        tally.durations.record(pass.outcome, pass.duration);
        (0..pass.steps).for_each(|step| entry_at(&mut tally.steps, step).reached += 1);
        match pass.outcome {
            RequestOutcome::Ok => tally.completed_late += u64::from(is_late),
            RequestOutcome::Aborted => tally.cut_off += 1,
            _ => *tally.steps[pass.steps - 1].failed_by_status.entry(pass.status).or_default() += 1,
        }
    }

    fn record_pass_in_second(&mut self, pass: &PassSample, now: Micros) {
        let Some(second) = self.second_tally_mut(now) else { return };
        let stats = entry_at(&mut second.flows, pass.flow);
        let before = stats.cell_count();
        match pass.outcome {
            RequestOutcome::Ok => stats.durations.record(pass.duration.0),
            _ => *stats.failed_by_step.entry(pass.steps as u16 - 1).or_default() += 1,
        }
        if pass.outcome == RequestOutcome::Timeout {
            stats.timed_out.record(pass.duration.0);
        }
        let added = stats.cell_count() - before;
        self.cells += added;
    }

    /// The result so far of the flow with this index. `needs_own_times` gets the name of a step's operation.
    pub fn flow_result(
        &self,
        index: usize,
        flow: &Flow,
        needs_own_times: &dyn Fn(&str) -> bool,
    ) -> FlowResult {
        let (no_passes, no_requests) = (FlowTally::default(), StepTally::default());
        let tally = self.flows.get(index).unwrap_or(&no_passes);
        let steps = flow.steps.iter().enumerate().map(|(index, step)| {
            let StepTally { reached, failed_by_status, durations } =
                tally.steps.get(index).unwrap_or(&no_requests);
            let op = self.measurements.operations.get(step.op).cloned().unwrap_or_default();
            let times = needs_own_times(&op).then(|| StepTimes {
                durations: EncodedHistogram::from_histogram(&durations.completed),
                timed_out: EncodedHistogram::from_histogram(&durations.timed_out),
            });
            FlowStepResult {
                op,
                failed: failed_by_status.values().sum(),
                failed_by_status: failed_by_status.clone(),
                reached: Some(*reached),
                times,
            }
        });
        let Durations { completed, timed_out } = &tally.durations;
        FlowResult {
            name: flow.name.clone(),
            steps: steps.collect(),
            completed: completed.len(),
            completed_late: tally.completed_late,
            cut_off: tally.cut_off,
            durations: EncodedHistogram::from_histogram(completed),
            timed_out: EncodedHistogram::from_histogram(timed_out),
        }
    }
}
