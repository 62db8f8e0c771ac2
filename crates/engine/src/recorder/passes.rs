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
    /// When its first request was due.
    pub begun: Micros,
    /// The last one may have been cut off.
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
    /// The deadline of a step with `retry`.
    pub retry_until: Option<Micros>,
    /// For how long it has been polled. Zero for its first try.
    pub earlier_tries: Micros,
}

#[derive(Clone, Debug)]
struct Durations {
    completed: Histogram<u64>,
    timed_out: Histogram<u64>,
    unsuccessful: Histogram<u64>,
}

impl Default for Durations {
    fn default() -> Durations {
        let [completed, timed_out, unsuccessful] = [(); 3].map(|()| new_latency_histogram());
        Durations { completed, timed_out, unsuccessful }
    }
}

impl Durations {
    fn record(&mut self, outcome: RequestOutcome, duration: Micros) {
        match outcome {
            RequestOutcome::Ok => record_latency(&mut self.completed, duration.0),
            RequestOutcome::Timeout => record_latency(&mut self.timed_out, duration.0),
            _ => record_latency(&mut self.unsuccessful, duration.0),
        }
    }

    fn encode(&self) -> StepTimes {
        StepTimes {
            durations: EncodedHistogram::from_histogram(&self.completed),
            timed_out: EncodedHistogram::from_histogram(&self.timed_out),
            unsuccessful: EncodedHistogram::from_histogram(&self.unsuccessful),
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
    /// Of the passes that began in the window: how many were completed, and for how long each of the
    /// others had run when it was cut off.
    begun_and_completed: u64,
    begun_and_cut_off: BTreeMap<Micros, u64>,
}

impl FlowTally {
    fn count_steps(&mut self, steps: &[StepSample]) {
        for step in steps {
            let of_step = entry_at(&mut self.steps, step.index);
            of_step.reached += 1;
            of_step.tries += u64::from(step.tries.unwrap_or_default());
        }
    }

    fn count_failures(&mut self, pass: &PassSample<'_>) {
        let mut failures = pass.failures();
        if let Some(first) = failures.next() {
            *self.steps[first.index].failed_by_status.entry(first.status).or_default() += 1;
        }
        failures.for_each(|later| self.steps[later.index].failed_later += 1);
    }

    fn begun_on_time(&self) -> u64 {
        let completed = &self.durations.completed;
        let on_time = self.begun_and_cut_off.range(..=Micros(completed.max()));
        let cut_off: u64 = on_time.filter(|_| !completed.is_empty()).map(|(_, count)| count).sum();
        self.begun_and_completed + cut_off
    }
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
        let (outcome, duration) = (pass.outcome(), pass.duration());
        self.record_pass_in_second(pass, now);
        if !self.is_in_measured_window(now) {
            return;
        }
        let is_late = self.is_after_measured_window(now);
        let has_begun_in_window = self.is_in_measured_window(pass.begun);
        let tally = entry_at(&mut self.flows, pass.flow);
        tally.durations.record(outcome, duration);
        if outcome == RequestOutcome::Ok {
            tally.completed_late += u64::from(is_late);
            tally.begun_and_completed += u64::from(has_begun_in_window);
        } else if outcome == RequestOutcome::Aborted {
            tally.cut_off += 1;
            *tally.begun_and_cut_off.entry(duration).or_default() += u64::from(has_begun_in_window);
        }
        tally.count_steps(pass.steps);
        tally.count_failures(pass);
    }

    fn record_pass_in_second(&mut self, pass: &PassSample<'_>, now: Micros) {
        let (outcome, us) = (pass.outcome(), pass.duration().0);
        // A time range that includes the end of the load has the passes that it has cut off.
        let is_cut_off = outcome == RequestOutcome::Aborted;
        let at = if is_cut_off { now.min(self.measured_to - Micros(1)) } else { now };
        let has_capacity = self.cells < MAX_SERIES_BUCKETS;
        let Some(second) = self.second_tally_mut(at).filter(|_| has_capacity) else { return };
        let stats = entry_at(&mut second.flows, pass.flow);
        let before = stats.cell_count();
        match outcome {
            RequestOutcome::Ok => stats.durations.record(us),
            RequestOutcome::Timeout => stats.timed_out.record(us),
            _ => stats.unsuccessful.record(us),
        }
        if let Some(step) = pass.failures().next() {
            *stats.failed_by_step.entry(step.index as u16).or_default() += 1;
        }
        let added = stats.cell_count() - before;
        self.cells += added;
    }

    /// Zero if there is none.
    pub(crate) fn longest_completed_pass(&self, flow: usize) -> Micros {
        Micros(self.flows.get(flow).map_or(0, |tally| tally.durations.completed.max()))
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
            let times = needs_own_times(&op).then(|| durations.encode());
            FlowStepResult {
                op,
                failed: failed_by_status.values().sum(),
                failed_by_status: failed_by_status.clone(),
                failed_later: *failed_later,
                reached: Some(*reached),
                tries: step.retry.map(|_| *tries),
                counts_each_try: false,
                times,
            }
        });
        let StepTimes { durations, timed_out, unsuccessful } = tally.durations.encode();
        FlowResult {
            name: flow.name.clone(),
            steps: steps.collect(),
            completed: durations.count(),
            completed_late: tally.completed_late,
            cut_off: tally.cut_off,
            begun_on_time: tally.begun_on_time(),
            durations,
            timed_out,
            unsuccessful,
        }
    }
}
