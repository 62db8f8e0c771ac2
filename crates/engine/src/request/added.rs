//! Counts and logs a request that fwit sends beyond the load.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::added_requests::{AddedRequests, RequestPurpose};

use super::exchange::{Exchange, OperationRequest};
use crate::environment::{Clock, Transport};
use crate::load::request_log::{LoggedRequest, RequestOrigin, ResponseDetails};
use crate::run_state::SharedRunState;

/// A request in flight. If it is dropped before its end, it is recorded as aborted.
pub(super) struct AddedRequest<'a, 'r, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    request: &'a OperationRequest<'r>,
    /// `None` once it is recorded, and for a request of the setup or the verification.
    purpose: Option<RequestPurpose>,
    node: u16,
    issued: Micros,
}

impl<'a, 'r, T: Transport, C: Clock> AddedRequest<'a, 'r, T, C> {
    pub fn begin(
        shared: &'a SharedRunState<T, C>,
        request: &'a OperationRequest<'r>,
        node: u16,
    ) -> Self {
        let purpose = match request.is_for_upsert_check {
            true => Some(RequestPurpose::SecondCreate),
            false => shared.workload.purpose_after_load.get(),
        };
        AddedRequest { shared, request, purpose, node, issued: shared.clock.now() }
    }

    pub fn end(mut self, exchange: &Exchange) {
        self.record(Some(exchange));
    }

    fn record(&mut self, exchange: Option<&Exchange>) {
        let Some(purpose) = self.purpose.take() else { return };
        let AddedRequest { shared, request, .. } = *self;
        let needs_record = purpose != RequestPurpose::Cleanup;
        let outcome =
            exchange.map_or(RequestOutcome::Aborted, |it| it.counted_outcome(needs_record));
        let error = exchange.filter(|_| outcome.is_error()).map(|exchange| {
            let lacking = exchange.captured.as_ref().err().cloned();
            lacking.unwrap_or_else(|| shared.error_message(request, exchange))
        });
        if let Some(log) = shared.transport.request_log() {
            let reply = exchange.and_then(Exchange::reply);
            let responding_node = reply.and(exchange).map(|it| shared.routing.node_name(it.node));
            let request_id = reply.and_then(|reply| reply.id.as_ref());
            let request_id = request_id.map(|id| shared.redactor_for(request).redact(id));
            let latency = shared.clock.now().since(self.issued);
            log.record(&LoggedRequest {
                run_id: &shared.run_id,
                variant: shared.logged_variant(),
                issued: self.issued,
                origin: RequestOrigin::Added(purpose),
                operation: &request.operation.name,
                node: &shared.routing.node_name(self.node),
                responding_node: responding_node.as_deref(),
                outcome,
                latency,
                response_time: latency,
                transferred_bytes: reply.and_then(|reply| reply.transferred_bytes),
                response: ResponseDetails {
                    status: exchange.map(Exchange::received_status).filter(|status| *status > 0),
                    request_id: request_id.as_deref(),
                    error: error.as_deref(),
                    data_lines: &request.data_lines(),
                },
            });
        }
        let (op, failed) = (request.operation.name.clone(), error.is_some().into());
        let added = &mut shared.recording.recorder.borrow_mut().traffic.added;
        AddedRequests { purpose, op, sent: 1, failed, error }.add_to(added);
    }
}

impl<T: Transport, C: Clock> Drop for AddedRequest<'_, '_, T, C> {
    fn drop(&mut self) {
        self.record(None);
    }
}
