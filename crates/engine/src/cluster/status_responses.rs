//! What the responses to status requests have shown about the distance to the cluster.

use std::cell::Cell;

use fwit_quantities::units::Micros;

#[derive(Debug, Default)]
pub struct StatusResponses {
    /// `None` until a node has responded.
    longest_round_trip: Cell<Option<Micros>>,
}

impl StatusResponses {
    pub(crate) fn record_round_trip(&self, time: Micros) {
        self.longest_round_trip.update(|longest| longest.max(Some(time)));
    }

    pub fn has_any_node_responded(&self) -> bool {
        self.longest_round_trip.get().is_some()
    }

    /// Roughly the highest round-trip time to a node. Zero before the first response.
    pub(crate) fn max_rtt(&self) -> Micros {
        self.longest_round_trip.get().unwrap_or_default()
    }
}
