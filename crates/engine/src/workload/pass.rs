//! What one pass through a flow owns: its values, its rows of data files, and its items.
//!
//! Invariant: a step addresses an item only while the pass still has the values that identify it.

use fwit_plan::protocol::{FlowStep, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::client_keys::ReservedOperation;
use super::created_items::Permission;
use super::pass_state::{Pass, PassItem};
use super::pool_item::SharedPoolItem;
use super::request_values::RequestValues;
use crate::environment::{Clock, Transport};
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::run_state::SharedRunState;

const EVIDENCE_POLL_INTERVAL: Micros = Micros(2_000);

impl Pass {
    /// Generates the values that a step fixes. `values` are used for nothing else.
    pub fn fix_values<T, C>(
        &self,
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
        values: &RequestValues<'_>,
    ) {
        let fixed = step.generate_values(values);
        self.unsent_unique_values.borrow_mut().extend(values.unique_values.take());
        self.add_values(shared.protocol.operations(), &fixed);
    }

    fn add_values(&self, operations: &[Operation], new: &[(String, String)]) {
        let is_replaced = |name: &String| new.iter().any(|(other, _)| other == name);
        let mut items = self.items.borrow_mut();
        items.retain(|held| !operations[held.op].create.id_captures.iter().any(is_replaced));
        let update = |values: &mut Vec<(String, String)>| {
            values.retain(|(name, _)| !is_replaced(name));
            values.extend_from_slice(new);
        };
        update(&mut self.values.borrow_mut());
        // The cleanup may have to delete the items without the pass.
        for held in items.iter() {
            let item = &mut *held.item.borrow_mut();
            update(&mut item.captured);
            item.rows.clone_from(&self.rows.borrow());
        }
    }

    /// The step's operation with its item. `None` if the item may be an existing record.
    pub async fn reserve<T: Transport, C: Clock>(
        &self,
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
    ) -> Option<ReservedOperation> {
        let Some(creator) = step.records.item_of else {
            return Some(ReservedOperation::new(step.op, None));
        };
        let operations = shared.protocol.operations();
        let item = self
            .items
            .borrow()
            .iter()
            .find(|held| held.op == creator && !held.is_additional)
            .map(|held| held.item.clone());
        let permission = || {
            let created = shared.session.items.borrow();
            Some(created.permission_in_load(&operations[step.op], &item.as_ref()?.borrow()))
        };
        // Another pass may be about to get the evidence.
        while permission() == Some(Permission::Undecided)
            && shared.session.items.borrow().is_repeating(creator)
        {
            shared.clock.sleep_until(shared.clock.now() + EVIDENCE_POLL_INTERVAL).await;
        }
        let needs_no_evidence =
            operations[creator].create.always_creates || !operations[step.op].is_delete();
        match permission() {
            Some(Permission::Allowed) => Some(ReservedOperation::new(step.op, item)),
            Some(Permission::Undecided) if needs_no_evidence => {
                Some(ReservedOperation::new(step.op, item))
            }
            _ => {
                shared.session.items.borrow_mut().count_withheld(step.op, creator);
                None
            }
        }
    }

    /// Keeps what a step has used and captured. `new_items` are those of its response.
    pub fn complete_step<T, C>(
        &self,
        shared: &SharedRunState<T, C>,
        op: usize,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
        new_items: &[SharedPoolItem],
    ) {
        let (operation, Some(values)) = (request.operation, &request.values) else { return };
        for (file, row) in values.rows.borrow().iter() {
            let mut rows = self.rows.borrow_mut();
            if rows.iter().all(|(known, _)| known != file) {
                rows.push((file.clone(), *row));
            }
        }
        if operation.kind == OperationKind::Write {
            self.unsent_unique_values
                .borrow_mut()
                .retain(|value| !values.unique_values.borrow().contains(value));
        }
        let (RequestOutcome::Ok, Ok(captured)) = (exchange.outcome, &exchange.captured) else {
            return;
        };
        self.add_values(shared.protocol.operations(), &captured.values);
        if !operation.fills_pool {
            return;
        }
        let mut items = self.items.borrow_mut();
        items.retain(|held| held.op != op);
        let index = values.random_number().checked_rem(new_items.len() as u64);
        match (index, operation.key_source()) {
            (Some(index), _) => items.push(PassItem {
                op,
                item: new_items[index as usize].clone(),
                is_additional: false,
            }),
            (None, Some(place)) if operation.kind == OperationKind::Read => {
                exchange.reject_response(format!(
                    "the list at {place} is empty, and later steps need an ID from it"
                ));
            }
            (None, _) => {}
        }
    }

    pub fn add_additional_items(&self, op: usize, items: Vec<SharedPoolItem>) {
        self.items.borrow_mut().extend(items.into_iter().map(|item| PassItem {
            op,
            item,
            is_additional: true,
        }));
    }

    /// Call it after a step has succeeded. If that has deleted an item, the additional ones of the
    /// same create are deleted too, unmeasured.
    pub async fn delete_additional_items<T: Transport, C: Clock>(
        &self,
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
        node: u16,
    ) {
        let Some(creator) =
            step.records.item_of.filter(|_| shared.protocol.operations()[step.op].is_delete())
        else {
            return;
        };
        let additional = Vec::from_iter(
            self.items.borrow_mut().extract_if(.., |held| held.op == creator && held.is_additional),
        );
        for held in additional {
            shared.delete_additional_item(step.op, held.item, node).await;
        }
    }
}
