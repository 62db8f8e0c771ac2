//! Which nodes respond, and with what round-trip time. Requests are routed by that.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;

/// The round-trip time is the shortest of this many status requests, because a single one may have
/// waited for a connection or in a queue.
const RTT_SAMPLES: usize = 10;

/// If no status can show that a node is back, it gets requests again this long after a failure.
const RETRY_PAUSE: Micros = Micros(1_000_000);

#[derive(Debug)]
pub struct NodeHealth {
    nodes: RefCell<BTreeMap<u16, Node>>,
    /// Whether each node is asked for its status throughout the run. Otherwise only the load tells.
    is_polled: bool,
    /// For each of the plan's nodes, the time before which it gets no requests.
    retry_at: RefCell<Vec<Micros>>,
}

#[derive(Debug, Default)]
struct Node {
    is_up: bool,
    /// The HTTP status of the last response to a status request that was of no use.
    refusal: Option<u16>,
    /// The newest comes first.
    round_trips: VecDeque<Micros>,
}

impl NodeHealth {
    pub(crate) fn new(plan: &Plan) -> NodeHealth {
        NodeHealth {
            nodes: RefCell::default(),
            is_polled: plan.cluster.protocol.supports_leader_discovery(),
            retry_at: RefCell::new(vec![Micros::ZERO; plan.cluster.nodes.len()]),
        }
    }

    pub(crate) fn is_polled(&self) -> bool {
        self.is_polled
    }

    /// Records that a request of the load got no response.
    pub(crate) fn record_failure(&self, node: u16, now: Micros) {
        if self.is_polled {
            self.mark_down(node);
        }
        if let Some(retry_at) = self.retry_at.borrow_mut().get_mut(usize::from(node)) {
            *retry_at = now + RETRY_PAUSE;
        }
    }

    /// For a target that needs no status.
    pub(crate) fn is_available(&self, node: u16, now: Micros) -> bool {
        if self.is_polled && (self.is_up(node) || self.is_down(node)) {
            return self.is_up(node);
        }
        self.retry_at.borrow().get(usize::from(node)).is_some_and(|retry_at| now >= *retry_at)
    }

    pub(crate) fn record_status(&self, node: u16, round_trip: Micros) {
        let mut nodes = self.nodes.borrow_mut();
        let node = nodes.entry(node).or_default();
        node.is_up = true;
        node.round_trips.push_front(round_trip);
        node.round_trips.truncate(RTT_SAMPLES);
    }

    /// The node gets no requests until its next status.
    pub(crate) fn mark_down(&self, node: u16) {
        self.nodes.borrow_mut().entry(node).or_default().is_up = false;
    }

    pub(crate) fn record_refusal(&self, node: u16, status: u16) {
        self.nodes.borrow_mut().entry(node).or_default().refusal = Some(status);
    }

    pub(crate) fn is_up(&self, node: u16) -> bool {
        self.nodes.borrow().get(&node).is_some_and(|node| node.is_up)
    }

    /// A node that refuses status requests, or was never asked, is neither up nor down.
    pub(crate) fn is_down(&self, node: u16) -> bool {
        self.nodes.borrow().get(&node).is_some_and(|node| !node.is_up && node.refusal.is_none())
    }

    pub(crate) fn refusal_of(&self, node: u16) -> Option<u16> {
        self.nodes.borrow().get(&node)?.refusal
    }

    /// The nodes that respond, in their order, and their round-trip times. Without polling, a node's
    /// time is 0 until it has responded often enough, so that every node is tried.
    pub(crate) fn available_nodes(&self, now: Micros) -> Vec<(u16, Micros)> {
        let nodes = self.nodes.borrow();
        let shortest = |node: &Node| node.round_trips.iter().min().copied();
        if self.is_polled {
            let up = nodes.iter().filter(|(_, node)| node.is_up);
            return up.filter_map(|(index, node)| Some((*index, shortest(node)?))).collect();
        }
        let rtt_of = |index| {
            let known = nodes.get(&index).filter(|node| node.round_trips.len() == RTT_SAMPLES);
            (index, known.and_then(shortest).unwrap_or_default())
        };
        let all = 0..self.retry_at.borrow().len() as u16;
        all.filter(|node| self.is_available(*node, now)).map(rtt_of).collect()
    }
}
