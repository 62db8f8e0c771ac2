//! How busy each node is with this load generator's requests, and whose turn it is.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// A failed request counts as in flight for this many usual latencies more. Otherwise a node that
/// fails quickly would look idle.
const FAILURE_PENALTY_FACTOR: u64 = 10;
/// It also applies until a request has succeeded.
const MAX_FAILURE_PENALTY: Micros = Micros(1_000_000);
/// The usual latency is a moving average over about this many successful requests.
const LATENCY_SAMPLES: u64 = 16;

/// All clients share it, like the threads of one application server.
#[derive(Debug)]
pub struct NodeLoads {
    /// One for each of the plan's nodes.
    nodes: RefCell<Vec<NodeLoad>>,
    usual_latency: Cell<Option<Micros>>,
    /// The reads and the writes that have taken their turn.
    turns: [Cell<usize>; 2],
    random: RefCell<RandomStream>,
}

#[derive(Clone, Debug, Default)]
struct NodeLoad {
    in_flight: usize,
    /// When each recent failure stops counting, in the order of the failures.
    penalty_ends: VecDeque<Micros>,
}

impl NodeLoad {
    fn count_at(&mut self, now: Micros) -> usize {
        while self.penalty_ends.pop_front_if(|end| *end <= now).is_some() {}
        self.in_flight + self.penalty_ends.len()
    }
}

impl NodeLoads {
    pub(crate) fn new(plan: &Plan) -> NodeLoads {
        NodeLoads {
            nodes: RefCell::new(vec![NodeLoad::default(); plan.cluster.nodes.len()]),
            usual_latency: Cell::default(),
            turns: Default::default(),
            random: RefCell::new(RandomStream::new(plan.seed, "least busy", 0)),
        }
    }

    pub(super) fn next_turn(&self, is_write: bool) -> usize {
        let turn = &self.turns[usize::from(is_write)];
        turn.replace(turn.get().wrapping_add(1))
    }

    /// The less busy of two different random `nodes`, which are among the plan's.
    pub(super) fn choose_less_busy(&self, nodes: &[u16], now: Micros) -> Option<u16> {
        let count = nodes.len() as u32;
        if count < 2 {
            return nodes.first().copied();
        }
        let mut random = self.random.borrow_mut();
        let first = random.uniform_below(count);
        let second = (first + 1 + random.uniform_below(count - 1)) % count;
        let mut loads = self.nodes.borrow_mut();
        let pair = [first, second].map(|index| nodes[index as usize]);
        pair.into_iter().min_by_key(|node| loads[usize::from(*node)].count_at(now))
    }

    /// Counts a request at a node until the result is dropped.
    pub(super) fn count_request(&self, node: u16) -> RequestInFlight<'_> {
        self.update(node, |load| load.in_flight += 1);
        RequestInFlight { loads: self, node }
    }

    pub(super) fn record_success(&self, latency: Micros) {
        let usual = self.usual_latency.get().unwrap_or(latency);
        let average = (usual.0 * (LATENCY_SAMPLES - 1) + latency.0) / LATENCY_SAMPLES;
        self.usual_latency.set(Some(Micros(average)));
    }

    pub(super) fn record_failure(&self, node: u16, now: Micros) {
        let usual = self.usual_latency.get().unwrap_or(MAX_FAILURE_PENALTY);
        let penalty = Micros(usual.0 * FAILURE_PENALTY_FACTOR).min(MAX_FAILURE_PENALTY);
        self.update(node, |load| {
            // This also bounds the list of a node that is never compared.
            load.count_at(now);
            load.penalty_ends.push_back(now + penalty);
        });
    }

    /// Ignores a node that a redirect has discovered.
    fn update(&self, node: u16, change: impl FnOnce(&mut NodeLoad)) {
        if let Some(load) = self.nodes.borrow_mut().get_mut(usize::from(node)) {
            change(load);
        }
    }
}

#[derive(Debug)]
pub(super) struct RequestInFlight<'a> {
    loads: &'a NodeLoads,
    node: u16,
}

impl Drop for RequestInFlight<'_> {
    fn drop(&mut self) {
        self.loads.update(self.node, |load| load.in_flight -= 1);
    }
}
