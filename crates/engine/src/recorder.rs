//! Aggregates samples during a run, so that memory does not grow with their number.
//!
//! Every request is counted when it is issued, and again when it ends. Both counts belong to the
//! window (warm-up or measured) in which it was issued, so `issued` equals the sum of the outcomes
//! in each window. Rates count the successful responses received in a window, even if their
//! requests were issued before it. Service times are from requests issued in the measured window;
//! waits and response times are from requests due in it.
//!
//! For a request that did not succeed, only a lower bound of its time is known. These times are
//! right-censored, and have their own histograms.
//!
//! A polled step is one request, which is counted with its last try and lasts from its first. Its
//! other tries are only traffic.
//!
//! Times from the network stack can arrive after the response. Until then, the request has a
//! pending entry. If they never arrive, the page's clock is used instead.

mod homes;
mod passes;
pub(crate) mod sampler;
mod tallies;

use std::collections::{BTreeMap, HashMap};

use fwit_quantities::sample::{
    HttpVersion, LatencyBreakdown, NetworkTiming, RequestSample, TimeSource, TimeSourceCounts,
};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{MAX_SERIES_BUCKETS, NodeSecondStats, OperationSecondStats};
use fwit_run_file::latency_histograms::LatencyHistograms;
use fwit_run_file::measurements::{Measurements, RequestCounts, RunPhase};
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::error_groups::ErrorAggregator;
use fwit_stats::gauge::{TimeWeightedGauge, WindowedGauge};
use fwit_stats::histogram::{new_latency_histogram, record_latency};
use fwit_stats::moments::Moments;
use fwit_stats::slowest::SlowestPerOperationTracker;
use fwit_stats::sparse::SparseHistogram;
use hdrhistogram::Histogram;

use self::sampler::{RequestSampler, TimedSample};
use self::tallies::EarlierHop;
use crate::run_windows::RunWindows;

pub use self::homes::HomeTallies;
pub(crate) use self::passes::{PassSample, StepPlace};
pub use self::tallies::{
    ClientTally, HopOverhead, NodeConnectionTally, SecondTally, SlowestSample,
};

/// The maximum time from a response's last byte until our code runs. If it takes longer, the page
/// was not running (a suspended tab, a long task), and the excess does not count as time in the
/// system.
const MAX_PAGE_PROCESSING: Micros = Micros(100_000);

/// How many buckets of [`MAX_SERIES_BUCKETS`] one node's second counts as, by its size in a file.
const CELLS_PER_NODE_SECOND: usize = 4;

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
    /// The first second with a latency that was not recorded because of `MAX_SERIES_BUCKETS`.
    full_from_s: Option<u32>,
    clients: Vec<ClientTally>,
    pub homes: HomeTallies,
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
    /// The tries of the measured window that have ended, but count as neither a success nor an error.
    pub measured_polls: u64,
    /// Redirects and polls. As `unsent`, the requests that this machine had no resources to send.
    pub traffic: TrafficCounts,
    /// The slowest requests of the measured window.
    pub slowest: SlowestPerOperationTracker,
    pub(crate) sampler: RequestSampler,
}

#[derive(Debug)]
struct SampleAwaitingTiming {
    sample: RequestSample,
    hop_overhead: Option<HopOverhead>,
    step: Option<StepPlace>,
    /// If the run's sample has kept the request.
    kept: Option<TimedSample>,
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
            homes: HomeTallies::default(),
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
            measured_polls: 0,
            traffic: TrafficCounts::default(),
            slowest: SlowestPerOperationTracker::default(),
            sampler: RequestSampler::default(),
        };
        nodes.into_iter().for_each(|name| recorder.add_node(name));
        recorder
    }

    /// Adds a node, for example one that was found through a redirect.
    pub(crate) fn add_node(&mut self, name: String) {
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
    fn phase_at(&self, issued: Micros) -> RunPhase {
        if issued >= self.measured_from { RunPhase::Measured } else { RunPhase::Warmup }
    }

    /// Whether a request at this time belongs to the measured window. This includes requests issued
    /// after the end of the window, before its timer fires, so that every request belongs to a
    /// window.
    fn is_in_measured_window(&self, at: Micros) -> bool {
        self.phase_at(at) == RunPhase::Measured
    }

    /// A request or a pass that completes at such a time is no part of a rate.
    fn is_after_measured_window(&self, at: Micros) -> bool {
        at >= self.measured_to
    }

    fn counts_mut(&mut self, window: RunPhase, node: u16, op: u8) -> &mut RequestCounts {
        self.measurements.stats_mut(op.into(), node.into()).counts_mut(window)
    }

    /// Ends the measured window at `now`, because the run was stopped.
    pub(crate) fn end_measured_window(&mut self, now: Micros) {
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
        if sample.outcome.is_success() {
            let us = sample.response_time().0;
            self.record_latency_in_second(sample.done, sample.op, |op| &mut op.response, us);
        } else {
            self.count_unsuccessful(&sample);
        }
        match (wire, timing_ticket) {
            (Some(wire), _) => self.record_latencies(&sample, Some(&wire)),
            (None, Some(ticket)) => {
                self.pending_timings.insert(
                    ticket,
                    SampleAwaitingTiming { sample, hop_overhead: None, step: None, kept: None },
                );
            }
            (None, None) => self.record_latencies(&sample, None),
        }
    }

    /// A try of a polled step ended, and another will follow. It no longer counts as issued.
    pub(crate) fn record_poll(
        &mut self,
        sample: &RequestSample,
        last_hop_node: Option<u16>,
        wire: Option<&NetworkTiming>,
    ) {
        if let Some(last_hop_node) = last_hop_node {
            self.decrement_in_flight(last_hop_node, sample.done);
        }
        let counts = self.counts_mut(self.phase_at(sample.issued), sample.first_node, sample.op);
        counts.issued = counts.issued.saturating_sub(1);
        self.traffic.polls += 1;
        self.measured_polls += u64::from(self.is_in_measured_window(sample.issued));
        if let Some(op) = self.op_second_stats_mut(sample.done, sample.op) {
            op.polls += 1;
        }
        self.add_time_in_system(sample.due, sample.done);
        if wire.is_some() {
            self.record_at_responding_node(sample, &sample.latency_breakdown(wire), wire);
        }
    }

    /// A polled step was cut off between two tries. Its last try becomes its one request. That
    /// try stays among the `polls` of its second, as evidence that the server responded then.
    pub(crate) fn record_step_cut_off(&mut self, step: StepPlace, sample: &RequestSample) {
        self.counts_mut(self.phase_at(sample.issued), sample.first_node, sample.op).issued += 1;
        self.traffic.polls = self.traffic.polls.saturating_sub(1);
        if sample.outcome.is_error() && self.is_in_measured_window(sample.issued) {
            self.measured_polls = self.measured_polls.saturating_sub(1);
        }
        self.count_outcome(sample, None);
        self.count_unsuccessful(sample);
        self.record_lower_bounds(sample, None);
        self.record_step_latency(step, sample, None, None);
    }

    fn count_outcome(&mut self, sample: &RequestSample, last_hop_node: Option<u16>) {
        let window = self.phase_at(sample.issued);
        let outcome = sample.outcome.index();
        let counts = self.counts_mut(window, sample.first_node, sample.op);
        counts.outcomes[outcome] += 1;
        counts.redirected += u64::from(sample.redirected);
        let last_node = last_hop_node.or(sample.responding_node).unwrap_or(sample.first_node);
        self.counts_mut(window, last_node, sample.op).last_hop_outcomes[outcome] += 1;

        if sample.outcome.is_success() && !self.is_after_measured_window(sample.done) {
            let counts = self.counts_mut(self.phase_at(sample.done), sample.first_node, sample.op);
            counts.completed += 1;
            counts.bytes.merge(sample.bytes);
        }
        if let Some(op) = self.op_second_stats_mut(sample.done, sample.op) {
            op.count_outcome(sample.outcome);
        }
    }

    /// A request failed, or was aborted.
    fn count_unsuccessful(&mut self, sample: &RequestSample) {
        let is_measured = self.is_in_measured_window(sample.issued);
        self.expected_refusals += u64::from(sample.is_expected_refusal && is_measured);
        if sample.outcome.is_error() {
            if is_measured && let Some(client) = self.clients.get_mut(sample.client as usize) {
                client.errors += 1;
            }
            self.record_node_failure(sample.done, sample.first_node);
            if let Some(second) = self.second_tally_mut(sample.done) {
                let latency = sample.done.since(sample.issued) + sample.earlier_tries;
                second.slowest = second.slowest.max(SlowestSample::new(sample, latency));
            }
        }
        self.add_time_in_system(sample.due, sample.done);
    }

    /// What did not succeed took at least as long as it ran.
    fn record_lower_bounds(&mut self, sample: &RequestSample, wire: Option<&NetworkTiming>) {
        if sample.is_expected_refusal {
            return;
        }
        let parts = sample.latency_breakdown(wire);
        let cluster_latency = parts.redirect_plus_service_time();
        self.record_latency_in_second(
            sample.done,
            sample.op,
            |op| &mut op.censored,
            cluster_latency.0,
        );
        self.record_lower_bound_at_home(sample, cluster_latency);
        let is_issued_in_window = self.is_in_measured_window(sample.issued);
        let is_due_in_window = self.is_in_measured_window(sample.due);
        if is_issued_in_window || is_due_in_window {
            let histograms = self.latency_histograms_mut(sample);
            histograms.record_unsuccessful(parts, is_issued_in_window, is_due_in_window);
        }
    }

    /// A request was due, but got no connection before the load ended.
    pub(crate) fn record_never_issued(&mut self, sample: &RequestSample, step: Option<StepPlace>) {
        self.add_time_in_system(sample.due, sample.done);
        if let Some(step) = step.filter(|step| step.earlier_tries > Micros::ZERO) {
            self.record_step_cut_off(step, sample);
        } else if self.is_in_measured_window(sample.due) && sample.due < self.measured_to {
            self.latency_histograms_mut(sample).record_never_issued(sample.done.since(sample.due));
        }
    }

    /// Counts the status of a measured request's last response; 0 stands for none.
    pub(crate) fn record_status(&mut self, status: u16) {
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

    /// The requests of the warm-up and of the measured window, with every try of a polled step.
    pub fn issued_count(&self) -> u64 {
        [RunPhase::Warmup, RunPhase::Measured]
            .map(|window| self.counts_in_window(window).issued)
            .iter()
            .sum::<u64>()
            + self.traffic.polls
    }

    /// The number of the measured window's responses with each HTTP status.
    pub fn status_counts(&self) -> BTreeMap<u16, u64> {
        self.statuses.iter().copied().collect()
    }

    /// A status request, which asks for the leader, was sent to a node.
    pub(crate) fn record_status_request(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.status_requests += 1;
        }
    }

    /// A node responded to a status request after `latency`.
    pub(crate) fn record_status_response(&mut self, node: u16, latency: Micros) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.update_min_rtt(latency);
        }
    }

    /// Records the connection details from the response to a request that is not part of the load.
    pub(crate) fn record_connection_info(&mut self, node: u16, timing: &NetworkTiming) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.timing_header = true;
            node.http_version = timing.http_version;
        }
    }

    pub(crate) fn record_http_version(&mut self, node: usize, version: HttpVersion) {
        if let Some(node) = self.nodes.get_mut(node) {
            node.http_version = version;
        }
    }

    /// Copies the nodes' protocols and `timing_header` from another recorder.
    pub(crate) fn copy_connection_info(&mut self, other: &Recorder) {
        for (node, known) in self.nodes.iter_mut().zip(&other.nodes) {
            node.http_version = known.http_version;
            node.timing_header = known.timing_header;
        }
    }

    /// What is known of the nodes' connections.
    pub fn node_tallies(&self) -> &[NodeConnectionTally] {
        &self.nodes
    }

    /// The times of a request arrived from the network stack. The transport delivers them only
    /// after [`Recorder::record_request_outcome`].
    pub fn record_network_timing(&mut self, ticket: u64, timing: Option<&NetworkTiming>) {
        if let (Some(hop), Some(timing)) = (self.pending_hops.remove(&ticket), timing) {
            hop.add_overhead(timing);
        }
        if let Some(mut pending) = self.pending_timings.remove(&ticket) {
            pending.sample.redirect_overhead =
                pending.hop_overhead.take().map_or(Micros::ZERO, |time| time.get());
            self.record_awaited_latencies(&pending, timing.filter(|timing| timing.is_detailed()));
        }
    }

    fn record_awaited_latencies(
        &mut self,
        pending: &SampleAwaitingTiming,
        wire: Option<&NetworkTiming>,
    ) {
        self.record_latencies(&pending.sample, wire);
        if let Some(kept) = &pending.kept {
            kept.set((pending.sample, wire.copied()));
        }
        if let Some(step) = pending.step {
            self.record_step_latency(step, &pending.sample, wire, None);
        }
    }

    /// Passes the timing with this ticket to a request that the sample has kept.
    pub(crate) fn attach_kept_request(&mut self, ticket: u64, kept: &TimedSample) {
        if let Some(pending) = self.pending_timings.get_mut(&ticket) {
            pending.kept = Some(kept.clone());
        }
    }

    /// Stops waiting for the network stack's times of requests that ended before `before`, and uses
    /// the page's clock for them.
    pub(crate) fn expire_pending_timings(&mut self, before: Micros) {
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
                self.record_awaited_latencies(&pending, None);
            }
        }
    }

    /// Number of requests whose times from the network stack have not arrived yet.
    pub fn pending_timing_count(&self) -> usize {
        self.pending_timings.len()
    }

    fn record_latencies(&mut self, sample: &RequestSample, wire: Option<&NetworkTiming>) {
        if !sample.outcome.is_success() {
            return self.record_lower_bounds(sample, wire);
        }
        let parts = sample.latency_breakdown(wire);
        let cluster_latency = parts.redirect_plus_service_time();
        // That of the last try would leave the whole wait to the network.
        let server_time = wire
            .and_then(NetworkTiming::plausible_server_time)
            .filter(|_| sample.earlier_tries == Micros::ZERO);
        let source = time_source(wire);

        // The page was not running during this time.
        let suspended = parts.page_processing - MAX_PAGE_PROCESSING;
        self.add_time_in_system(
            sample.due,
            sample.due + (parts.total() - suspended - sample.earlier_tries),
        );
        self.record_latency_in_second(
            sample.done,
            sample.op,
            |op| &mut op.cluster,
            cluster_latency.0,
        );
        self.record_home_in_second(sample, Some(cluster_latency));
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
        if let Some(home) = self.homes.latency_mut(sample) {
            home.hist.record(parts.redirect_plus_service_time().0);
        }
        if let Some(wire) = wire {
            let stall = parts.browser_queue - sample.redirect_overhead - wire.connect;
            record_latency(&mut self.stall, stall.0);
        }
        if let Some(server_time) = wire.and_then(NetworkTiming::plausible_server_time) {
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

    // Measures the time that requests spend in the system in two independent ways. By Little's law,
    // both agree.

    pub fn time_in_system_in_second(&self, second: usize) -> TimeInSystem {
        let recorded_us = self.seconds.get(second).map_or(0, |tally| tally.recorded_us);
        TimeInSystem {
            recorded: recorded_us as f64 / 1e6,
            counted: self.in_system.mean_in_second(second),
        }
    }

    /// Checks Little's law, `λ W / L`, for the measured window up to `now`. The numerator is the
    /// time that recorded requests spent in the system. The denominator is the integral of the
    /// number of requests in the system, which is counted separately. The ratio is 1 if no time is
    /// missing. Requests in progress are not in the numerator yet, so the ratio is valid only after
    /// they have ended. `None` if no request was in the system.
    pub fn littles_law_ratio(&self, now: Micros) -> Option<f64> {
        let window = now.min(self.measured_to).since(self.measured_from).0 as f64;
        let area = self.system_window.mean_until(now.min(self.measured_to)) * window;
        (area > 0.0).then(|| self.recorded_us as f64 / area)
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

    /// Counts a successful request whose first hop was to this node.
    fn record_node_success(&mut self, at: Micros, node: u16, cluster_latency: Micros) {
        if let Some(second) = self.node_second_stats_mut(at, node) {
            second.successes += 1;
            second.cluster_us += cluster_latency.0;
        }
    }

    /// Counts a failed request whose first hop was to this node.
    fn record_node_failure(&mut self, at: Micros, node: u16) {
        if let Some(second) = self.node_second_stats_mut(at, node) {
            second.errors += 1;
        }
    }

    /// The node's counts of that second; `None` if the limit [`MAX_SERIES_BUCKETS`] is reached.
    fn node_second_stats_mut(&mut self, at: Micros, node: u16) -> Option<&mut NodeSecondStats> {
        let index = usize::from(node);
        let has_capacity = self.cells < MAX_SERIES_BUCKETS;
        let known = self.second_tally_mut(at)?.nodes.len();
        if known <= index {
            if !has_capacity {
                return None;
            }
            self.cells += CELLS_PER_NODE_SECOND * (index + 1 - known);
            self.second_tally_mut(at)?.nodes.resize(index + 1, NodeSecondStats::default());
        }
        self.second_tally_mut(at)?.nodes.get_mut(index)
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

    /// All seconds of the run, including the warm-up.
    pub fn second_tallies(&self) -> &[SecondTally] {
        &self.seconds
    }

    /// The first second with latencies that were not recorded because of the limit
    /// [`MAX_SERIES_BUCKETS`]; `None` if all were recorded.
    pub fn first_second_with_dropped_latencies(&self) -> Option<u32> {
        self.full_from_s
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
    pub(crate) fn record_preflight(&mut self, op: u8, node: u16, issued: Micros) {
        let window = self.phase_at(issued);
        self.counts_mut(window, node, op).preflights += 1;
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
    pub(crate) fn record_client_active(&mut self, now: Micros) {
        self.active_window.increment(now);
    }

    /// A client becomes inactive.
    pub(crate) fn record_client_inactive(&mut self, now: Micros) {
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

    /// Number of requests that are due and have not ended.
    pub fn requests_in_system(&self) -> u32 {
        self.in_system.value()
    }

    /// Updates the gauges to `now`, so that their seconds can be read.
    pub fn advance_gauges(&mut self, now: Micros) {
        self.in_flight.advance_to(now);
        self.waiting.advance_to(now);
        self.in_system.advance_to(now);
    }

    /// Mean number of active clients over the measured window up to `now`; 0 in the open model.
    pub fn mean_active_clients(&self, now: Micros) -> f64 {
        self.active_window.mean_until(now.min(self.measured_to))
    }

    pub fn in_flight_gauge(&self) -> &TimeWeightedGauge {
        &self.in_flight
    }

    /// The requests that wait for a connection.
    pub fn waiting_gauge(&self) -> &TimeWeightedGauge {
        &self.waiting
    }

    /// Mean number of requests in flight over the measured window up to `now`.
    pub fn mean_in_flight(&self, now: Micros) -> f64 {
        self.in_flight_window.mean_until(now.min(self.measured_to))
    }

    /// Mean number of waiting requests over the measured window up to `now`.
    pub fn mean_waiting(&self, now: Micros) -> f64 {
        self.waiting_window.mean_until(now.min(self.measured_to))
    }
}

fn time_source(wire: Option<&NetworkTiming>) -> TimeSource {
    if wire.is_some() { TimeSource::Wire } else { TimeSource::PageClock }
}

/// Both measurements for the same interval, in request-seconds.
#[derive(Clone, Copy, Debug)]
pub struct TimeInSystem {
    /// The sum of the times that the recorded requests spent in the system.
    pub recorded: f64,
    /// The integral of the number of requests in the system.
    pub counted: f64,
}

#[cfg(test)]
mod tests;
