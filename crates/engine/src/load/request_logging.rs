//! Passes each request of the load to the transport's log, if it has one.

use fwit_quantities::sample::{NetworkTiming, RequestSample};

use super::request_log::{LoggedRequest, ResponseDetails};
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    pub(super) fn log_request(
        &self,
        sample: &RequestSample,
        timing: Option<&NetworkTiming>,
        response: ResponseDetails<'_>,
    ) {
        let Some(log) = self.transport.request_log() else { return };
        let topology = self.routing.topology.borrow();
        let name_of =
            |node: u16| topology.nodes.get(usize::from(node)).map(|node| node.name.as_str());
        log.record(&LoggedRequest {
            run_id: &self.run_id,
            issued: sample.issued,
            is_warmup: sample.issued < self.recording.windows.get().measured_from,
            client: self.session.inputs.client_in_whole_run(sample.client),
            operation: &self.protocol.operations()[usize::from(sample.op)].name,
            node: name_of(sample.first_node).unwrap_or_default(),
            responding_node: sample.responding_node.and_then(name_of),
            outcome: sample.outcome,
            latency: sample.latency_breakdown(timing).redirect_plus_service_time(),
            response_time: sample.response_time(),
            transferred_bytes: sample.bytes.transferred,
            response,
        });
    }
}
