//! Prepares the server before the load: the protocol's setup requests, and preloading the keys.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::{HttpMethod, KeyPool, Operation, OperationArgs, ProtocolRequest};
use fwit_quantities::sample::RequestOutcome;

use super::unmeasured::{Repetition, UnmeasuredResult};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::run_state::SharedRunState;

/// A setup or teardown request, and its result.
#[derive(Debug)]
pub(crate) struct StepResult<'a> {
    pub request: ProtocolRequest<'a>,
    pub result: UnmeasuredResult,
    pub error: Option<String>,
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sends the setup requests in order, unless an earlier period has.
    ///
    /// # Errors
    /// A request failed. The teardown must not follow then: the setup may have failed because real
    /// data has the same name.
    pub(crate) async fn run_setup(&self) -> Result<(), String> {
        let steps = self.protocol.setup_requests();
        if !self.session.is_set_up.get() && !steps.is_empty() {
            let node = self.find_node_for_writes().await;
            for (index, step) in steps.iter().enumerate() {
                let Some(error) = self.send_step(step, node).await.error else { continue };
                let earlier = if index == 0 {
                    ""
                } else {
                    " What the earlier setup requests created remains."
                };
                return Err(format!(
                    "The setup request {} failed: {error}. If that response is fine, give the request a rule in “answers”.{earlier}",
                    step.name
                ));
            }
        }
        self.session.is_set_up.set(true);
        Ok(())
    }

    /// Sends a setup or teardown request, and keeps the values that it captures.
    pub(crate) async fn send_step<'a>(&self, step: &'a Operation, node: u16) -> StepResult<'a> {
        let values = self.unmeasured_values(None);
        let request = step.build_request(&OperationArgs::default(), Some(&values));
        let is_delete = request.method == HttpMethod::Delete;
        let repetition = if is_delete { Repetition::Allowed } else { Repetition::Forbidden };
        let result = self.send_unmeasured(step, (&request, &values), node, repetition).await;
        let error = match (result.outcome, result.reply()) {
            (RequestOutcome::Ok, Some(reply)) => {
                match step.capture(reply.text.as_deref(), &reply.headers) {
                    Ok(captured) => {
                        self.session.setup_values.borrow_mut().extend(captured.values);
                        None
                    }
                    Err(error) => Some(error),
                }
            }
            // What should be deleted does not exist.
            (RequestOutcome::NotFound, _) => None,
            _ => Some(result.error_message()),
        };
        StepResult { request, result, error }
    }

    /// Writes every key of the key space, if the plan asks for that and no earlier period has.
    pub(crate) async fn preload_keys(&self) -> Result<(), String> {
        let space = self.plan.keys.space;
        let Some((op, pool)) = self.protocol.preload_operation().filter(|_| self.plan.keys.preload)
        else {
            return Ok(());
        };
        let keys = &self.plan.keys;
        if self.session.preloaded.get().is_some_and(|done| {
            (done.first, done.value_bytes) == (keys.first, keys.value_bytes) && done.space >= space
        }) {
            return Ok(());
        }
        let node = self.find_node_for_writes().await;
        let mut generator = RequestGenerator::new(&self.plan, u32::MAX, &self.run_id)
            .with_session_id(&self.session.id);
        let writes = stream::iter(0..space)
            .map(|number| self.preload_key(generator.preload_request(op, number), pool, node));
        let mut writes = pin!(writes.buffer_unordered(self.unmeasured_concurrency()));
        let mut done = 0;
        while let Some(result) = writes.next().await {
            result?;
            done += 1;
            self.session.progress.set(Some(("preloading", done, space.into())));
        }
        self.session.preloaded.set(Some(*keys));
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
        let values = self.unmeasured_values(None);
        let request = operation.build_request(&chosen.as_operation_args(), Some(&values));
        let write = TimedOperation::new(true, op as u8, node, 0, self.clock.now());
        let started =
            self.history.borrow_mut().record_write_start(operation, key, &chosen.value, write);
        if self.plan.cleanup {
            self.session.created.borrow_mut().record_write_start(op, operation, key, node);
        }
        let result =
            self.send_unmeasured(operation, (&request, &values), node, Repetition::Allowed).await;
        // An attempt without a response may still overwrite a later value.
        let outcome =
            if result.has_pending_attempt { RequestOutcome::Timeout } else { result.outcome };
        self.history.borrow_mut().record_write_end(
            operation,
            key,
            started,
            outcome,
            result.node,
            self.clock.now(),
        );
        if self.plan.cleanup {
            self.session.created.borrow_mut().record_write_end(op, operation, key, outcome);
        }
        if !matches!(result.outcome, RequestOutcome::Ok | RequestOutcome::Conflict) {
            return Err(format!(
                "Preloading failed at the key {key}, with “{}”: {}.",
                operation.name,
                result.error_message()
            ));
        }
        if self.plan.verify && outcome == RequestOutcome::Ok {
            self.history.borrow_mut().value_locations.record_write(key, &chosen.value);
        }
        let version = self
            .protocol
            .extract_version(op, result.reply().and_then(|reply| reply.text.as_deref()));
        if let Some(version) = version.filter(|_| pool == KeyPool::Blobs) {
            self.session.blob_versions.borrow_mut().insert(chosen.key, version);
        }
        Ok(())
    }
}
