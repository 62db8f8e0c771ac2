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
use crate::workload::pass_cursor::StepSample;

/// A pass that has ended or was cut off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PassSample<'a> {
    pub flow: usize,
    /// Those that have ended.
    pub steps: &'a [StepSample],
    pub is_at_end: bool,
}

impl PassSample<'_> {
    fn failures(&self) -> impl Iterator<Item = &StepSample> {
        self.steps.iter().filter(|step| step.is_failure())
    }

    /// That of its first failed step. Otherwise `Ok` if it was completed, and else `Aborted`.
    fn outcome(&self) -> RequestOutcome {
        match self.failures().next() {
            Some(step) => step.outcome,
            None if self.is_at_end => RequestOutcome::Ok,
            None => RequestOutcome::Aborted,
        }
    }

    /// Without its think times.
    fn duration(&self) -> Micros {
        Micros(self.steps.iter().map(|step| step.time.0).sum())
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct StepPlace {
    pub flow: usize,
    pub index: usize,
    /// The deadline of a step with `retry`, which is timed as a whole and with its pass.
    pub retry_until: Option<Micros>,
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
    tries: u64,
    failed_by_status: BTreeMap<u16, u64>,
    failed_later: u64,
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
        if step.retry_until.is_some() {
            return;
        }
        if let Some(pending) = timing_ticket.and_then(|it| self.pending_timings.get_mut(&it)) {
            pending.step = Some(step);
        } else if self.is_in_measured_window(sample.issued) {
            let latency = sample.latency_breakdown(wire).redirect_plus_service_time();
            entry_at(&mut entry_at(&mut self.flows, step.flow).steps, step.index)
                .durations
                .record(sample.outcome, latency);
        }
    }

    pub(crate) fn record_pass(&mut self, pass: &PassSample<'_>, now: Micros) {
        let outcome = pass.outcome();
        if outcome != RequestOutcome::Aborted && self.cells < MAX_SERIES_BUCKETS {
            self.record_pass_in_second(pass, now);
        }
        if !self.is_in_measured_window(now) {
            return;
        }
        let is_late = self.is_after_measured_window(now);
        let tally = entry_at(&mut self.flows, pass.flow);
        tally.durations.record(outcome, pass.duration());
        tally.completed_late += u64::from(outcome == RequestOutcome::Ok && is_late);
        tally.cut_off += u64::from(outcome == RequestOutcome::Aborted);
        for step in pass.steps {
            let of_step = entry_at(&mut tally.steps, step.index);
            of_step.reached += 1;
            if let Some(tries) = step.tries {
                of_step.tries += u64::from(tries);
                of_step.durations.record(step.outcome, step.time);
            }
        }
        let mut failures = pass.failures();
        if let Some(first) = failures.next() {
            *tally.steps[first.index].failed_by_status.entry(first.status).or_default() += 1;
        }
        failures.for_each(|later| tally.steps[later.index].failed_later += 1);
    }

    fn record_pass_in_second(&mut self, pass: &PassSample<'_>, now: Micros) {
        let Some(second) = self.second_tally_mut(now) else { return };
        let stats = entry_at(&mut second.flows, pass.flow);
        let before = stats.cell_count();
        match pass.failures().next() {
            None => stats.durations.record(pass.duration().0),
            Some(step) => *stats.failed_by_step.entry(step.index as u16).or_default() += 1,
        }
        if pass.outcome() == RequestOutcome::Timeout {
            stats.timed_out.record(pass.duration().0);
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
            let StepTally { reached, tries, failed_by_status, failed_later, durations } =
                tally.steps.get(index).unwrap_or(&no_requests);
            let op = self.measurements.operations.get(step.op).cloned().unwrap_or_default();
            let times = (step.retry.is_some() || needs_own_times(&op)).then(|| StepTimes {
                durations: EncodedHistogram::from_histogram(&durations.completed),
                timed_out: EncodedHistogram::from_histogram(&durations.timed_out),
            });
            FlowStepResult {
                op,
                failed: failed_by_status.values().sum(),
                failed_by_status: failed_by_status.clone(),
                failed_later: *failed_later,
                reached: Some(*reached),
                tries: step.retry.map(|_| *tries),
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
