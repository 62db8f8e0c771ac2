//! Adds each write of a trial to its journal.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::journal::WrittenRecord;
use super::pool_item::SharedPoolItem;
use crate::environment::{Clock, Transport};
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    pub(super) fn record_in_journal(
        &self,
        request: &OperationRequest<'_>,
        key: &str,
        exchange: &Exchange,
        new_items: &[SharedPoolItem],
    ) {
        let operation = request.operation;
        let Some(mut journal) =
            self.session.journal_mut().filter(|_| operation.kind == OperationKind::Write)
        else {
            return;
        };
        *journal.sent.entry(operation.name.clone()).or_default() += 1;
        let outcome = exchange.proven_outcome();
        let pool = operation.named_pool();
        if operation.is_delete() || self.protocol.is_cleanup_request(operation) {
            if matches!(outcome, RequestOutcome::Ok | RequestOutcome::NotFound) {
                journal.records.retain(|record| !record.has_id(pool, key));
            }
            return;
        }

        let is_update = request.item().is_some();
        let may_be_stored = outcome == RequestOutcome::Ok || may_have_taken_effect(outcome);
        if is_update || !may_be_stored {
            return;
        }

        let mut keys = Vec::from_iter(new_items.iter().map(|item| {
            let item = item.borrow();
            (item.key.clone(), self.label_for_item(&item))
        }));
        if keys.is_empty() && operation.sends_key() && operation.key_source().is_none() {
            keys.push((key.into(), self.session.mask(key)));
        }
        if keys.is_empty() {
            *journal.without_key.entry(operation.name.clone()).or_default() += 1;
        }
        for (key, label) in keys {
            if !journal.records.iter().any(|record| record.has_id(pool, &key)) {
                journal.records.push(WrittenRecord {
                    op: operation.name.clone(),
                    label,
                    pool,
                    key,
                });
            }
        }
    }
}
