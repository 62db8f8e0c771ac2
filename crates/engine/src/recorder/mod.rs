//! Aggregates samples during a run, so that memory does not grow with their number.
//!
//! Every request is counted when it is issued, and again when it ends. Both counts belong to the
//! window (warm-up or measured) in which it was issued, so `issued` equals the sum of the outcomes
//! in each window. Rates count the successful responses received in a window, even if their
//! requests were issued before it. Service times are from requests issued in the measured window;
//! waits and response times are from requests due in it.
//!
//! For a request without a response (a timeout, an abort, or no connection before the end), only a
//! lower bound of its time is known. These times are right-censored, and have their own histograms.
//!
//! Times from the network stack can arrive after the response. Until then, the request has a
//! pending entry. If they never arrive, the page's clock is used instead.

mod connections;
mod earlier_hops;
mod hops;
mod latencies;
mod nodes;
mod occupancy;
mod outcomes;
mod passes;
mod pending_timings;
mod seconds;
mod tallies;
#[cfg(test)]
mod tests;
mod time_in_system;

use std::collections::HashMap;

use fwit_quantities::sample::{HttpVersion, RequestSample, TimeSourceCounts};
use fwit_quantities::units::Micros;
use fwit_run_file::measurements::{Measurements, RequestCounts, RunPhase};
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::error_groups::ErrorAggregator;
use fwit_stats::gauge::{TimeWeightedGauge, WindowedGauge};
use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::moments::Moments;
use fwit_stats::slowest::SlowestPerOperationTracker;
use hdrhistogram::Histogram;

use self::earlier_hops::EarlierHop;
pub use self::earlier_hops::HopOverhead;
pub use self::passes::PassSample;
pub use self::tallies::{ClientTally, NodeConnectionTally, SecondTally, SlowestSample};
pub use self::time_in_system::TimeInSystem;
use crate::run_windows::RunWindows;

/// The aggregated data of a run: its measurements, and what only a running load needs.
#[derive(Debug)]
pub struct Recorder {
    start: Micros,
    measured_from: Micros,
    measured_to: Micros,
    measurements: Measurements,
    seconds: Vec<SecondTally>,
    /// Number of buckets in the histograms of all seconds.
    cells: usize,
    /// The first second with a latency that was not recorded because of `MAX_SERIES_BUCKETS`.
    full_from_s: Option<u32>,
    clients: Vec<ClientTally>,
    /// Up to the last flow that had a pass.
    flows: Vec<passes::FlowTally>,
    nodes: Vec<NodeConnectionTally>,
    pending_timings: HashMap<u64, SampleAwaitingTiming>,
    pending_hops: HashMap<u64, EarlierHop>,
    in_flight: TimeWeightedGauge,
    waiting: TimeWeightedGauge,
    /// Requests that are due and have not ended.
    in_system: TimeWeightedGauge,
    in_flight_window: WindowedGauge,
    waiting_window: WindowedGauge,
    active_window: WindowedGauge,
    system_window: WindowedGauge,
    /// Total time that recorded requests spent in the system within the measured window, µs.
    recorded_us: u64,
    stall: Histogram<u64>,
    server: Histogram<u64>,
    redirect: Histogram<u64>,
    /// Failed requests by class, operation, node and text.
    pub errors: ErrorAggregator,
    /// The measured window's responses by HTTP status. There are only a few different ones.
    statuses: Vec<(u16, u64)>,
    /// The measured requests of revoked clients that were refused. They count as aborted.
    pub expected_refusals: u64,
    /// Redirects. As `unsent`, the requests that this machine had no resources to send.
    pub traffic: TrafficCounts,
    /// The slowest requests of the measured window.
    pub slowest: SlowestPerOperationTracker,
}

#[derive(Debug)]
struct SampleAwaitingTiming {
    sample: RequestSample,
    hop_overhead: Option<HopOverhead>,
}

impl Recorder {
    /// An empty recorder for these operations and nodes, and this number of clients.
    pub fn new(
        operations: Vec<String>,
        nodes: Vec<String>,
        clients: usize,
        RunWindows { start, measured_from, measured_to }: RunWindows,
    ) -> Recorder {
        let ops = operations.len();
        let mut recorder = Recorder {
            start,
            measured_from,
            measured_to,
            measurements: Measurements::new(operations),
            seconds: Vec::new(),
            cells: 0,
            full_from_s: None,
            clients: vec![ClientTally { ops: vec![Moments::default(); ops], errors: 0 }; clients],
            flows: Vec::new(),
            nodes: Vec::new(),
            pending_timings: HashMap::new(),
            pending_hops: HashMap::new(),
            in_flight: TimeWeightedGauge::new(start),
            waiting: TimeWeightedGauge::new(start),
            in_system: TimeWeightedGauge::new(start),
            in_flight_window: WindowedGauge::new(measured_from, measured_to),
            waiting_window: WindowedGauge::new(measured_from, measured_to),
            active_window: WindowedGauge::new(measured_from, measured_to),
            system_window: WindowedGauge::new(measured_from, measured_to),
            recorded_us: 0,
            stall: new_latency_histogram(),
            server: new_latency_histogram(),
            redirect: new_latency_histogram(),
            errors: ErrorAggregator::default(),
            statuses: Vec::new(),
            expected_refusals: 0,
            traffic: TrafficCounts::default(),
            slowest: SlowestPerOperationTracker::default(),
        };
        nodes.into_iter().for_each(|name| recorder.add_node(name));
        recorder
    }

    /// Adds a node, for example one that was found through a redirect.
    pub fn add_node(&mut self, name: String) {
        let node = self.measurements.nodes.len();
        self.measurements.nodes.push(name);
        for op in 0..self.measurements.operations.len() {
            self.measurements.stats_mut(op, node);
        }
        self.nodes.push(NodeConnectionTally {
            http_version: HttpVersion::Unknown,
            sources: TimeSourceCounts::default(),
            timing_header: false,
            cached: 0,
            hops: 0,
            status_requests: 0,
            min_rtt: None,
            new_connections: 0,
            connect_time: Micros::ZERO,
            in_flight: WindowedGauge::new(self.measured_from, self.measured_to),
        });
    }

    /// The window for a request that was issued at this time.
    pub fn phase_at(&self, issued: Micros) -> RunPhase {
        if issued >= self.measured_from { RunPhase::Measured } else { RunPhase::Warmup }
    }

    /// Whether a request at this time belongs to the measured window. This includes requests issued
    /// after the end of the window, before its timer fires, so that every request belongs to a
    /// window.
    fn is_in_measured_window(&self, at: Micros) -> bool {
        self.phase_at(at) == RunPhase::Measured
    }

    fn counts_mut(&mut self, window: RunPhase, node: u16, op: u8) -> &mut RequestCounts {
        self.measurements.stats_mut(op.into(), node.into()).counts_mut(window)
    }

    /// Ends the measured window at `now`, because the run was stopped.
    pub fn end_measured_window(&mut self, now: Micros) {
        self.measured_to = self.measured_to.min(now).max(self.measured_from);
        for window in [
            &mut self.in_flight_window,
            &mut self.waiting_window,
            &mut self.active_window,
            &mut self.system_window,
        ] {
            window.end_window_at(self.measured_to);
        }
        self.nodes.iter_mut().for_each(|node| node.in_flight.end_window_at(self.measured_to));
    }

    pub fn window_bounds(&self) -> RunWindows {
        RunWindows {
            start: self.start,
            measured_from: self.measured_from,
            measured_to: self.measured_to,
        }
    }

    /// Counts and latencies by operation and node.
    pub fn measurements(&self) -> &Measurements {
        &self.measurements
    }

    /// The clients' sums.
    pub fn client_tallies(&self) -> &[ClientTally] {
        &self.clients
    }
}
