//! Sends one request of the load.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestSample;
use fwit_quantities::units::Micros;

use super::{RequestEnd, VirtualClient};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::pending_request::PendingRequest;
use crate::load::request_generator::GeneratedRequest;
use crate::request::exchange::Hop;
use crate::request::operation_request::OperationRequest;
use crate::workload::client_keys::ReservedOperation;
use crate::workload::pass_state::Pass;
use crate::workload::step_outcome::step_outcome;

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// Sends one request that is due at `due`. `None` if the load has ended before it did.
    pub(crate) async fn execute_request(
        &self,
        reserved: &ReservedOperation,
        pass: Option<&Pass>,
        due: Micros,
        now: Micros,
    ) -> Option<RequestEnd> {
        let shared = &*self.shared;
        let identity = shared.identities.of_client(self.number);
        self.update_sticky_node();
        let operations = shared.protocol.operations();
        let op = reserved.op;
        shared.recording.recorder.borrow_mut().record_request_arrival(due, now);
        let mut pending = PendingRequest::new(
            shared,
            &self.addresses,
            self.number,
            op as u8,
            self.target_node(),
            due,
        );
        if let Some(loss) = self.leader_loss.get() {
            // Rare paths are boxed, so that their state is not copied for every request.
            pending.sample.redirect = Box::pin(self.rediscover_leader(loss)).await;
        }
        let node = self.target_node();
        pending.sample.first_node = node;
        let permit = pending.acquire_permit(node, false).await?;

        if shared.login().is_some() {
            Box::pin(shared.auth_for(identity).wait_for_token()).await;
        }
        let mut chosen = self.generate_request(op);
        let values = self.keys.as_ref().map(|keys| {
            Box::new(keys.prepare(shared, identity, reserved, &mut chosen).in_pass(pass))
        });
        let mut request =
            OperationRequest::new(&operations[op], identity, &chosen.as_operation_args(), values);
        request.needs_text = shared.needs_response_value(op);

        pending.record_issued();
        let issued = pending.sample.issued;
        if request.operation.kind != OperationKind::Read {
            self.record_write_attempt(&pending.sample);
        }
        let write = TimedOperation::write(op as u8, pending.sample.first_node, self.number, issued);
        let history_entry = shared.record_operation_start(&chosen, &request, write);
        // Subscribers listen to the first identity.
        if let Some(seq) = chosen.event.filter(|_| identity.index() == 0) {
            shared.recording.ledger.borrow_mut().record_published(self.number, seq);
        }

        let hop = Hop { node, permit, sent: issued };
        let mut exchange = shared.exchange(&request, hop, &mut pending).await?;
        let items = shared.record_operation_end(&chosen, &request, write, &mut exchange);
        match (pass, &self.keys) {
            (Some(pass), _) => pass.complete_step(shared, op, &request, &mut exchange, &items),
            (None, Some(keys)) => keys.complete(shared, reserved, &mut exchange, &items),
            (None, None) => {}
        }
        self.finish_request(&mut pending, &chosen, &request, &exchange, items.last());
        shared.record_in_history(&pending.sample, &chosen, history_entry, &exchange);

        let outcome = step_outcome(&request, &exchange);
        if let (Some(keys), Some(item)) = (&self.keys, items.first())
            && shared.must_repeat_create(op, item)
        {
            let repeated =
                Box::pin(shared.repeat_create(&mut chosen, request, item, exchange.node)).await;
            match pass {
                Some(pass) => pass.add_additional_items(op, repeated),
                None => keys.adopt_items(repeated, shared.plan.keys.known),
            }
        }
        self.reusable_request.replace(chosen);
        Some(RequestEnd {
            outcome,
            response_time: pending.sample.response_time(),
            node: exchange.node,
        })
    }

    /// Chooses the key, the value and the version. Reuses the buffers of the previous request.
    fn generate_request(&self, op: usize) -> GeneratedRequest {
        let shared = &*self.shared;
        let mut chosen = self.reusable_request.take();
        chosen.op = op;
        self.generator.borrow_mut().fill_key_and_value(
            shared.protocol.operations(),
            &shared.workload.topic,
            || shared.clock.now(),
            &mut chosen,
        );
        if chosen.is_shared_blob
            && let Some(version) = shared.session.preloaded.blob_version(&chosen.key)
        {
            chosen.version.clone_from(&version);
        }
        chosen
    }

    fn record_write_attempt(&self, sample: &RequestSample) {
        let shared = &*self.shared;
        shared.observe_write_attempt(sample.due);
        if shared.recording.is_measured(sample.issued) {
            shared.recording.leadership.borrow_mut().record_write_issued(sample.first_node);
        }
    }
}
