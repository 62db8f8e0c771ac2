//! Records how each request has ended, and the latencies of the successful ones.

use fwit_quantities::sample::{
    LatencyBreakdown, NetworkTiming, RequestOutcome, RequestSample, TimeSource,
};
use fwit_quantities::units::Micros;
use fwit_run_file::latency_histograms::LatencyHistograms;
use fwit_stats::histogram::record_latency;

use super::{Recorder, SampleAwaitingTiming, SlowestSample};

/// The maximum time from a response's last byte until our code runs. If it takes longer, the page
/// was not running (a suspended tab, a long task), and the excess does not count as time in the
/// system.
const MAX_PAGE_PROCESSING: Micros = Micros(100_000);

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
        if sample.outcome.is_error() {
            if is_issued_in_window
                && let Some(client) = self.clients.get_mut(sample.client as usize)
            {
                client.errors += 1;
            }
            self.record_node_failure(sample.done, sample.first_node);
            if let Some(second) = self.second_tally_mut(sample.done) {
                let latency = sample.done.since(sample.issued);
                second.slowest = second.slowest.max(slowest_sample(sample, latency));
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

    /// The times of a request arrived from the network stack. The transport delivers them only
    /// after [`Recorder::record_request_outcome`].
    pub fn record_network_timing(&mut self, ticket: u64, timing: Option<&NetworkTiming>) {
        if let (Some(hop), Some(timing)) = (self.pending_hops.remove(&ticket), timing) {
            hop.add_overhead(timing);
        }
        if let Some(SampleAwaitingTiming { mut sample, hop_overhead }) =
            self.pending_timings.remove(&ticket)
        {
            sample.redirect_overhead = hop_overhead.map_or(Micros::ZERO, |time| time.get());
            self.record_latencies(&sample, timing.filter(|timing| timing.is_detailed()));
        }
    }

    /// Stops waiting for the network stack's times of requests that ended before `before`, and uses
    /// the page's clock for them.
    pub fn expire_pending_timings(&mut self, before: Micros) {
        self.pending_hops.retain(|_, hop| hop.done >= before);
        let mut expired: Vec<u64> = self
            .pending_timings
            .iter()
            .filter(|(_, p)| p.sample.done < before)
            .map(|(t, _)| *t)
            .collect();
        expired.sort_unstable();
        for ticket in expired {
            if let Some(pending) = self.pending_timings.remove(&ticket) {
                self.record_latencies(&pending.sample, None);
            }
        }
    }

    /// Number of requests whose times from the network stack have not arrived yet.
    pub fn pending_timing_count(&self) -> usize {
        self.pending_timings.len()
    }

    fn record_latencies(&mut self, sample: &RequestSample, wire: Option<&NetworkTiming>) {
        let parts = sample.latency_breakdown(wire);
        let cluster_latency = parts.redirect_plus_service_time();
        let server_time = wire.and_then(|wire| wire.server);
        let source = time_source(wire);

        // The page was not running during this time.
        let suspended = parts.page_processing - MAX_PAGE_PROCESSING;
        self.add_time_in_system(sample.due, sample.due + (parts.total() - suspended));
        self.record_latency_in_second(
            sample.done,
            sample.op,
            |op| &mut op.cluster,
            cluster_latency.0,
        );
        self.record_node_success(sample.done, sample.first_node, cluster_latency);
        self.record_at_responding_node(sample, &parts, wire);
        if let Some(second) = self.second_tally_mut(sample.done) {
            second.parts.add_request(parts, server_time, source);
            second.slowest = second.slowest.max(slowest_sample(sample, cluster_latency));
        }
        self.slowest.record_latency_breakdown(sample, parts);

        if self.is_in_measured_window(sample.issued) {
            self.record_measured_latencies(sample, &parts, wire);
        }
        if self.is_in_measured_window(sample.due) {
            self.latency_histograms_mut(sample).record_wait_and_response_time(
                parts,
                server_time,
                source,
            );
        }
    }

    /// What a response shows about the connection to the node that sent it.
    fn record_at_responding_node(
        &mut self,
        sample: &RequestSample,
        parts: &LatencyBreakdown,
        wire: Option<&NetworkTiming>,
    ) {
        let is_measured = self.is_in_measured_window(sample.issued);
        let responder = sample.responding_node.unwrap_or(sample.first_node);
        let Some(node) = self.nodes.get_mut(usize::from(responder)) else { return };
        if !wire.is_some_and(|wire| wire.from_cache) {
            node.update_min_rtt(parts.first_byte.unwrap_or(parts.service));
        }
        node.sources.increment(time_source(wire));

        let Some(wire) = wire else { return };
        node.timing_header = true;
        node.http_version = wire.http_version;
        if wire.new_connection && is_measured {
            node.new_connections += 1;
            node.connect_time += wire.connect;
        }
        node.cached += u64::from(wire.from_cache && is_measured);
    }

    /// For a request that was issued in the measured window.
    fn record_measured_latencies(
        &mut self,
        sample: &RequestSample,
        parts: &LatencyBreakdown,
        wire: Option<&NetworkTiming>,
    ) {
        self.latency_histograms_mut(sample).record_service_and_cluster_time(*parts);
        self.measurements.time_sources.increment(time_source(wire));
        if let Some(client) = self.clients.get_mut(sample.client as usize)
            && let Some(moments) = client.ops.get_mut(usize::from(sample.op))
        {
            moments.add(parts.redirect_plus_service_time().0);
        }
        if let Some(wire) = wire {
            let stall = parts.browser_queue - sample.redirect_overhead - wire.connect;
            record_latency(&mut self.stall, stall.0);
        }
        if let Some(server_time) = wire.and_then(|wire| wire.server) {
            record_latency(&mut self.server, server_time.0);
        }
        if sample.redirected {
            record_latency(&mut self.redirect, parts.redirect.0);
        }
    }

    fn latency_histograms_mut(&mut self, sample: &RequestSample) -> &mut LatencyHistograms {
        let cell = self.measurements.stats_mut(sample.op.into(), sample.first_node.into());
        cell.latencies_mut(sample.redirected)
    }
}

fn time_source(wire: Option<&NetworkTiming>) -> TimeSource {
    if wire.is_some() { TimeSource::Wire } else { TimeSource::PageClock }
}

fn slowest_sample(sample: &RequestSample, latency: Micros) -> SlowestSample {
    SlowestSample { latency, op: sample.op, node: sample.first_node }
}
