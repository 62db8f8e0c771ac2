//! Writes all keys before the load, so that its reads find them.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::KeyPool;
use fwit_quantities::sample::RequestOutcome;

use super::progress::UnmeasuredTask;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Writes every key of the key space, if the plan asks for that and no earlier period has.
    pub(crate) async fn preload_keys(&self) -> Result<(), String> {
        let space = self.key_owners().key_count();
        let Some((op, pool)) = self.protocol.preload_operation().filter(|_| self.plan.keys.preload)
        else {
            return Ok(());
        };
        let keys = &self.plan.keys;
        if self.session.preloaded.covers(keys) {
            return Ok(());
        }
        let node = self.find_node_for_writes().await;
        let mut generator = RequestGenerator::new(&self.plan, u32::MAX, &self.run_id)
            .with_session_id(&self.session.id)
            .with_owners(self.key_owners());
        let writes = stream::iter(0..space)
            .map(|number| self.preload_key(generator.preload_request(op, number), pool, node));
        let mut writes = pin!(writes.buffer_unordered(self.unmeasured_concurrency()));
        let mut done = 0;
        while let Some(result) = writes.next().await {
            result?;
            done += 1;
            self.session.progress.report(UnmeasuredTask::Preloading, done, space.into());
        }
        self.session.preloaded.record_complete(keys);
        Ok(())
    }

    async fn preload_key(
        &self,
        chosen: GeneratedRequest,
        pool: KeyPool,
        node: u16,
    ) -> Result<(), String> {
        let (op, key) = (chosen.op, &chosen.key);
        let operation = &self.protocol.operations()[op];
        let request = self.build_unmeasured(operation, &chosen.as_operation_args(), None);
        let (result, _) =
            self.send_unmeasured_operation(&chosen, &request, node, RetryPolicy::Idempotent).await;
        if !matches!(result.outcome, RequestOutcome::Ok | RequestOutcome::Conflict) {
            return Err(format!(
                "Preloading failed at the key {key}, with “{}”: {}.",
                operation.name,
                self.error_message(&request, &result)
            ));
        }
        let version = self
            .protocol
            .extract_version(op, result.reply().and_then(|reply| reply.text.as_deref()));
        if let Some(version) = version.filter(|_| pool == KeyPool::Blobs) {
            self.session.preloaded.record_blob_version(chosen.key, version);
        }
        Ok(())
    }
}
