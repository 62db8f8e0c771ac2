//! Sends operations outside the load, and tracks them like those of the load.

use fwit_quantities::sample::RequestOutcome;

use super::pool_item::SharedPoolItem;
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A key and a value for an operation outside the load. No other request has that value.
    pub(crate) fn generate_unmeasured(&self, op: usize) -> GeneratedRequest {
        // A number above those of the clients.
        let client = self.workload.unmeasured_rng.borrow_mut().next_u64() as u32 | 1 << 31;
        // It is the first identity's, which no fault revokes.
        let owners = self.identities.owner_count();
        self.generate_for_client(op, client - client % owners)
    }

    pub(crate) fn generate_for_client(&self, op: usize, client: u32) -> GeneratedRequest {
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        RequestGenerator::new(&self.plan, client, &self.run_id)
            .with_owners(self.key_owners())
            .fill_key_and_value(
                self.protocol.operations(),
                &self.workload.topic,
                || self.clock.now(),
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
        let write = TimedOperation::write(chosen.op as u8, node, 0, self.clock.now());
        let started = self.record_operation_start(chosen, request, write);
        let mut exchange = self.send_unmeasured(request, node, policy).await;
        let items = self.record_operation_end(chosen, request, write, &mut exchange);
        self.record_in_journal(request, &chosen.key, &exchange, &items);
        if started.is_some() {
            let mut history = self.recording.history.borrow_mut();
            let outcome = exchange.write_outcome();
            history.record_write_end(
                request.operation,
                chosen.history_key(),
                started,
                outcome,
                exchange.node,
                self.clock.now(),
            );
            if outcome == RequestOutcome::Ok {
                history.value_locations.record_write(chosen.history_key(), &chosen.value);
            }
        }
        (exchange, items)
    }
}
