//! Checks before the load whether the nodes reject the API key, for example because a token has
//! expired since the last run.

use fwit_plan::protocol::OperationKind;

use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::excerpt::masked_excerpt;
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
        let node = self.routing.leader_cache.cached_leader().unwrap_or(0);
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        let mut generator = RequestGenerator::new(&self.plan, 0, &self.run_id);
        generator.fill_key_and_value(
            operations,
            &self.workload.topic,
            || self.clock.now(),
            &mut chosen,
        );
        let request = self.build_unmeasured(&operations[op], &chosen.as_operation_args(), None);
        let exchange = self.send_unmeasured_attempt(&request, node).await;
        let text = exchange.reply()?.text.as_deref().unwrap_or_default();
        (exchange.status() == 401)
            .then(|| masked_excerpt(text, MAX_REJECTION_CHARS, &|text| self.session.mask(text)))
    }
}
