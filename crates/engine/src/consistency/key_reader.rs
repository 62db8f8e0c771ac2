//! Reads single keys outside the load, and finds out which operation can do that.

use fwit_plan::protocol::{KeyPool, OperationArgs};
use fwit_run_file::verification::UncheckedReason;

use super::history::observed_value_from_outcome;
use super::history_recording::HistoryRecorder;
use super::register::{ObservedValue, ReadVerdict};
use crate::environment::{Clock, Transport};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

/// How many responses are read to find out where the value is located in them.
const MAX_LOCATION_PROBES: usize = 8;

/// For a read that was redirected to another page.
const REDIRECT_ADVICE: &str = r#"If that means “not found”, add the rule {"status": "301-303", "class": "not_found"} to the read's answers"#;

#[derive(Debug)]
pub struct KeyReader<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    history: HistoryRecorder<'a, T>,
}

impl<'a, T: Transport, C: Clock> KeyReader<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        KeyReader { run, history: HistoryRecorder::new(run) }
    }

    /// Reads a key at a node.
    ///
    /// # Errors
    /// When there is no valid response.
    pub(crate) async fn read_key(
        &self,
        node: u16,
        pool: KeyPool,
        key: &str,
    ) -> Result<KeyReadResult, String> {
        let Some(op) = self.read_back_operation(pool) else {
            return Err(UncheckedReason::NoReadOperation.description().into());
        };
        self.read_key_with(op, node, pool, key).await
    }

    /// Reads a key with the operation `op`. `key` is the one that was written; if the server gave
    /// that record an ID of its own, the request has that ID instead.
    pub(crate) async fn read_key_with(
        &self,
        op: usize,
        node: u16,
        pool: KeyPool,
        key: &str,
    ) -> Result<KeyReadResult, String> {
        let item = self.run.workload.written_items.borrow().get(&(pool, key.into())).cloned();
        let sent_key = item.as_ref().map_or_else(|| key.into(), |item| item.borrow().key.clone());
        let args = OperationArgs { key: sent_key.unmasked(), ..OperationArgs::default() };
        let mut request =
            self.run.build_unmeasured(&self.run.protocol.operations()[op], &args, item);
        request.needs_text = self.history.needs_response_value(op);
        let exchange = self.run.send_unmeasured(&request, node, RetryPolicy::SameNode).await;
        if exchange.is_unproven {
            return Err(format!(
                "{}. {REDIRECT_ADVICE}",
                self.run.error_message(&request, &exchange)
            ));
        }
        let value = exchange
            .unmasked_success_text()
            .and_then(|text| self.history.extract_value(op, key, text));
        match observed_value_from_outcome(exchange.outcome, value.as_deref()) {
            Some(found) => Ok(KeyReadResult { node: exchange.node, found, text: value }),
            None => Err(self.run.error_message(&request, &exchange)),
        }
    }

    /// The operation that reads the keys of a pool. A read of written keys is preferred. A read of
    /// arbitrary keys may address other data, so it is used only after it has returned a value that
    /// this run wrote.
    pub fn read_back_operation(&self, pool: KeyPool) -> Option<usize> {
        let is_proven = |op: &usize| self.run.recording.history.borrow().proven_reads.contains(op);
        let known = self.run.protocol.read_back_operation_index(pool);
        known.or_else(|| self.run.protocol.any_key_reads(pool).find(is_proven))
    }

    pub(crate) fn replica_read_index(&self, pool: KeyPool) -> Option<usize> {
        self.run.protocol.local_read_index(pool).filter(|_| {
            self.run.protocol.supports_leader_discovery() && self.run.plan.cluster.nodes.len() > 1
        })
    }

    /// Reads some written keys one by one, to learn what the load has not shown: where responses have
    /// the value, and which reads return it.
    pub(crate) async fn probe_reads(&self, node: u16) {
        for pool in self.run.protocol.key_pools() {
            let candidates = match self.run.protocol.read_back_operation_index(pool) {
                Some(op) => vec![op],
                None => self.run.protocol.any_key_reads(pool).collect(),
            };
            for op in candidates {
                self.probe_read_operation(op, node, pool).await;
            }
        }
    }

    async fn probe_read_operation(&self, op: usize, node: u16, pool: KeyPool) {
        for key in self.keys_to_probe(pool) {
            if self.knows_how_to_read_back(pool) {
                return;
            }
            let Ok(KeyReadResult { found, .. }) = self.read_key_with(op, node, pool, &key).await
            else {
                return;
            };
            let mut history = self.run.recording.history.borrow_mut();
            if matches!(found, ObservedValue::Value(_))
                && history.classify_final_value(pool, &key, found) == ReadVerdict::Allowed
            {
                history.proven_reads.insert(op);
            }
        }
    }

    fn knows_how_to_read_back(&self, pool: KeyPool) -> bool {
        let Some(op) = self.run.protocol.read_back_operation_index(pool) else {
            return self.read_back_operation(pool).is_some();
        };
        pool != KeyPool::Values
            || !self.history.must_discover_value_location(op)
            || self.run.recording.history.borrow().value_locations.has_location(op)
    }

    /// Keys whose last value is known.
    fn keys_to_probe(&self, pool: KeyPool) -> Vec<String> {
        let history = self.run.recording.history.borrow();
        let known =
            history.value_locations.known_keys().filter(|_| pool == KeyPool::Values).cloned();
        let stored = std::iter::once_with(|| history.ever_stored_keys()).flatten();
        let stored = stored.filter_map(|(of, key)| (of == pool).then_some(key));
        known
            .chain(stored)
            .filter(|key| self.has_usable_owner((pool, key)))
            .take(MAX_LOCATION_PROBES)
            .collect()
    }

    /// The records of a revoked client can't be read.
    pub(crate) fn has_usable_owner(&self, (pool, key): (KeyPool, &str)) -> bool {
        let items = self.run.workload.written_items.borrow();
        self.run.owner_of(key, items.get(&(pool, key.into()))).is_usable()
    }
}

/// A valid response to the read of a key.
pub(crate) struct KeyReadResult {
    /// The node that responded.
    pub node: u16,
    pub found: ObservedValue,
    /// The value's text, if the response has it.
    pub text: Option<String>,
}
