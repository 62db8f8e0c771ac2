//! Records what an operation has changed, for the verification, the pools and the cleanup.

mod captured_items;

use fwit_plan::protocol::{Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::workload::RemainingReason;

use super::created_items::CompletedCreate;
use super::pool_item::SharedPoolItem;
use crate::consistency::history::{MAX_TRACKED_KEYS, WriteInProgress};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::GeneratedRequest;
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Call it before the request is sent, because its response may never arrive.
    pub(crate) fn record_operation_start(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
    ) -> Option<WriteInProgress> {
        let operation = request.operation;
        if let Some(item) = request.item() {
            self.remember_for_read_back(operation, item);
            if operation.is_delete() {
                self.session.items.borrow_mut().record_delete_start(&item.borrow().id);
            }
        }
        if self.plan.cleanup {
            self.session.created.borrow_mut().record_write_start(
                chosen.op,
                operation,
                &chosen.key,
                write.node,
            );
        }
        match operation.key_source() {
            None => self.recording.history.borrow_mut().record_write_start(
                operation,
                chosen.history_key(),
                &chosen.value,
                write,
            ),
            Some(_) => None,
        }
    }

    /// Returns the items that the response adds to a pool. If it lacks a value to capture, the
    /// request has failed.
    pub(crate) fn record_operation_end(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
        exchange: &mut Exchange,
    ) -> Vec<SharedPoolItem> {
        if let Err(problem) = &exchange.captured {
            exchange.reject_response(problem.clone());
        }
        let operation = request.operation;
        let items = match operation.named_pool() {
            Some(_) => self.record_items(chosen, request, write, exchange),
            None => Vec::new(),
        };
        if self.plan.cleanup {
            let mut created = self.session.created.borrow_mut();
            created.record_write_end(chosen.op, operation, &chosen.key, exchange.write_outcome());
            if exchange.proven_outcome() == RequestOutcome::Ok {
                created.record_deleted(self.protocol.operations(), chosen.op, &chosen.key);
            }
        }
        items
    }

    /// Records the result of an operation with a named pool, and returns the new items.
    fn record_items(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
        exchange: &Exchange,
    ) -> Vec<SharedPoolItem> {
        let operation = request.operation;
        let mut created = self.session.items.borrow_mut();
        // A list may be on another page, but the ID in the address of a login page is none.
        let outcome = if operation.fills_pool && operation.kind == OperationKind::Read {
            exchange.outcome
        } else {
            exchange.proven_outcome()
        };
        let items = match outcome {
            RequestOutcome::Ok => self.store_captured_values(chosen, request, exchange),
            _ => Vec::new(),
        };
        if let Some(item) = request.item().filter(|_| operation.is_delete()) {
            created.record_delete_end(&item.borrow().id, outcome);
        }
        if operation.fills_pool && operation.kind == OperationKind::Write {
            for item in items.iter().filter(|_| self.plan.deletes_items_of(operation)) {
                if !created.try_insert(chosen.op, exchange.node, item) {
                    self.session
                        .created
                        .borrow_mut()
                        .count_write(chosen.op, RemainingReason::KeyLimit);
                }
            }
            let create = CompletedCreate {
                operation: request.operation,
                repeats: request.repeats.as_ref(),
                filled_columns: request
                    .values
                    .as_ref()
                    .map(|values| values.filled_columns.get())
                    .unwrap_or_default(),
                status: exchange.status(),
                is_refusal: exchange.is_refusal(),
            };
            created.record_create(chosen.op, &create, &items);
        }
        // A repetition that returns the same record has written the same value again.
        for item in
            items.iter().filter(|item| request.repeats.is_none() || !item.borrow().is_duplicate)
        {
            self.remember_for_read_back(operation, item);
            if operation.key_source().is_some() {
                self.recording.history.borrow_mut().record_created_key(
                    operation,
                    (item.borrow().history_key(), &chosen.value),
                    write,
                    self.clock.now(),
                );
            }
        }
        items
    }

    /// The verification needs the captured values of each key that was written.
    fn remember_for_read_back(&self, operation: &Operation, item: &SharedPoolItem) {
        let mut items = self.workload.written_items.borrow_mut();
        let is_needed = self.plan.verify
            && operation.kind == OperationKind::Write
            && items.len() < 2 * MAX_TRACKED_KEYS;
        if let Some(pool) = operation.key.pool().filter(|_| is_needed) {
            items.insert((pool, item.borrow().history_key().into()), item.clone());
        }
    }
}
