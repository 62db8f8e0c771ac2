//! The recorder's counts by second, by client, and by node.

use std::cell::Cell;
use std::rc::Rc;

use fwit_quantities::sample::{HttpVersion, NetworkTiming, RequestSample, TimeSourceCounts};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{FlowSecondStats, NodeSecondStats, OperationSecondStats};
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use fwit_stats::gauge::WindowedGauge;
use fwit_stats::moments::Moments;

use super::Recorder;
use crate::environment::TimingAvailability;

/// One second of the run.
#[derive(Clone, Debug, Default)]
pub struct SecondTally {
    /// One entry per operation.
    pub ops: Vec<OperationSecondStats>,
    /// The durations of completed passes, up to the last flow that has one.
    pub flows: Vec<FlowSecondStats>,
    /// One entry per node (of the first hop), up to the last node with a request that ended in this
    /// second.
    pub nodes: Vec<NodeSecondStats>,
    /// Total time that recorded requests spent in the system within this second, µs.
    pub recorded_us: u64,
    /// Sums of the parts of response times.
    pub parts: LatencyBreakdownSums,
    pub slowest: SlowestSample,
}

/// The slowest request of a second. Ordered by latency first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SlowestSample {
    pub latency: Micros,
    pub op: u8,
    /// The node of the first hop.
    pub node: u16,
}

/// Sums of one client over the measured window.
#[derive(Clone, Debug, Default)]
pub struct ClientTally {
    /// Cluster latencies (redirects and service) of successful requests, one entry per operation.
    pub ops: Vec<Moments>,
    /// Failed requests.
    pub errors: u64,
}

/// Data about a node's connections.
#[derive(Clone, Debug)]
pub struct NodeConnectionTally {
    /// The most recent HTTP version.
    pub http_version: HttpVersion,
    /// Successful requests by the clock that timed them.
    pub sources: TimeSourceCounts,
    /// Whether the browser has ever reported the times of a response from this node.
    pub timing_header: bool,
    /// Responses in the measured window that came from the browser's cache.
    pub cached: u64,
    /// Hops to this node in the measured window, including redirected requests.
    pub hops: u64,
    /// Status requests sent to this node in the whole run.
    pub status_requests: u64,
    /// The shortest time from sending a request to the first byte of its response; `None` if there
    /// were no responses.
    pub min_rtt: Option<Micros>,
    /// New connections in the measured window.
    pub new_connections: u64,
    /// The time that they took to open, together.
    pub connect_time: Micros,
    /// Requests in flight over the measured window.
    pub in_flight: WindowedGauge,
}

impl NodeConnectionTally {
    /// Records the time from sending a request to its response.
    pub(super) fn update_min_rtt(&mut self, latency: Micros) {
        self.min_rtt = Some(self.min_rtt.map_or(latency, |min_rtt| min_rtt.min(latency)));
    }
}

impl SlowestSample {
    pub(super) fn new(sample: &RequestSample, latency: Micros) -> SlowestSample {
        SlowestSample { latency, op: sample.op, node: sample.first_node }
    }
}

/// The time that a request's earlier hops spent on this machine. A browser reports their timings
/// later, but before that of the last hop.
pub type HopOverhead = Rc<Cell<Micros>>;

/// Times the hops before a request's last one in the same way as the last one. Otherwise this
/// machine's delay would count only against clients that are redirected.
#[derive(Debug)]
pub(super) struct EarlierHop {
    sent: Micros,
    pub done: Micros,
    overhead: HopOverhead,
}

impl EarlierHop {
    pub fn add_overhead(&self, timing: &NetworkTiming) {
        let start = timing.request_start.clamp(self.sent, self.done);
        let network_time = timing.response_end.clamp(start, self.done).since(start);
        self.overhead.update(|sum| sum + (self.done.since(self.sent) - network_time));
    }
}

impl Recorder {
    /// Adds the overhead of a redirected hop, now or when its timing arrives.
    pub(crate) fn time_earlier_hop(
        &mut self,
        (sent, done): (Micros, Micros),
        timing: TimingAvailability,
        overhead: &HopOverhead,
    ) {
        let hop = EarlierHop { sent, done: done.max(sent), overhead: overhead.clone() };
        match timing {
            TimingAvailability::Known(timing) => hop.add_overhead(&timing),
            TimingAvailability::Pending(ticket) => drop(self.pending_hops.insert(ticket, hop)),
            TimingAvailability::Absent => {}
        }
    }

    /// Lets the request that waits for the timing with this ticket see overhead that is added later.
    pub(crate) fn attach_hop_overhead(&mut self, ticket: u64, overhead: HopOverhead) {
        if let Some(pending) = self.pending_timings.get_mut(&ticket) {
            pending.hop_overhead = Some(overhead);
        }
    }
}
