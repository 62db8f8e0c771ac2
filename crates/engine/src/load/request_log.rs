//! Passes each request of the load to a log, if the transport has one.

use std::fmt::Debug;

use fwit_quantities::sample::{NetworkTiming, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

pub trait RequestLog: Debug {
    /// Called once for each issued request, when it ends. It must not block.
    fn record(&self, request: &LoggedRequest<'_>);
}

/// Its texts are masked.
#[derive(Debug)]
pub struct LoggedRequest<'a> {
    pub run_id: &'a str,
    /// When it was sent, on the run's clock.
    pub issued: Micros,
    pub is_warmup: bool,
    pub client: u32,
    pub operation: &'a str,
    /// The node of its first hop.
    pub node: &'a str,
    pub responding_node: Option<&'a str>,
    pub outcome: RequestOutcome,
    /// The `cluster` latency. Without a response, the time until the failure.
    pub latency: Micros,
    pub response_time: Micros,
    pub transferred_bytes: Option<u64>,
    pub response: ResponseDetails<'a>,
}

/// What a sample does not have.
#[derive(Clone, Copy, Debug, Default)]
pub struct ResponseDetails<'a> {
    /// Of the last response.
    pub status: Option<u16>,
    pub request_id: Option<&'a str>,
    pub error: Option<&'a str>,
}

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
