//! Records what an operation has changed, for the verification, the pools and the cleanup.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_plan::protocol::{Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;

use super::request_values::{PoolItem, SharedPoolItem};
use crate::consistency::history::{MAX_TRACKED_KEYS, WriteInProgress};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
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
            None => self.history.borrow_mut().record_write_start(
                operation,
                &chosen.key,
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
        let items = match exchange.outcome == RequestOutcome::Ok && operation.named_pool().is_some()
        {
            true => self.store_captured_values(chosen, request, exchange),
            false => Vec::new(),
        };
        for item in &items {
            self.remember_for_read_back(operation, item);
            if operation.key_source().is_some() {
                self.history.borrow_mut().record_created_key(
                    operation,
                    (&item.borrow().key, &chosen.value),
                    write,
                    self.clock.now(),
                );
            }
        }
        if self.plan.cleanup {
            let mut created = self.session.created.borrow_mut();
            for item in &items {
                created.record_item(
                    chosen.op,
                    operation,
                    item,
                    exchange.node,
                    item.borrow().is_cell,
                );
            }
            created.record_write_end(chosen.op, operation, &chosen.key, write_outcome(exchange));
            if exchange.outcome == RequestOutcome::Ok {
                created.record_deleted(self.protocol.operations(), chosen.op, &chosen.key);
            }
        }
        items
    }

    /// A key and a value for an operation outside the load. No other request has that value.
    pub(crate) fn generate_unmeasured(&self, op: usize) -> GeneratedRequest {
        // A number above those of the clients.
        let client = self.unmeasured_rng.borrow_mut().next_u64() as u32 | 1 << 31;
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        RequestGenerator::new(&self.plan, client, &self.run_id).fill_key_and_value(
            self.protocol.operations(),
            &self.topic,
            self.clock.now(),
            &mut chosen,
        );
        chosen
    }

    /// Sends and records an operation outside the load. Also returns the new items.
    pub(crate) async fn send_unmeasured_operation(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        node: u16,
        policy: RetryPolicy,
    ) -> (Exchange, Vec<SharedPoolItem>) {
        let write = TimedOperation::new(true, chosen.op as u8, node, 0, self.clock.now());
        let started = self.record_operation_start(chosen, request, write);
        let mut exchange = self.send_unmeasured(request, node, policy).await;
        let items = self.record_operation_end(chosen, request, write, &mut exchange);
        if started.is_some() {
            let (mut history, outcome) = (self.history.borrow_mut(), write_outcome(&exchange));
            history.record_write_end(
                request.operation,
                &chosen.key,
                started,
                outcome,
                exchange.node,
                self.clock.now(),
            );
            if outcome == RequestOutcome::Ok {
                history.value_locations.record_write(&chosen.key, &chosen.value);
            }
        }
        (exchange, items)
    }

    /// A verified key as results show it.
    pub fn label_for_key(&self, key: &str) -> String {
        let items = self.written_items.borrow();
        let item = self.protocol.key_pools().find_map(|pool| items.get(&(pool, key.into())));
        item.map_or_else(|| key.into(), |item| self.label_for_item(&item.borrow()))
    }

    /// An item's key as results show it.
    pub(crate) fn label_for_item(&self, item: &PoolItem) -> String {
        if item.is_cell { "…".into() } else { self.session.mask(&item.key) }
    }

    /// Updates the item that the request addressed. Without one, returns new items.
    fn store_captured_values(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> Vec<SharedPoolItem> {
        let (Ok(captured), Some(values)) = (&exchange.captured, &request.values) else {
            return Vec::new();
        };
        let version = self.protocol.extract_version(chosen.op, exchange.success_text());
        if let Some(item) = request.item() {
            let item = &mut *item.borrow_mut();
            item.captured.retain(|(name, _)| captured.values.iter().all(|(new, _)| new != name));
            item.captured.extend_from_slice(&captured.values);
            item.version = version.unwrap_or_else(|| std::mem::take(&mut item.version));
            return Vec::new();
        }
        let keys = match request.operation.key_source() {
            Some(_) => &captured.keys,
            None => std::slice::from_ref(&chosen.key),
        };
        let mut rows = values.rows.borrow().clone();
        rows.retain(|(file, _)| request.operation.addresses_row_of(file));
        let new_item = |key: &String| PoolItem {
            key: key.clone(),
            is_cell: values.has_cell(key),
            version: version.clone().unwrap_or_else(|| "0".into()),
            captured: captured.values.clone(),
            rows: rows.clone(),
        };
        keys.iter().map(|key| Rc::new(RefCell::new(new_item(key)))).collect()
    }

    /// The verification needs the captured values of each key that was written.
    fn remember_for_read_back(&self, operation: &Operation, item: &SharedPoolItem) {
        let mut items = self.written_items.borrow_mut();
        let is_needed = self.plan.verify
            && operation.kind == OperationKind::Write
            && items.len() < 2 * MAX_TRACKED_KEYS;
        if let Some(pool) = operation.key.pool().filter(|_| is_needed) {
            items.insert((pool, item.borrow().key.clone()), item.clone());
        }
    }
}

/// An earlier attempt without a response may still overwrite a later value.
fn write_outcome(exchange: &Exchange) -> RequestOutcome {
    if exchange.has_pending_attempt { RequestOutcome::Timeout } else { exchange.outcome }
}
