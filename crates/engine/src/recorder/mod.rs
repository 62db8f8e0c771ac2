//! Aggregates samples during a run, so that memory does not grow with their number.
//!
//! Every request is counted when it is issued, and again when it ends. Both counts belong to the
//! window (warm-up or measured) in which it was issued, so `issued` equals the sum of the outcomes
//! in each window. Rates count the answers received in a window, even if their requests were issued
//! before it. Service times are from requests issued in the measured window; waits and response
//! times are from requests due in it.
//!
//! For a request without an answer (a timeout, an abort, or no connection before the end), only a
//! lower bound of its time is known. These times are right-censored, and have their own histograms.
//!
//! Times from the network stack can arrive after the answer. Until then, the request has a pending
//! entry. If they never arrive, the page's clock is used instead.

use std::collections::HashMap;

use hdrhistogram::Histogram;

pub use self::tallies::{ClientTally, NodeTally, SecondCell};
use fwit_quantities::sample::{HttpVersion, Outcome, Sample, TimeSource, TimeSources, WireTiming};
use fwit_quantities::units::Micros;
use fwit_run::measurements::{Counts, Measurements, Window};
use fwit_run::times::Times;
use fwit_run::wire::CELLS_MAX;
use fwit_run::wire::SecondOp;
use fwit_stats::errors::ErrorBook;
use fwit_stats::gauge::{Gauge, WindowArea};
use fwit_stats::histogram::{count, new_histogram};
use fwit_stats::moments::Moments;
use fwit_stats::slowest::Slowest;
use fwit_stats::sparse::Sparse;

/// The maximum time between an answer's last byte and our code. If it takes longer, the page was
/// not running (a suspended tab, a long task), and the excess does not count as time in the system.
const PAGE_MAX: Micros = Micros(100_000);

/// The aggregated data of a run: its measurements, and what only a running load needs.
#[derive(Debug)]
pub struct Recorder {
    start: Micros,
    measured_from: Micros,
    measured_to: Micros,
    measurements: Measurements,
    seconds: Vec<SecondCell>,
    /// Number of buckets in the histograms of all seconds.
    cells: usize,
    /// The first second with a latency that was not recorded because of [`CELLS_MAX`].
    full_from_s: Option<u32>,
    clients: Vec<ClientTally>,
    nodes: Vec<NodeTally>,
    pending: HashMap<u64, Pending>,
    in_flight: Gauge,
    waiting: Gauge,
    /// Requests that are due and have not ended.
    system: Gauge,
    in_flight_window: WindowArea,
    waiting_window: WindowArea,
    active_window: WindowArea,
    system_window: WindowArea,
    /// Total time that recorded requests spent in the system within the measured window, µs.
    recorded_us: u64,
    stall: Histogram<u64>,
    server: Histogram<u64>,
    redirect: Histogram<u64>,
    /// Failed requests by class, operation, node and text.
    pub errors: ErrorBook,
    /// The slowest requests of the measured window.
    pub slowest: Slowest,
}

#[derive(Clone, Copy, Debug)]
struct Pending {
    sample: Sample,
    since: Micros,
}

impl Recorder {
    /// An empty recorder for these operations and nodes, and this number of clients. The warm-up
    /// begins at `start`. The measured window is `measured_from..measured_to`.
    pub fn new(
        operations: Vec<String>,
        nodes: Vec<String>,
        clients: usize,
        start: Micros,
        measured: (Micros, Micros),
    ) -> Recorder {
        let ops = operations.len();
        let mut recorder = Recorder {
            start,
            measured_from: measured.0,
            measured_to: measured.1,
            measurements: Measurements::new(operations),
            seconds: Vec::new(),
            cells: 0,
            full_from_s: None,
            clients: vec![ClientTally { ops: vec![Moments::default(); ops], errors: 0 }; clients],
            nodes: Vec::new(),
            pending: HashMap::new(),
            in_flight: Gauge::new(start),
            waiting: Gauge::new(start),
            system: Gauge::new(start),
            in_flight_window: WindowArea::new(measured.0, measured.1),
            waiting_window: WindowArea::new(measured.0, measured.1),
            active_window: WindowArea::new(measured.0, measured.1),
            system_window: WindowArea::new(measured.0, measured.1),
            recorded_us: 0,
            stall: new_histogram(),
            server: new_histogram(),
            redirect: new_histogram(),
            errors: ErrorBook::default(),
            slowest: Slowest::default(),
        };
        nodes.into_iter().for_each(|name| recorder.add_node(name));
        recorder
    }

    /// Adds a node, for example one that was found through a redirect.
    pub fn add_node(&mut self, name: String) {
        let node = self.measurements.nodes.len();
        self.measurements.nodes.push(name);
        for op in 0..self.measurements.operations.len() {
            self.measurements.place(op, node);
        }
        self.nodes.push(NodeTally {
            http_version: HttpVersion::Unknown,
            sources: TimeSources::default(),
            timing_header: false,
            cached: 0,
            hops: 0,
            status_requests: 0,
            away: None,
            new_connections: 0,
            in_flight: WindowArea::new(self.measured_from, self.measured_to),
        });
    }

    /// The window for a request that was issued at this time.
    pub fn window(&self, issued: Micros) -> Window {
        if issued >= self.measured_from { Window::Measured } else { Window::Warmup }
    }

    /// A request starts to wait for a connection.
    pub fn wait_begins(&mut self, now: Micros) {
        self.waiting.up(now);
        self.waiting_window.up(now);
    }

    /// A request stops waiting for a connection.
    pub fn wait_ends(&mut self, now: Micros) {
        self.waiting.down(now);
        self.waiting_window.down(now);
    }

    /// A client of the closed model becomes active.
    pub fn joins(&mut self, now: Micros) {
        self.active_window.up(now);
    }

    /// A client becomes inactive.
    pub fn leaves(&mut self, now: Micros) {
        self.active_window.down(now);
    }

    /// A request enters the system. It was due at `due`, but is processed only from `now` on.
    pub fn enters_system(&mut self, due: Micros, now: Micros) {
        self.system.up_since(due, now);
        self.system_window.up_since(due, now);
    }

    /// A request ended, with any outcome.
    pub fn leaves_system(&mut self, now: Micros) {
        self.system.down(now);
        self.system_window.down(now);
    }

    /// Number of requests that are due and have not ended.
    pub fn in_system(&self) -> u32 {
        self.system.value()
    }

    /// A request was handed to the network stack.
    pub fn issued(&mut self, op: u8, node: u16, now: Micros) {
        let window = self.window(now);
        self.counts(window, node, op).issued += 1;
        self.flight_begins(node, now);
    }

    /// A hop of a request ended without an answer, and the request continues at another node.
    pub fn left(&mut self, node: u16, now: Micros) {
        self.flight_ends(node, now);
    }

    /// The next hop of a request was handed to the network stack.
    pub fn sent_on(&mut self, node: u16, now: Micros) {
        self.flight_begins(node, now);
    }

    /// The browser sent a preflight (CORS) before a hop of a request that was issued at `issued`.
    pub fn preflight(&mut self, op: u8, node: u16, issued: Micros) {
        let window = self.window(issued);
        self.counts(window, node, op).preflights += 1;
    }

    /// A node is asked which node is the leader.
    pub fn status_request(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.status_requests += 1;
        }
    }

    /// A node answered which node is the leader. `took` is the time until its answer.
    pub fn status_answered(&mut self, node: u16, took: Micros) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.responded(took);
        }
    }

    /// Records the connection of an answer to a request that is not part of the load.
    pub fn connection(&mut self, node: u16, timing: &WireTiming) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.timing_header = true;
            node.http_version = timing.http_version;
        }
    }

    /// Copies the nodes' protocols and `timing_header` from another recorder.
    pub fn keep_connections(&mut self, other: &Recorder) {
        for (node, known) in self.nodes.iter_mut().zip(&other.nodes) {
            (node.http_version, node.timing_header) = (known.http_version, known.timing_header);
        }
    }

    /// A request ended. `at` is the node of its last hop, if that hop is still in flight. `wire`
    /// has the times from the network stack, if they have arrived. Otherwise, `late` is the ticket
    /// with which they will arrive.
    pub fn ended(
        &mut self,
        sample: Sample,
        at: Option<u16>,
        wire: Option<WireTiming>,
        late: Option<u64>,
    ) {
        if let Some(at) = at {
            self.flight_ends(at, sample.done);
        }
        let window = self.window(sample.issued);
        let counts = self.counts(window, sample.asked, sample.op);
        counts.outcomes[sample.outcome.index()] += 1;
        counts.redirected += u64::from(sample.redirected);
        if sample.outcome.is_answer() && sample.done < self.measured_to {
            let counts = self.counts(self.window(sample.done), sample.asked, sample.op);
            counts.completed += 1;
            counts.bytes.merge(sample.bytes);
        }
        let response = sample.response().0;
        if let Some(op) = self.second_op(sample.done, sample.op) {
            op.ended(sample.outcome);
        }
        if sample.outcome.is_answer() {
            self.of_second(sample.done, sample.op, |op| &mut op.response, response);
        }
        if !sample.outcome.is_answer() {
            if window == Window::Measured
                && sample.outcome.is_error()
                && let Some(client) = self.clients.get_mut(sample.client as usize)
            {
                client.errors += 1;
            }
            if sample.outcome.is_error() {
                self.node_failed(sample.done, sample.asked);
                if let Some(cell) = self.second_mut(sample.done) {
                    let took = sample.done.since(sample.issued);
                    cell.slowest = cell.slowest.max((took, sample.op, sample.asked));
                }
            }
            self.was_in_system(sample.due, sample.done);
            // The answer would have taken longer than this, so the time is a lower bound.
            if matches!(sample.outcome, Outcome::Timeout | Outcome::Aborted) {
                let last_hop = sample.done.since(sample.sent);
                let (issued, due) = (self.is_measured(sample.issued), self.is_measured(sample.due));
                if issued || due {
                    self.times(&sample).add_unanswered(&sample, last_hop, issued, due);
                }
            }
            return;
        }
        match (wire, late) {
            (Some(wire), _) => self.service(&sample, Some(&wire)),
            (None, Some(ticket)) => {
                self.pending.insert(ticket, Pending { sample, since: sample.done });
            }
            (None, None) => self.service(&sample, None),
        }
    }

    /// A request was due, but got no connection before the load ended.
    pub fn never_issued(&mut self, sample: &Sample) {
        self.was_in_system(sample.due, sample.done);
        if self.is_measured(sample.due) && sample.due < self.measured_to {
            self.times(sample).add_never_issued(sample.done.since(sample.due));
        }
    }

    /// Whether a request at this time belongs to the measured window. This includes requests issued
    /// after the end of the window, before its timer fires, so that every request belongs to a
    /// window.
    fn is_measured(&self, at: Micros) -> bool {
        self.window(at) == Window::Measured
    }

    /// Adds the time that a request spent in the system.
    fn was_in_system(&mut self, from: Micros, until: Micros) {
        let inside =
            |from: Micros, until: Micros, a: Micros, b: Micros| until.min(b).since(from.max(a));
        self.recorded_us += inside(from, until, self.measured_from, self.measured_to).0;
        let mut at = from.max(self.start);
        while at < until {
            let second = (at.since(self.start).0 / 1_000_000 + 1) * 1_000_000;
            let stop = until.min(self.start + Micros(second));
            let Some(cell) = self.second_mut(at) else { return };
            cell.recorded_us += stop.since(at).0;
            at = stop;
        }
    }

    /// The times of a request arrived from the network stack. The transport delivers them only
    /// after [`Recorder::ended`].
    pub fn wire(&mut self, ticket: u64, timing: Option<&WireTiming>) {
        if let Some(pending) = self.pending.remove(&ticket) {
            self.service(&pending.sample, timing);
        }
    }

    /// Stops waiting for the network stack's times of requests that ended before `before`, and uses
    /// the page's clock for them.
    pub fn settle(&mut self, before: Micros) {
        let mut late: Vec<u64> =
            self.pending.iter().filter(|(_, p)| p.since < before).map(|(t, _)| *t).collect();
        late.sort_unstable();
        for ticket in late {
            if let Some(pending) = self.pending.remove(&ticket) {
                self.service(&pending.sample, None);
            }
        }
    }

    /// Number of requests whose times from the network stack have not arrived yet.
    pub fn pending(&self) -> usize {
        self.pending.len()
    }

    fn service(&mut self, sample: &Sample, wire: Option<&WireTiming>) {
        let measured = self.is_measured(sample.issued);
        let due = self.is_measured(sample.due);
        let parts = sample.parts(wire);
        // The page was not running during this time.
        let absent = parts.page - PAGE_MAX;
        self.was_in_system(sample.due, sample.due + (parts.sum() - absent));
        let source = if wire.is_some() { TimeSource::Wire } else { TimeSource::PageClock };
        self.of_second(sample.done, sample.op, |op| &mut op.cluster, parts.cluster().0);
        self.node_answered(sample.done, sample.asked, parts.cluster());
        // These times are of the node that answered.
        let answered = sample.answered.unwrap_or(sample.asked);
        if let Some(node) = self.nodes.get_mut(usize::from(answered)) {
            if !wire.is_some_and(|wire| wire.from_cache) {
                let took = parts.first_byte.unwrap_or(parts.service);
                node.responded(took);
            }
            node.sources.count(source);
            if let Some(wire) = wire {
                node.timing_header = true;
                node.http_version = wire.http_version;
                node.new_connections += u64::from(wire.new_connection && measured);
                node.cached += u64::from(wire.from_cache && measured);
            }
        }
        let server = wire.and_then(|wire| wire.server);
        let second = self.second_mut(sample.done);
        if let Some(cell) = second {
            cell.parts.add(parts, server, source);
            cell.slowest = cell.slowest.max((parts.cluster(), sample.op, sample.asked));
        }
        self.slowest.timed(sample, parts);
        if measured {
            self.times(sample).add_service(parts);
        }
        if due {
            self.times(sample).add_response(parts, server, source);
        }
        if !measured {
            return;
        }
        self.measurements.time_sources.count(source);
        if let Some(client) = self.clients.get_mut(sample.client as usize)
            && let Some(moments) = client.ops.get_mut(usize::from(sample.op))
        {
            moments.add(parts.cluster().0);
        }
        if let Some(wire) = wire {
            count(&mut self.stall, (parts.browser - wire.connect).0);
        }
        if let Some(server) = server {
            count(&mut self.server, server.0);
        }
        if sample.redirected {
            count(&mut self.redirect, parts.redirect.0);
        }
    }

    fn times(&mut self, sample: &Sample) -> &mut Times {
        let place = self.measurements.place(sample.op.into(), sample.asked.into());
        place.times(sample.redirected)
    }

    fn counts(&mut self, window: Window, node: u16, op: u8) -> &mut Counts {
        self.measurements.place(op.into(), node.into()).counts(window)
    }

    /// Counts a latency in its second, unless the limit [`CELLS_MAX`] is reached.
    fn of_second(
        &mut self,
        at: Micros,
        op: u8,
        histogram: impl Fn(&mut SecondOp) -> &mut Sparse,
        value: u64,
    ) {
        if self.cells >= CELLS_MAX {
            let second = (at.since(self.start).0 / 1_000_000) as u32;
            self.full_from_s.get_or_insert(second);
            return;
        }
        if let Some(op) = self.second_op(at, op) {
            let histogram = histogram(op);
            let before = histogram.cells().len();
            histogram.record(value);
            let more = histogram.cells().len() - before;
            self.cells += more;
        }
    }

    fn second_op(&mut self, at: Micros, op: u8) -> Option<&mut SecondOp> {
        self.second_mut(at)?.ops.get_mut(usize::from(op))
    }

    fn second_mut(&mut self, at: Micros) -> Option<&mut SecondCell> {
        let second = (at.since(self.start).0 / 1_000_000) as usize;
        if self.seconds.len() <= second {
            // 25 hours, which is longer than any plan. This limits the memory if the clock is
            // wrong.
            if second > 90_000 {
                return None;
            }
            let ops = vec![SecondOp::default(); self.measurements.operations.len()];
            let empty = SecondCell { ops, ..SecondCell::default() };
            self.seconds.resize(second + 1, empty);
        }
        self.seconds.get_mut(second)
    }

    fn flight_begins(&mut self, node: u16, now: Micros) {
        self.in_flight.up(now);
        self.in_flight_window.up(now);
        let measured = now >= self.measured_from;
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.in_flight.up(now);
            node.hops += u64::from(measured);
        }
    }

    fn flight_ends(&mut self, node: u16, now: Micros) {
        self.in_flight.down(now);
        self.in_flight_window.down(now);
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.in_flight.down(now);
        }
    }

    /// Ends the measured window at `now`, because the run was stopped.
    pub fn stop(&mut self, now: Micros) {
        self.measured_to = self.measured_to.min(now).max(self.measured_from);
        for window in [
            &mut self.in_flight_window,
            &mut self.waiting_window,
            &mut self.active_window,
            &mut self.system_window,
        ] {
            window.end(self.measured_to);
        }
        self.nodes.iter_mut().for_each(|node| node.in_flight.end(self.measured_to));
    }
}

mod nodes;
mod read;
mod tallies;
#[cfg(test)]
mod tests;
