//! Checks before the load whether the nodes reject the API key, for example because a token has
//! expired since the last run.

use fwit_plan::protocol::OperationKind;

use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::run_state::SharedRunState;

/// Maximum number of characters shown of the node's response.
const MAX_REJECTION_CHARS: usize = 100;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sends one read. If the node responds with 401, returns the text of its response. Nothing is
    /// written, so a plan without reads is not checked.
    pub(crate) async fn probe_api_key_rejection(&self) -> Option<String> {
        let operations = self.protocol.operations();
        let mut weighted = self.plan.mix.iter().zip(operations).enumerate();
        let (op, _) = weighted.find(|(_, ((_, weight), op))| {
            *weight > 0 && op.kind == OperationKind::Read && !op.is_dynamic()
        })?;
        let (address, base) =
            self.topology.borrow().first_address(self.leader_cache.cached_leader().unwrap_or(0))?;
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        let mut generator = RequestGenerator::new(&self.plan, 0, &self.run_id);
        generator.fill_key_and_value(operations, &self.topic, self.clock.now(), &mut chosen);
        let request = self.protocol.build_request(op, &chosen.as_operation_args());
        let call = TransportRequest::with_text(address, &base, &request);
        let reply =
            with_timeout(&self.clock, self.plan.load.timeout, self.send(&call)).await?.ok()?;
        let text = reply.text.unwrap_or_default();
        (reply.status == 401).then(|| text.trim().chars().take(MAX_REJECTION_CHARS).collect())
    }
}
