//! Counts how each request has ended.

use std::collections::BTreeMap;

use fwit_quantities::sample::{NetworkTiming, RequestOutcome, RequestSample};
use fwit_run_file::measurements::{RequestCounts, RunPhase};

use super::{Recorder, SampleAwaitingTiming, SlowestSample};

impl Recorder {
    /// A request ended. `last_hop_node` is the node of its last hop, if that hop is still in
    /// flight. `wire` has the times from the network stack, if they have arrived. Otherwise,
    /// `timing_ticket` is the ticket with which they will arrive.
    pub fn record_request_outcome(
        &mut self,
        sample: RequestSample,
        last_hop_node: Option<u16>,
        wire: Option<NetworkTiming>,
        timing_ticket: Option<u64>,
    ) {
        if let Some(last_hop_node) = last_hop_node {
            self.decrement_in_flight(last_hop_node, sample.done);
        }
        self.count_outcome(&sample, last_hop_node);
        if !sample.outcome.is_success() {
            return self.record_unsuccessful(&sample);
        }

        let response_us = sample.response_time().0;
        self.record_latency_in_second(sample.done, sample.op, |op| &mut op.response, response_us);
        match (wire, timing_ticket) {
            (Some(wire), _) => self.record_latencies(&sample, Some(&wire)),
            (None, Some(ticket)) => {
                self.pending_timings
                    .insert(ticket, SampleAwaitingTiming { sample, hop_overhead: None });
            }
            (None, None) => self.record_latencies(&sample, None),
        }
    }

    fn count_outcome(&mut self, sample: &RequestSample, last_hop_node: Option<u16>) {
        let window = self.phase_at(sample.issued);
        let outcome = sample.outcome.index();
        let counts = self.counts_mut(window, sample.first_node, sample.op);
        counts.outcomes[outcome] += 1;
        counts.redirected += u64::from(sample.redirected);
        let last_node = last_hop_node.or(sample.responding_node).unwrap_or(sample.first_node);
        self.counts_mut(window, last_node, sample.op).last_hop_outcomes[outcome] += 1;

        if sample.outcome.is_success() && sample.done < self.measured_to {
            let counts = self.counts_mut(self.phase_at(sample.done), sample.first_node, sample.op);
            counts.completed += 1;
            counts.bytes.merge(sample.bytes);
        }
        if let Some(op) = self.op_second_stats_mut(sample.done, sample.op) {
            op.count_outcome(sample.outcome);
        }
    }

    /// A request failed, or was aborted.
    fn record_unsuccessful(&mut self, sample: &RequestSample) {
        let is_issued_in_window = self.is_in_measured_window(sample.issued);
        let is_due_in_window = self.is_in_measured_window(sample.due);
        self.expected_refusals += u64::from(sample.is_expected_refusal && is_issued_in_window);
        if sample.outcome.is_error() {
            if is_issued_in_window
                && let Some(client) = self.clients.get_mut(sample.client as usize)
            {
                client.errors += 1;
            }
            self.record_node_failure(sample.done, sample.first_node);
            if let Some(second) = self.second_tally_mut(sample.done) {
                let latency = sample.done.since(sample.issued);
                second.slowest = second.slowest.max(SlowestSample::new(sample, latency));
            }
        }
        self.add_time_in_system(sample.due, sample.done);

        // The response would have taken longer than this, so the time is a lower bound.
        let is_censored =
            matches!(sample.outcome, RequestOutcome::Timeout | RequestOutcome::Aborted)
                && !sample.is_expected_refusal;
        if is_censored && (is_issued_in_window || is_due_in_window) {
            let last_hop = sample.done.since(sample.sent);
            self.latency_histograms_mut(sample).record_without_response(
                sample,
                last_hop,
                is_issued_in_window,
                is_due_in_window,
            );
        }
    }

    /// A request was due, but got no connection before the load ended.
    pub fn record_never_issued(&mut self, sample: &RequestSample) {
        self.add_time_in_system(sample.due, sample.done);
        if self.is_in_measured_window(sample.due) && sample.due < self.measured_to {
            self.latency_histograms_mut(sample).record_never_issued(sample.done.since(sample.due));
        }
    }

    /// Counts the status of a measured request's last response; 0 stands for none.
    pub fn record_status(&mut self, status: u16) {
        match self.statuses.iter_mut().find(|(known, _)| *known == status) {
            Some((_, count)) => *count += 1,
            None if status > 0 => self.statuses.push((status, 1)),
            None => {}
        }
    }

    /// All counts of a window.
    pub fn counts_in_window(&self, window: RunPhase) -> RequestCounts {
        self.measurements.total_counts(window, &|_, _| true)
    }

    /// The requests of the warm-up and of the measured window.
    pub fn issued_count(&self) -> u64 {
        [RunPhase::Warmup, RunPhase::Measured]
            .map(|window| self.counts_in_window(window).issued)
            .iter()
            .sum()
    }

    /// The number of the measured window's responses with each HTTP status.
    pub fn status_counts(&self) -> BTreeMap<u16, u64> {
        self.statuses.iter().copied().collect()
    }
}
