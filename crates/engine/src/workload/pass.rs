//! Advances a pass through the steps of its flow.

use fwit_plan::protocol::{CapturedId, FlowStep, OperationKind, RecordAccess, ThinkTime};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::client_keys::{ClientKeys, ReservedOperation};
use super::pass_cursor::{Instruction, PassCursor, Pause, Readiness, StepSample, TryEnd};
use super::request_values::{Pass, RequestValues};
use super::returned_ids::ReturnedIds;
use super::upsert_check::UpsertCheck;
use crate::environment::{Clock, Transport};
use crate::identity::state::Identity;
use crate::records::ledger::{Change, Ledger, Refusal};
use crate::records::{SharedPoolItem, WithheldOperation};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::run_state::SharedRunState;

const EVIDENCE_POLL_INTERVAL: Micros = Micros(2_000);

/// One request of a pass.
#[derive(Clone, Copy)]
pub(crate) struct StepRequest<'a> {
    pub pass: &'a Pass,
    /// Of the step in its flow.
    pub index: usize,
    pub reserved: &'a ReservedOperation,
    /// The deadline of a step with `retry`.
    pub retry_until: Option<Micros>,
    /// When the first try was due, unless this is the first.
    pub polled_since: Option<Micros>,
}

/// What differs between the passes of the load, those that are finished after it, and a trial's.
pub(crate) trait PassSender {
    async fn think(&mut self, _own: Option<ThinkTime>) {}

    /// `None` if no node has executed it, which interrupts the pass.
    async fn send(&mut self, request: StepRequest<'_>) -> Option<TryEnd>;

    fn record_step(&mut self, _sample: StepSample) {}

    fn record_skipped_step(&mut self, _index: usize, _supplier: usize) {}

    fn record_withheld_step(&mut self, _index: usize, _withheld: WithheldOperation) {}
}

/// Executes the instructions of a [`PassCursor`] for one client.
pub(crate) struct PassRunner<'a, T, C> {
    pub shared: &'a SharedRunState<T, C>,
    pub keys: &'a ClientKeys,
    pub identity: &'a Identity,
    pub steps: &'a [FlowStep],
}

impl<T: Transport, C: Clock> PassRunner<'_, T, C> {
    /// Returns at the end of the pass, or when the sender interrupts it.
    pub async fn run(&self, pass: &Pass, cursor: &mut PassCursor, sender: &mut impl PassSender) {
        let PassRunner { shared, keys, identity, steps } = *self;
        loop {
            let (index, is_first_try, pause) = match cursor.next_instruction(steps) {
                Instruction::Send { index, is_first_try, pause } => (index, is_first_try, pause),
                Instruction::Skip { index, supplier } => {
                    sender.record_skipped_step(index, supplier);
                    continue;
                }
                Instruction::End => return,
            };
            match pause {
                Some(Pause::Think(own)) => sender.think(own).await,
                Some(Pause::Until(at)) => shared.clock.sleep_until(at).await,
                None => {}
            }

            let step = &steps[index];
            if is_first_try {
                pass.begin_step(shared, step, &keys.values(shared, identity, None));
            }
            let reserved = &match pass.reserve(shared, step).await {
                Ok(reserved) => reserved,
                Err(withheld) => {
                    cursor.stop();
                    return sender.record_withheld_step(index, withheld);
                }
            };
            let retry_until = cursor.begin_try(step, shared.clock.now());
            let polled_since = cursor.polled_since();
            let request = StepRequest { pass, index, reserved, retry_until, polled_since };
            let Some(end) = sender.send(request).await else { return cursor.cancel_try() };
            let Some(sample) = cursor.end_try(step, end) else { continue };
            sender.record_step(sample);
            if sample.outcome == RequestOutcome::Ok {
                pass.delete_additional_items(shared, step, end.node).await;
            }
        }
    }
}

impl Pass {
    /// The values of `set` for a step that the mix sends outside its flow. `None` without any.
    pub fn for_lone_step<T: Transport, C: Clock>(
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
        keys: &ClientKeys,
        identity: &Identity,
    ) -> Option<Box<Pass>> {
        let needs_values = !shared.protocol.operations()[step.op].pass_names.is_empty();
        let pass = needs_values.then(Box::<Pass>::default)?;
        pass.begin_step(shared, step, &keys.values(shared, identity, None));
        Some(pass)
    }

    /// Generates the values that a step fixes. `values` are used for nothing else.
    fn begin_step<T, C>(
        &self,
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
        values: &RequestValues<'_>,
    ) {
        self.login_stage.set(step.login_stage);
        let fixed = step.generate_values(values);
        self.add_unique_values(values);
        self.add_values(shared.protocol.operations(), &fixed);
    }

    /// The step's operation with its item, unless it may change an existing record.
    async fn reserve<T: Transport, C: Clock>(
        &self,
        shared: &SharedRunState<T, C>,
        step: &FlowStep,
    ) -> Result<ReservedOperation, WithheldOperation> {
        let access = &shared.protocol.operations()[step.op].access;
        let ledger = &shared.session.ledger;
        loop {
            let (provider, refusal) = match self.try_reserve(&ledger.borrow(), access, step) {
                Ok(reserved) => return Ok(reserved),
                Err(refused) => refused,
            };
            // Another pass may be about to get the evidence.
            if refusal != Refusal::Undecided || !ledger.borrow().is_repeating(provider) {
                let withheld = WithheldOperation::new(step.op, provider, refusal);
                shared.session.withheld.count(withheld);
                return Err(withheld);
            }
            shared.clock.sleep_until(shared.clock.now() + EVIDENCE_POLL_INTERVAL).await;
        }
    }

    /// The error has the operation that has provided the refused ID.
    fn try_reserve(
        &self,
        ledger: &Ledger,
        access: &RecordAccess,
        step: &FlowStep,
    ) -> Result<ReservedOperation, (usize, Refusal)> {
        for id in &step.records.changed_ids {
            // The IDs of the setups were authorized before the load.
            let CapturedId::Step { name, op } = id else { continue };
            let (receipt, item) = (self.receipt_of(*op), self.item_of(*op));
            let item = item.as_ref().map(|item| item.borrow());
            let change = Change::Capture {
                access,
                name,
                receipt: receipt.as_deref(),
                item: item.as_deref(),
            };
            ledger.authorize(change).map_err(|refusal| (*op, refusal))?;
        }
        let Some(provider) = step.records.item_of else {
            return Ok(ReservedOperation::without_item(step.op));
        };
        let item = self.item_of(provider).ok_or((provider, Refusal::NotProvenNew))?;
        let authorization = ledger.authorize(Change::Item { access, item: &item.borrow() });
        Ok(ReservedOperation::with_item(
            step.op,
            item,
            authorization.map_err(|refusal| (provider, refusal))?,
        ))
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
            self.keep_row(file, *row);
        }
        if operation.kind == OperationKind::Write {
            self.forget_unique_values(&values.unique_values.borrow());
        }
        let (RequestOutcome::Ok, Readiness::Final, Ok(captured)) =
            (exchange.outcome, exchange.readiness, &exchange.captured)
        else {
            return;
        };
        self.add_values(shared.protocol.operations(), &captured.values);
        if operation.provides_ids {
            self.set_receipt(op, ReturnedIds::from_operation(request, exchange).to_receipt());
        }
        if !operation.fills_pool {
            return;
        }
        let index = values.random_number().checked_rem(new_items.len() as u64);
        self.replace_items(op, index.map(|index| new_items[index as usize].clone()));
        if new_items.is_empty()
            && operation.kind == OperationKind::Read
            && let Some(place) = operation.key_source()
        {
            exchange.reject_response(format!(
                "the list at {place} is empty, and later steps need an ID from it"
            ));
        }
    }

    /// Call it after a step has succeeded. If that has deleted an item, the additional ones of the
    /// same create are deleted too, unmeasured.
    async fn delete_additional_items<T: Transport, C: Clock>(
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
        for item in self.take_additional_items(creator) {
            UpsertCheck::new(shared).delete_additional_item(step.op, item, node).await;
        }
    }
}
