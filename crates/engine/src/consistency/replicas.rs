//! Compares the nodes of a cluster with a leader after the load, through the protocol's node-local
//! read.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use fwit_plan::protocol::KeyPool;
use fwit_run_file::verification::{ReplicaComparison, ViolationKind};

use super::read_back::{KeyReadResult, ROUND_INTERVAL, SETTLE_TIME_WITHOUT_LEADER, values_differ};
use super::results::ConsistencyFinding;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// A node is left out for the rest of a round after this many failed reads in a row.
const MAX_CONSECUTIVE_FAILURES: u32 = 8;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    pub(super) fn replica_read_index(&self, pool: KeyPool) -> Option<usize> {
        self.protocol.local_read_index(pool).filter(|_| {
            self.protocol.supports_leader_discovery() && self.plan.cluster.nodes.len() > 1
        })
    }

    /// `result` stays valid if this is cancelled. The first round reads as many keys as fit into
    /// the time that is allowed for lag.
    pub(super) async fn compare_replicas(
        &self,
        keys: Vec<(KeyPool, &str)>,
        result: &mut Option<ReplicaComparison>,
    ) {
        // With each key, the node that has differed.
        let mut pending = Vec::from_iter(keys.into_iter().filter_map(|(pool, key)| {
            Some(((self.replica_read_index(pool)?, pool, key), None::<u16>))
        }));
        if pending.is_empty() {
            return;
        }
        let result = result.get_or_insert_default();
        let mut nodes = self.find_reachable_nodes().await;
        result.unreachable.extend(
            (0..self.plan.cluster.nodes.len() as u16)
                .filter(|node| !nodes.contains(node))
                .map(|node| self.node_name(node)),
        );
        // They have no copy of their own.
        nodes.retain(|node| self.routing.leader_cache.is_member(*node));
        let settled_at = self.clock.now() + SETTLE_TIME_WITHOUT_LEADER;
        while nodes.len() > 1 {
            let is_final = self.clock.now() >= settled_at;
            let failures = &RefCell::new(BTreeMap::from_iter(nodes.iter().map(|node| (*node, 0))));
            let due = std::mem::take(&mut pending)
                .into_iter()
                .filter(|(_, suspect)| suspect.is_some() || self.clock.now() < settled_at);
            let mut reads = stream::iter(due)
                .map(|(item, suspect)| async move {
                    (item, suspect, self.read_replicas(item, failures).await)
                })
                .buffer_unordered(self.unmeasured_concurrency().div_ceil(nodes.len()));
            while let Some((item, suspect, copies)) = reads.next().await {
                let is_missing = |node: &u16| copies.iter().all(|copy| copy.0 != *node);
                result.unreachable.extend(
                    nodes.iter().copied().filter(is_missing).map(|node| self.node_name(node)),
                );
                let differing = |copy: &KeyReadResult| {
                    Vec::from_iter(copies.iter().filter(|other| values_differ(copy.1, other.1)))
                };
                let outlier = copies
                    .iter()
                    .max_by_key(|copy| differing(copy).len())
                    .and_then(|copy| Some((copy, *differing(copy).first()?)));
                result.unconfirmed -= u64::from(suspect.is_some());
                if let Some((outlier, other)) = outlier.filter(|_| is_final) {
                    result.different += 1;
                    self.record_divergence(item, outlier, other);
                } else if let Some(node) = outlier
                    .map(|(copy, _)| copy.0)
                    .or(suspect.filter(|node| is_missing(node) || copies.len() < 2))
                {
                    result.unconfirmed += 1;
                    pending.push((item, Some(node)));
                } else {
                    result.equal += u64::from(copies.len() > 1);
                }
            }
            if is_final || pending.is_empty() {
                return;
            }
            self.clock.sleep_until(self.clock.now() + ROUND_INTERVAL).await;
        }
    }

    async fn read_replicas(
        &self,
        (op, pool, key): (usize, KeyPool, &str),
        failures: &RefCell<BTreeMap<u16, u32>>,
    ) -> Vec<KeyReadResult> {
        let nodes = Vec::from_iter(
            failures
                .borrow()
                .iter()
                .filter(|(_, count)| **count < MAX_CONSECUTIVE_FAILURES)
                .map(|(node, _)| *node),
        );
        let read = |node: u16| async move {
            // A redirected read shows another node's copy.
            let copy =
                self.read_key_with(op, node, pool, key).await.ok().filter(|copy| copy.0 == node);
            failures
                .borrow_mut()
                .entry(node)
                .and_modify(|count| *count = if copy.is_some() { 0 } else { *count + 1 });
            copy
        };
        join_all(nodes.into_iter().map(read)).await.into_iter().flatten().collect()
    }

    fn record_divergence(
        &self,
        (op, _, key): (usize, KeyPool, &str),
        outlier: &KeyReadResult,
        other: &KeyReadResult,
    ) {
        let [a, b] = [outlier, other].map(|(node, _, text)| {
            self.node_name(*node)
                + &text
                    .as_ref()
                    .and_then(|text| text.parse::<i32>().ok())
                    .map(|count| format!(" ({count})"))
                    .unwrap_or_default()
        });
        self.recording.history.borrow_mut().findings.add_finding(ConsistencyFinding {
            violation: ViolationKind::Differs,
            key: key.into(),
            op: op as u8,
            node: outlier.0,
            client: None,
            at_us: self.clock.now().since(self.recording.windows.get().start).0,
            stale_us: None,
            description: format!("{a} and {b} still have different values"),
            acknowledged: None,
            is_allowed: false,
        });
    }
}
