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

mod accessors;
mod earlier_hops;
mod nodes;
mod outcomes;
mod passes;
mod tallies;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use fwit_quantities::sample::{HttpVersion, NetworkTiming, RequestSample, TimeSourceCounts};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{MAX_SERIES_BUCKETS, OperationSecondStats};
use fwit_run_file::measurements::{Measurements, RequestCounts, RunPhase};
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::error_groups::ErrorAggregator;
use fwit_stats::gauge::{TimeWeightedGauge, WindowedGauge};
use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::moments::Moments;
use fwit_stats::slowest::SlowestPerOperationTracker;
use fwit_stats::sparse::SparseHistogram;
use hdrhistogram::Histogram;

use self::earlier_hops::EarlierHop;
pub use self::earlier_hops::HopOverhead;
pub use self::passes::PassSample;
pub use self::tallies::{ClientTally, NodeConnectionTally, SecondTally, SlowestSample};

/// 25 hours, which is longer than any plan. This limits the memory if the clock is wrong.
const MAX_SECONDS: usize = 90_000;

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
    /// The first second with a latency that was not recorded because of [`MAX_SERIES_BUCKETS`].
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
    pub statuses: Vec<(u16, u64)>,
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
    /// An empty recorder for these operations and nodes, and this number of clients. The warm-up
    /// begins at `start`. The measured window is `measured_from..measured_to`.
    pub fn new(
        operations: Vec<String>,
        nodes: Vec<String>,
        clients: usize,
        start: Micros,
        (measured_from, measured_to): (Micros, Micros),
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

    /// A request starts to wait for a connection.
    pub fn record_connection_wait_start(&mut self, now: Micros) {
        self.waiting.increment(now);
        self.waiting_window.increment(now);
    }

    /// A request stops waiting for a connection.
    pub fn record_connection_wait_end(&mut self, now: Micros) {
        self.waiting.decrement(now);
        self.waiting_window.decrement(now);
    }

    /// A client of the closed model becomes active.
    pub fn record_client_active(&mut self, now: Micros) {
        self.active_window.increment(now);
    }

    /// A client becomes inactive.
    pub fn record_client_inactive(&mut self, now: Micros) {
        self.active_window.decrement(now);
    }

    /// A request enters the system. It was due at `due`, but is processed only from `now` on.
    pub fn record_request_arrival(&mut self, due: Micros, now: Micros) {
        self.in_system.increment_backdated(due, now);
        self.system_window.increment_backdated(due, now);
    }

    /// A request ended, with any outcome.
    pub fn record_request_departure(&mut self, now: Micros) {
        self.in_system.decrement(now);
        self.system_window.decrement(now);
    }

    /// Number of requests that are due and have not ended.
    pub fn requests_in_system(&self) -> u32 {
        self.in_system.value()
    }

    /// A request was handed to the network stack.
    pub fn record_request_issued(&mut self, op: u8, node: u16, now: Micros) {
        let window = self.phase_at(now);
        self.counts_mut(window, node, op).issued += 1;
        self.increment_in_flight(node, now);
    }

    /// A hop of a request was redirected or rejected, and the request continues at another node.
    pub fn record_hop_end(&mut self, node: u16, now: Micros) {
        self.decrement_in_flight(node, now);
    }

    /// The next hop of a request was handed to the network stack.
    pub fn record_next_hop(&mut self, node: u16, now: Micros) {
        self.traffic.redirects += 1;
        self.increment_in_flight(node, now);
    }

    /// The browser sent a preflight (CORS) before a hop of a request that was issued at `issued`.
    pub fn record_preflight(&mut self, op: u8, node: u16, issued: Micros) {
        let window = self.phase_at(issued);
        self.counts_mut(window, node, op).preflights += 1;
    }

    /// Counts the status of a measured request's last response; 0 stands for none.
    pub fn record_status(&mut self, status: u16) {
        match self.statuses.iter_mut().find(|(known, _)| *known == status) {
            Some((_, count)) => *count += 1,
            None if status > 0 => self.statuses.push((status, 1)),
            None => {}
        }
    }

    /// A status request, which asks for the leader, was sent to a node.
    pub fn record_status_request(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.status_requests += 1;
        }
    }

    /// A node responded to a status request after `latency`.
    pub fn record_status_response(&mut self, node: u16, latency: Micros) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.update_min_rtt(latency);
        }
    }

    /// Records the connection details from the response to a request that is not part of the load.
    pub fn record_connection_info(&mut self, node: u16, timing: &NetworkTiming) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.timing_header = true;
            node.http_version = timing.http_version;
        }
    }

    pub fn record_http_version(&mut self, node: usize, version: HttpVersion) {
        if let Some(node) = self.nodes.get_mut(node) {
            node.http_version = version;
        }
    }

    /// Copies the nodes' protocols and `timing_header` from another recorder.
    pub fn copy_connection_info(&mut self, other: &Recorder) {
        for (node, known) in self.nodes.iter_mut().zip(&other.nodes) {
            node.http_version = known.http_version;
            node.timing_header = known.timing_header;
        }
    }

    /// Whether a request at this time belongs to the measured window. This includes requests issued
    /// after the end of the window, before its timer fires, so that every request belongs to a
    /// window.
    fn is_in_measured_window(&self, at: Micros) -> bool {
        self.phase_at(at) == RunPhase::Measured
    }

    /// Adds the time that a request spent in the system.
    fn add_time_in_system(&mut self, from: Micros, until: Micros) {
        self.recorded_us += until.min(self.measured_to).since(from.max(self.measured_from)).0;
        let mut at = from.max(self.start);
        while at < until {
            let second = (at.since(self.start).0 / 1_000_000 + 1) * 1_000_000;
            let stop = until.min(self.start + Micros(second));
            let Some(cell) = self.second_tally_mut(at) else { return };
            cell.recorded_us += stop.since(at).0;
            at = stop;
        }
    }

    fn counts_mut(&mut self, window: RunPhase, node: u16, op: u8) -> &mut RequestCounts {
        self.measurements.stats_mut(op.into(), node.into()).counts_mut(window)
    }

    /// Counts a latency in its second, unless the limit [`MAX_SERIES_BUCKETS`] is reached.
    fn record_latency_in_second(
        &mut self,
        at: Micros,
        op: u8,
        histogram: impl Fn(&mut OperationSecondStats) -> &mut SparseHistogram,
        value: u64,
    ) {
        if self.cells >= MAX_SERIES_BUCKETS {
            let second = (at.since(self.start).0 / 1_000_000) as u32;
            self.full_from_s.get_or_insert(second);
            return;
        }
        if let Some(op) = self.op_second_stats_mut(at, op) {
            let histogram = histogram(op);
            let before = histogram.bucket_counts().len();
            histogram.record(value);
            let added = histogram.bucket_counts().len() - before;
            self.cells += added;
        }
    }

    fn op_second_stats_mut(&mut self, at: Micros, op: u8) -> Option<&mut OperationSecondStats> {
        self.second_tally_mut(at)?.ops.get_mut(usize::from(op))
    }

    fn second_tally_mut(&mut self, at: Micros) -> Option<&mut SecondTally> {
        let second = (at.since(self.start).0 / 1_000_000) as usize;
        if self.seconds.len() <= second {
            self.add_seconds_up_to(second);
        }
        self.seconds.get_mut(second)
    }

    #[cold]
    fn add_seconds_up_to(&mut self, second: usize) {
        if second > MAX_SECONDS {
            return;
        }
        let ops = vec![OperationSecondStats::default(); self.measurements.operations.len()];
        let empty = SecondTally { ops, ..SecondTally::default() };
        self.seconds.resize(second + 1, empty);
    }

    fn increment_in_flight(&mut self, node: u16, now: Micros) {
        self.in_flight.increment(now);
        self.in_flight_window.increment(now);
        let measured = now >= self.measured_from;
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.in_flight.increment(now);
            node.hops += u64::from(measured);
        }
    }

    fn decrement_in_flight(&mut self, node: u16, now: Micros) {
        self.in_flight.decrement(now);
        self.in_flight_window.decrement(now);
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.in_flight.decrement(now);
        }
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
}
