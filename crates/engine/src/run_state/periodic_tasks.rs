//! The work that is due at each tick of a run.

use fwit_quantities::units::Micros;

use super::SharedRunState;
use crate::environment::{Clock, Transport};

/// If a network timing has not arrived this long after the response, the browser has dropped it.
const NETWORK_TIMING_TIMEOUT: Micros = Micros(2_000_000);

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Periodic tasks, a few times per second: records network timings, and adapts the connection
    /// limits to the HTTP version.
    pub fn run_periodic_tasks(&self) {
        self.update_active_clients();
        let now = self.clock.now();
        self.recording.history.borrow_mut().linearizability.resolve_due_leader_reads(
            now,
            self.recording.leadership.borrow().leader_and_start_time(),
        );
        self.record_resource_timings();
        let mut recorder = self.recording.recorder.borrow_mut();
        recorder.expire_pending_timings(now - NETWORK_TIMING_TIMEOUT);
        recorder.advance_gauges(now);
        drop(recorder);
        self.update_limits_of_multiplexed_addresses();
    }

    /// Records the network timings that have arrived.
    pub fn record_resource_timings(&self) {
        let mut recorder = self.recording.recorder.borrow_mut();
        for (ticket, timing) in self.transport.drain_resource_timings() {
            match (self.recording.take_status_node(ticket), &timing) {
                (Some(node), Some(timing)) if timing.is_detailed() => {
                    recorder.record_connection_info(node, timing);
                }
                _ => recorder.record_network_timing(ticket, timing.as_ref()),
            }
        }
    }
}
