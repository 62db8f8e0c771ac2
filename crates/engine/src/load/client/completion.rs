//! Passes the result of a request of the load to everything that depends on it.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{RequestOutcome, RequestSample};

use super::VirtualClient;
use crate::environment::{Clock, TimingAvailability, Transport};
use crate::load::completed_request::CompletedRequest;
use crate::load::pending_request::PendingRequest;
use crate::load::request_generator::GeneratedRequest;
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::workload::pool_item::SharedPoolItem;

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// Records the outcome of a request, and updates the client's keys, leader and back-off.
    pub(super) fn finish_request(
        &self,
        pending: &mut PendingRequest<T, C>,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
        new_item: Option<&SharedPoolItem>,
    ) {
        let shared = &*self.shared;
        let response = exchange.reply();
        pending.sample.responding_node = response.map(|_| exchange.node);
        let now = shared.clock.now();
        if response.is_some() {
            let latency = now.since(pending.sample.issued);
            shared.recording.responsiveness.borrow_mut().record_response(
                exchange.node,
                latency,
                now,
            );
            shared.routing.topology.borrow_mut().mark_responded(exchange.node);
        } else if matches!(exchange.outcome, RequestOutcome::Network | RequestOutcome::Timeout) {
            shared.routing.topology.borrow_mut().mark_no_response(exchange.node);
            shared.recording.history.borrow_mut().record_failed_connection();
            shared.record_node_downtime(exchange.node, pending.sample.sent);
        }
        // The refusal of a revoked client is neither a success nor an error.
        let outcome =
            if exchange.is_expected_refusal { RequestOutcome::Aborted } else { exchange.outcome };
        pending.sample.is_expected_refusal = exchange.is_expected_refusal;
        pending.record_outcome(
            outcome,
            response.map_or(TimingAvailability::Absent, |reply| reply.network_timing),
            now,
        );
        let sample = &pending.sample;
        shared.observe_request_end(request.operation.kind != OperationKind::Read, sample);
        CompletedRequest { shared, sample, key: &chosen.key, request, exchange, new_item }.record();
        self.update_keys_and_events(sample, chosen, exchange);
        self.update_routing(sample, request.operation, exchange);
    }

    fn update_keys_and_events(
        &self,
        sample: &RequestSample,
        chosen: &GeneratedRequest,
        exchange: &Exchange,
    ) {
        let shared = &*self.shared;
        let operations = shared.protocol.operations();
        if exchange.outcome == RequestOutcome::Conflict {
            self.generator.borrow_mut().forget_version_after_conflict(operations, chosen);
        }
        if exchange.outcome != RequestOutcome::Ok {
            return;
        }

        if operations[chosen.op].kind != OperationKind::Read {
            let latency = sample.done.since(sample.issued);
            shared
                .recording
                .write_gaps
                .borrow_mut()
                .record_write_acknowledged(sample.done, latency);
        }
        let version = shared.protocol.extract_version(chosen.op, exchange.success_text());
        if chosen.is_shared_blob
            && let Some(version) = &version
        {
            shared.session.preloaded.record_blob_version(chosen.key.clone(), version.clone());
        }
        self.generator.borrow_mut().remember_key_after_success(operations, chosen, version);
        if let Some(seq) = chosen.event {
            let mut ledger = shared.recording.ledger.borrow_mut();
            ledger.record_acknowledged(self.number, seq, sample.issued);
        }
    }
}
