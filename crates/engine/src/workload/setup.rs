//! Prepares the data before the load: the protocol's setup requests, and the preloaded keys.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::KeyPool;
use fwit_quantities::sample::RequestOutcome;

use super::session::UnmeasuredTask;
use super::steps::StepSender;
use super::tracking::WriteTracker;
use crate::cluster::leader_search::LeaderSearch;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::GeneratedRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

#[derive(Debug)]
pub(crate) struct RunSetup<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    leader_search: LeaderSearch<'a, T, C>,
    steps: StepSender<'a, T, C>,
    tracker: WriteTracker<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> RunSetup<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        RunSetup {
            run,
            leader_search: LeaderSearch::new(run),
            steps: StepSender::new(run),
            tracker: WriteTracker::new(run),
        }
    }

    /// Sends the setup requests in order, unless an earlier period has.
    ///
    /// # Errors
    /// A request failed.
    pub async fn run_setup(&self) -> Result<(), String> {
        let steps = self.run.protocol.setup_requests();
        if !self.run.session.setup.is_complete() && !steps.is_empty() {
            let node = self.leader_search.find_node_for_writes().await;
            for (index, step) in steps.iter().enumerate() {
                let Some(error) =
                    self.steps.send_step(step, self.run.run_identity(), node).await.error
                else {
                    continue;
                };
                let earlier = if index == 0 || !self.run.protocol.teardown_requests().is_empty() {
                    ""
                } else {
                    " What the earlier setup requests created remains."
                };
                return Err(format!(
                    "The setup request {} failed: {error}. If that response is fine, accept its status with “expect”.{earlier}",
                    step.name
                ));
            }
        }
        self.run.session.setup.mark_complete();
        Ok(())
    }

    /// Writes every key of the key space, so that reads find them, if the plan asks for that and no
    /// earlier period has.
    pub async fn preload_keys(&self) -> Result<(), String> {
        let space = self.run.key_owners().key_count();
        let Some((op, pool)) =
            self.run.protocol.preload_operation().filter(|_| self.run.plan.keys.preload)
        else {
            return Ok(());
        };
        let keys = &self.run.plan.keys;
        if self.run.session.preloaded.covers(keys) {
            return Ok(());
        }
        let node = self.leader_search.find_node_for_writes().await;
        let mut generator = self.run.request_generator(u32::MAX);
        let writes = stream::iter(0..space)
            .map(|number| self.preload_key(generator.preload_request(op, number), pool, node));
        let mut writes = pin!(writes.buffer_unordered(self.run.unmeasured_concurrency()));
        let mut done = 0;
        while let Some(result) = writes.next().await {
            result?;
            done += 1;
            self.run.session.progress.report(UnmeasuredTask::Preloading, done, space.into());
        }
        self.run.session.preloaded.record_complete(keys);
        Ok(())
    }

    async fn preload_key(
        &self,
        chosen: GeneratedRequest,
        pool: KeyPool,
        node: u16,
    ) -> Result<(), String> {
        let (op, key) = (chosen.op, &chosen.key);
        let operation = &self.run.protocol.operations()[op];
        let request = self.run.build_unmeasured(operation, &chosen.as_operation_args(), None);
        let (result, _) = self
            .tracker
            .send_unmeasured_operation(&chosen, &request, node, RetryPolicy::Idempotent)
            .await;
        if !matches!(result.outcome, RequestOutcome::Ok | RequestOutcome::Conflict) {
            return Err(format!(
                "Preloading failed at the key {key}, with “{}”: {}.",
                operation.name,
                self.run.error_message(&request, &result)
            ));
        }
        let version = self
            .run
            .protocol
            .extract_version(op, result.reply().and_then(|reply| reply.unmasked_text()));
        if let Some(version) = version.filter(|_| pool == KeyPool::Blobs) {
            self.run.session.preloaded.record_blob_version(chosen.key, version);
        }
        Ok(())
    }
}
