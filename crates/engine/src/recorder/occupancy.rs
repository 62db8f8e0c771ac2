//! How many requests and clients are in each state over time.

use fwit_quantities::units::Micros;
use fwit_stats::gauge::TimeWeightedGauge;

use super::Recorder;

impl Recorder {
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

    pub(super) fn increment_in_flight(&mut self, node: u16, now: Micros) {
        self.in_flight.increment(now);
        self.in_flight_window.increment(now);
        let measured = now >= self.measured_from;
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.in_flight.increment(now);
            node.hops += u64::from(measured);
        }
    }

    pub(super) fn decrement_in_flight(&mut self, node: u16, now: Micros) {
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
