//! Reads one key at one node.

use fwit_plan::protocol::{KeyPool, OperationArgs};
use fwit_run_file::verification::UncheckedReason;

use super::KeyReadResult;
use crate::consistency::history::observed_value_from_outcome;
use crate::environment::{Clock, Transport};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

/// For a read that was redirected to another page.
const REDIRECT_ADVICE: &str = r#"If that means “not found”, add the rule {"status": "301-303", "class": "not_found"} to the read's answers"#;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The operation that reads the keys of a pool. A read of written keys is preferred. A read of
    /// arbitrary keys may address other data, so it is used only after it has returned a value that
    /// this run wrote.
    pub fn read_back_operation(&self, pool: KeyPool) -> Option<usize> {
        let is_proven = |op: &usize| self.recording.history.borrow().proven_reads.contains(op);
        let known = self.protocol.read_back_operation_index(pool);
        known.or_else(|| self.protocol.any_key_reads(pool).find(is_proven))
    }

    /// Reads a key at a node.
    ///
    /// # Errors
    /// When there is no valid response.
    pub(super) async fn read_key(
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
    pub(in crate::consistency) async fn read_key_with(
        &self,
        op: usize,
        node: u16,
        pool: KeyPool,
        key: &str,
    ) -> Result<KeyReadResult, String> {
        let item = self.workload.written_items.borrow().get(&(pool, key.into())).cloned();
        let sent_key = item.as_ref().map_or_else(|| key.into(), |item| item.borrow().key.clone());
        let args = OperationArgs { key: &sent_key, ..OperationArgs::default() };
        let mut request = self.build_unmeasured(&self.protocol.operations()[op], &args, item);
        request.needs_text = self.needs_response_value(op);
        let exchange = self.send_unmeasured(&request, node, RetryPolicy::SameNode).await;
        if exchange.is_unproven {
            return Err(format!("{}. {REDIRECT_ADVICE}", self.error_message(&request, &exchange)));
        }
        let value = exchange.success_text().and_then(|text| self.extract_value(op, key, text));
        match observed_value_from_outcome(exchange.outcome, value.as_deref()) {
            Some(found) => Ok(KeyReadResult { node: exchange.node, found, text: value }),
            None => Err(self.error_message(&request, &exchange)),
        }
    }
}
