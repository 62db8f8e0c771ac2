//! Compares the nodes of a cluster with a leader after the load, through the protocol's node-local
//! read.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream;
use fwit_plan::protocol::KeyPool;
use fwit_run_file::verification::{ReplicaComparison, ViolationKind};

use super::{ROUND_INTERVAL, SETTLE_TIME_WITHOUT_LEADER, values_differ};
use crate::cluster::node_probe::NodeProbe;
use crate::consistency::key_reader::{KeyReadResult, KeyReader};
use crate::consistency::results::ConsistencyFinding;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// A node is left out for the rest of a round after this many failed reads in a row.
const MAX_CONSECUTIVE_FAILURES: u32 = 8;

#[derive(Debug)]
pub(super) struct ReplicaCheck<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    reader: KeyReader<'a, T, C>,
    probe: NodeProbe<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> ReplicaCheck<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ReplicaCheck { run, reader: KeyReader::new(run), probe: NodeProbe::new(run) }
    }

    /// `result` stays valid if this is cancelled. The first round reads as many keys as fit into
    /// the time that is allowed for lag.
    pub async fn compare_replicas(
        &self,
        keys: Vec<(KeyPool, &str)>,
        result: &mut Option<ReplicaComparison>,
    ) {
        let mut pending = Vec::new();
        for (pool, key) in keys {
            if let Some(op) = self.reader.replica_read_index(pool) {
                pending.push(ComparedKey { op, pool, key, suspect: None });
            }
        }
        if pending.is_empty() {
            return;
        }
        let result = result.get_or_insert_default();
        let mut nodes = self.probe.find_reachable_nodes().await;
        result.unreachable.extend(
            (0..self.run.plan.cluster.nodes.len() as u16)
                .filter(|node| !nodes.contains(node))
                .map(|node| self.run.routing.node_name(node)),
        );
        // Nodes that are no members have no copy of their own.
        nodes.retain(|node| self.run.routing.node_reports.is_member(*node));
        let settled_at = self.run.clock.now() + SETTLE_TIME_WITHOUT_LEADER;
        while nodes.len() > 1 {
            let is_final = self.run.clock.now() >= settled_at;
            let failures = &RefCell::new(BTreeMap::from_iter(nodes.iter().map(|node| (*node, 0))));
            let due = std::mem::take(&mut pending)
                .into_iter()
                .filter(|item| item.suspect.is_some() || self.run.clock.now() < settled_at);
            let mut reads = stream::iter(due)
                .map(|item| async move { (item, self.read_replicas(item, failures).await) })
                .buffer_unordered(self.run.unmeasured_concurrency().div_ceil(nodes.len()));
            while let Some((item, copies)) = reads.next().await {
                let silent = nodes.iter().filter(|node| !has_copy_of(&copies, **node));
                result.unreachable.extend(silent.map(|node| self.run.routing.node_name(*node)));
                if let Some(suspect) = self.compare_copies(item, &copies, is_final, result) {
                    pending.push(ComparedKey { suspect: Some(suspect), ..item });
                }
            }
            if is_final || pending.is_empty() {
                return;
            }
            self.run.clock.sleep_until(self.run.clock.now() + ROUND_INTERVAL).await;
        }
    }

    /// Counts a key in `result`. If it has to be read again, returns the node that may be behind.
    fn compare_copies(
        &self,
        item: ComparedKey<'_>,
        copies: &[KeyReadResult],
        is_final: bool,
        result: &mut ReplicaComparison,
    ) -> Option<u16> {
        if item.suspect.is_some() {
            result.unconfirmed -= 1;
        }
        let is_comparison = copies.len() > 1;
        let suspect = match find_divergence(copies) {
            Some(divergence) if is_final => {
                result.different += 1;
                self.record_divergence(item, &divergence);
                return None;
            }
            Some(divergence) => Some(divergence.outlier.node),
            // Only a comparison that includes a suspect clears it.
            None => item.suspect.filter(|node| !(is_comparison && has_copy_of(copies, *node))),
        };
        if suspect.is_some() {
            result.unconfirmed += 1;
        } else if is_comparison {
            result.equal += 1;
        }
        suspect
    }

    /// `failures` has the number of each node's failed reads in a row.
    async fn read_replicas(
        &self,
        ComparedKey { op, pool, key, .. }: ComparedKey<'_>,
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
            let copy = self
                .reader
                .read_key_with(op, node, pool, key)
                .await
                .ok()
                .filter(|copy| copy.node == node);
            failures
                .borrow_mut()
                .entry(node)
                .and_modify(|count| *count = if copy.is_some() { 0 } else { *count + 1 });
            copy
        };
        join_all(nodes.into_iter().map(read)).await.into_iter().flatten().collect()
    }

    /// The node's name, and its value if that is a counter's: `node2 (17)`.
    fn label_for_copy(&self, copy: &KeyReadResult) -> String {
        let name = self.run.routing.node_name(copy.node);
        match copy.text.as_ref().and_then(|text| text.parse::<i32>().ok()) {
            Some(count) => format!("{name} ({count})"),
            None => name,
        }
    }

    fn record_divergence(&self, item: ComparedKey<'_>, divergence: &Divergence<'_>) {
        let outlier = self.label_for_copy(divergence.outlier);
        let other = self.label_for_copy(divergence.other);
        self.run.recording.history.borrow_mut().findings.add_finding(ConsistencyFinding {
            violation: ViolationKind::Differs,
            key: item.key.into(),
            op: item.op as u8,
            node: divergence.outlier.node,
            client: None,
            at_us: self.run.clock.now().since(self.run.recording.windows.get().start).0,
            stale_us: None,
            description: format!("{outlier} and {other} still have different values"),
            acknowledged: None,
            is_allowed: false,
        });
    }
}

fn has_copy_of(copies: &[KeyReadResult], node: u16) -> bool {
    copies.iter().any(|copy| copy.node == node)
}

fn find_divergence(copies: &[KeyReadResult]) -> Option<Divergence<'_>> {
    let outlier = copies.iter().max_by_key(|copy| {
        copies.iter().filter(|other| values_differ(copy.found, other.found)).count()
    })?;
    let other = copies.iter().find(|other| values_differ(outlier.found, other.found))?;
    Some(Divergence { outlier, other })
}

/// The copy that differs from the most others, and one of those others.
struct Divergence<'a> {
    outlier: &'a KeyReadResult,
    other: &'a KeyReadResult,
}

/// A key whose copies are compared.
#[derive(Clone, Copy)]
struct ComparedKey<'a> {
    /// Index of the node-local read.
    op: usize,
    pool: KeyPool,
    key: &'a str,
    /// The node whose copy differed in an earlier round.
    suspect: Option<u16>,
}
