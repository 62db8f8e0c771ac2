//! Read access to the recorder's sums.

use fwit_quantities::units::Micros;
use fwit_run_file::measurements::{Measurements, RequestCounts, RunPhase};
use fwit_stats::gauge::TimeWeightedGauge;
use hdrhistogram::Histogram;

use super::{ClientTally, NodeConnectionTally, Recorder, SecondTally};
use crate::run_windows::RunWindows;

impl Recorder {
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

    /// All seconds of the run, including the warm-up.
    pub fn second_tallies(&self) -> &[SecondTally] {
        &self.seconds
    }

    /// The first second with latencies that were not recorded because of the limit
    /// [`super::MAX_SERIES_BUCKETS`]; `None` if all were recorded.
    pub fn first_second_with_dropped_latencies(&self) -> Option<u32> {
        self.full_from_s
    }

    /// The clients' sums.
    pub fn client_tallies(&self) -> &[ClientTally] {
        &self.clients
    }

    /// What is known of the nodes' connections.
    pub fn node_tallies(&self) -> &[NodeConnectionTally] {
        &self.nodes
    }

    /// The gauges of requests in flight and of waiting requests.
    pub fn in_flight_and_waiting_gauges(&self) -> (&TimeWeightedGauge, &TimeWeightedGauge) {
        (&self.in_flight, &self.waiting)
    }

    /// The mean numbers of requests in flight and of waiting requests, over the measured window up
    /// to `now`.
    pub fn mean_in_flight_and_waiting(&self, now: Micros) -> (f64, f64) {
        let now = now.min(self.measured_to);
        (self.in_flight_window.mean_until(now), self.waiting_window.mean_until(now))
    }

    /// Updates the gauges to `now`, so that their seconds can be read.
    pub fn advance_gauges(&mut self, now: Micros) {
        self.in_flight.advance_to(now);
        self.waiting.advance_to(now);
        self.in_system.advance_to(now);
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

    /// Mean number of active clients over the measured window up to `now`; 0 in the open model.
    pub fn mean_active_clients(&self, now: Micros) -> f64 {
        self.active_window.mean_until(now.min(self.measured_to))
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

    /// For one second of the run: the time that recorded requests spent in the system, and the
    /// integral of the number of requests in the system, both in request-seconds.
    pub fn littles_law_terms_for_second(&self, second: usize) -> (f64, f64) {
        let recorded = self.seconds.get(second).map_or(0, |s| s.recorded_us);
        (recorded as f64 / 1e6, self.in_system.mean_in_second(second))
    }
}
