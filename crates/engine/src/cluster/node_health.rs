//! Which nodes respond, and with what round-trip time. Reads are routed by that.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use fwit_quantities::units::Micros;

/// The round-trip time is the shortest of this many status requests, because a single one may have
/// waited for a connection or in a queue.
const RTT_SAMPLES: usize = 10;

#[derive(Debug, Default)]
pub struct NodeHealth(RefCell<BTreeMap<u16, Node>>);

#[derive(Debug, Default)]
struct Node {
    is_up: bool,
    /// The HTTP status of the last response to a status request that was of no use.
    refusal: Option<u16>,
    /// The newest comes first.
    round_trips: VecDeque<Micros>,
}

impl NodeHealth {
    pub(crate) fn record_status(&self, node: u16, round_trip: Micros) {
        let mut nodes = self.0.borrow_mut();
        let node = nodes.entry(node).or_default();
        node.is_up = true;
        node.round_trips.push_front(round_trip);
        node.round_trips.truncate(RTT_SAMPLES);
    }

    /// The node gets no reads until its next status.
    pub(crate) fn mark_down(&self, node: u16) {
        self.0.borrow_mut().entry(node).or_default().is_up = false;
    }

    pub(crate) fn record_refusal(&self, node: u16, status: u16) {
        self.0.borrow_mut().entry(node).or_default().refusal = Some(status);
    }

    pub(crate) fn is_up(&self, node: u16) -> bool {
        self.0.borrow().get(&node).is_some_and(|node| node.is_up)
    }

    /// A node that refuses status requests, or was never asked, is neither up nor down.
    pub(crate) fn is_down(&self, node: u16) -> bool {
        self.0.borrow().get(&node).is_some_and(|node| !node.is_up && node.refusal.is_none())
    }

    pub(crate) fn refusal_of(&self, node: u16) -> Option<u16> {
        self.0.borrow().get(&node)?.refusal
    }

    /// The nodes that respond, in their order, and their round-trip times.
    pub(crate) fn available_nodes(&self) -> Vec<(u16, Micros)> {
        let nodes = self.0.borrow();
        let up = nodes.iter().filter(|(_, node)| node.is_up);
        up.filter_map(|(index, node)| Some((*index, *node.round_trips.iter().min()?))).collect()
    }
}
