//! Records the latencies of a successful request.

use fwit_quantities::sample::{LatencyBreakdown, NetworkTiming, RequestSample, TimeSource};
use fwit_quantities::units::Micros;
use fwit_run_file::latency_histograms::LatencyHistograms;
use fwit_stats::histogram::record_latency;
use hdrhistogram::Histogram;

use super::{Recorder, SlowestSample};

/// The maximum time from a response's last byte until our code runs. If it takes longer, the page
/// was not running (a suspended tab, a long task), and the excess does not count as time in the
/// system.
const MAX_PAGE_PROCESSING: Micros = Micros(100_000);

impl Recorder {
    pub(super) fn record_latencies(
        &mut self,
        sample: &RequestSample,
        wire: Option<&NetworkTiming>,
    ) {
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
            second.slowest = second.slowest.max(SlowestSample::new(sample, cluster_latency));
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

    pub(super) fn latency_histograms_mut(
        &mut self,
        sample: &RequestSample,
    ) -> &mut LatencyHistograms {
        let cell = self.measurements.stats_mut(sample.op.into(), sample.first_node.into());
        cell.latencies_mut(sample.redirected)
    }

    /// How long requests were stalled in the browser, µs.
    pub fn browser_stall_histogram(&self) -> &Histogram<u64> {
        &self.stall
    }

    /// The processing times that the nodes reported, µs.
    pub fn server_time_histogram(&self) -> &Histogram<u64> {
        &self.server
    }

    /// How long requests spent on redirects, µs.
    pub fn redirect_time_histogram(&self) -> &Histogram<u64> {
        &self.redirect
    }
}

fn time_source(wire: Option<&NetworkTiming>) -> TimeSource {
    if wire.is_some() { TimeSource::Wire } else { TimeSource::PageClock }
}
