//! Reads the counters before the load. The verification needs their values, and the cleanup needs
//! to know whether they existed.

use std::pin::pin;

use futures_util::stream::{self, StreamExt};
use fwit_plan::protocol::{KeyPool, KeySelection, OperationKind};

use super::{BACKOFF_FACTOR, MAX_ATTEMPTS, MAX_CONCURRENCY, parse_counter_value};
use crate::cluster::node_probe::NodeProbe;
use crate::consistency::key_reader::{KeyReadResult, KeyReader};
use crate::consistency::register::ObservedValue;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// With fewer, reading the counters at a distant leader delays a small load by many seconds.
const MIN_INITIAL_CONCURRENCY: usize = 16;

#[derive(Debug)]
pub(crate) struct InitialCounters<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    probe: NodeProbe<'a, T, C>,
    reader: KeyReader<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> InitialCounters<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        InitialCounters { run, probe: NodeProbe::new(run), reader: KeyReader::new(run) }
    }

    /// Reads the counters before the load, if they will be checked or cleaned up.
    pub async fn read_initial_counters(&self) {
        let mut mix = self.run.plan.operations_in_mix();
        let has_increments =
            mix.any(|op| op.kind == OperationKind::Write && op.key == KeySelection::Counter);
        let may_be_old =
            self.run.plan.operations_in_mix().any(|op| self.run.plan.may_find_old_counter(op));
        if !has_increments || !(self.run.plan.switches.verify || may_be_old) {
            return;
        }

        // Any node can show that a counter exists, but only the leader has its newest value.
        let node = self.find_node_with_newest_values().await;
        let is_verified = node.is_some() && self.run.plan.switches.verify;
        let is_cluster_silent = self.run.protocol.supports_leader_discovery()
            && !self.run.routing.status_responses.has_any_node_responded();
        if is_cluster_silent || !(is_verified || may_be_old) {
            return;
        }

        let mut keys = self.run.key_owners().counter_keys();
        if !is_verified {
            keys.retain(|key| self.run.session.created.borrow().counter_existed(key).is_none());
        }
        self.read_counters_with_retries(node.unwrap_or_default(), keys, is_verified).await;
    }

    /// The leader, or a node that passes requests on to it. Any reachable node if the protocol has
    /// no leader, or it can't be identified.
    async fn find_node_with_newest_values(&self) -> Option<u16> {
        let reports = &self.run.routing.node_reports;
        if self.run.protocol.supports_leader_discovery() && !reports.is_leader_unidentified() {
            return self.run.routing.leader_cache.cached_leader().or(reports.first_non_member());
        }
        self.probe.find_reachable_nodes().await.first().copied()
    }

    /// Gives up after a round without a response, or when none has come for the plan's timeout.
    async fn read_counters_with_retries(
        &self,
        node: u16,
        mut keys: Vec<String>,
        is_verified: bool,
    ) {
        let mut concurrency = (self.run.plan.load.total_clients() as usize)
            .clamp(MIN_INITIAL_CONCURRENCY, MAX_CONCURRENCY);
        let mut last_response = self.run.clock.now();
        for _ in 0..MAX_ATTEMPTS {
            let count = keys.len();
            let reads = stream::iter(std::mem::take(&mut keys))
                .map(|key| async move { (self.read_initial_counter(node, &key).await, key) });
            let mut reads = pin!(reads.buffer_unordered(concurrency));
            while let Some((read, key)) = reads.next().await {
                let Ok(value) = read else {
                    if self.run.clock.now().since(last_response) >= self.run.plan.load.timeout {
                        return;
                    }
                    keys.push(key);
                    continue;
                };
                last_response = self.run.clock.now();
                if is_verified && let Some(value) = value {
                    self.run.recording.history.borrow_mut().set_initial_counter_value(&key, value);
                }
            }
            if keys.len() == count {
                return;
            }
            concurrency = concurrency.div_ceil(BACKOFF_FACTOR);
        }
    }

    /// Records whether a counter exists, and returns its value if that is a number.
    pub async fn read_initial_counter(&self, node: u16, key: &str) -> Result<Option<i64>, String> {
        let KeyReadResult { found, text, .. } =
            self.reader.read_key(node, KeyPool::Values, key).await?;
        self.run
            .session
            .created
            .borrow_mut()
            .record_counter_read(key, found != ObservedValue::Absent);
        Ok(parse_counter_value(found, text.as_deref()))
    }
}
