//! Polls all nodes for their role during a run, to record which node was the leader when.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;

use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_quantities::units::Micros;

use super::ROLE_POLL_INTERVAL;
use crate::environment::{Clock, Transport, with_timeout};
use crate::future_list::next_or_never;
use crate::run_state::SharedRunState;

const ROLE_POLL_TIMEOUT: Micros = Micros(2_000_000);
/// Rounds are at least this many round trips apart, so that polling uses at most a fifth of a
/// connection.
const MIN_ROUND_TRIPS_PER_ROUND: u64 = 5;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// If the protocol has no leader, probes the nodes that clients have abandoned instead. Never
    /// returns.
    pub async fn poll_node_roles(&self) {
        if !self.protocol.supports_leader_discovery() {
            return self.probe_unreachable_nodes().await;
        }
        let poll_node = |node| async move { (node, self.poll_node_role(node).await) };
        // The shortest response time of each node, because a single slow response does not mean
        // that the round-trip time is high.
        let mut min_latency: BTreeMap<u16, Micros> = BTreeMap::new();
        let mut requests = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        loop {
            self.recording.leadership.borrow_mut().count_poll();
            // An unresponsive node does not delay the others.
            let node_count = self.routing.topology.borrow().nodes.len() as u16;
            for node in 0..node_count {
                if busy.insert(node) {
                    requests.push(poll_node(node));
                }
            }

            let max_rtt = min_latency.values().max().copied().unwrap_or_default();
            let mut next_round =
                pin!(self.clock.sleep_until(self.clock.now() + round_interval(max_rtt)));
            while let Either::Left(((node, latency), _)) =
                select(pin!(next_or_never(&mut requests)), next_round.as_mut()).await
            {
                busy.remove(&node);
                if let Some(latency) = latency {
                    let shortest = min_latency.entry(node).or_insert(latency);
                    *shortest = latency.min(*shortest);
                }
            }
        }
    }

    /// Returns the response time, if the node has sent its status.
    async fn poll_node_role(&self, node: u16) -> Option<Micros> {
        let sent = self.clock.now();
        let response =
            with_timeout(&self.clock, ROLE_POLL_TIMEOUT, self.fetch_node_status(node)).await;
        // The request may only have waited for a permit, because the node is busy.
        let responded_recently =
            self.recording.responsiveness.borrow().has_responded_recently(node, self.clock.now());
        if response.is_none() && !responded_recently {
            self.record_node_downtime(node, sent);
            self.record_missing_status(node);
        }
        response.flatten().map(|_| self.clock.now().since(sent))
    }
}

fn round_interval(max_rtt: Micros) -> Micros {
    let rtt = max_rtt.min(ROLE_POLL_INTERVAL);
    ROLE_POLL_INTERVAL.max(Micros(MIN_ROUND_TRIPS_PER_ROUND * rtt.0))
}
