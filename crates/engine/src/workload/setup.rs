//! Prepares the data before the load: the protocol's setup requests, and the preloaded keys.

use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::{HttpMethod, KeyPool, Operation, is_login_or_logout_path};
use fwit_quantities::sample::RequestOutcome;

use super::session::UnmeasuredTask;
use crate::environment::{Clock, Transport, TransportResponse};
use crate::identity::login::{LOGIN_FORM_AGAIN, is_login_form_again};
use crate::identity::state::Identity;
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

const UNAUTHORIZED: u16 = 401;
const MISSING_KEY_ADVICE: &str = "No API key was given: enter one in the form, or use --key-env";

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sends the setup requests in order, unless an earlier period has.
    ///
    /// # Errors
    /// A request failed. The teardown must not follow then: the setup may have failed because real
    /// data has the same name.
    pub(crate) async fn run_setup(&self) -> Result<(), String> {
        let steps = self.protocol.setup_requests();
        if !self.session.setup.is_complete() && !steps.is_empty() {
            let node = self.find_node_for_writes().await;
            for (index, step) in steps.iter().enumerate() {
                let Some(error) = self.send_step(step, self.run_identity(), node).await.error
                else {
                    continue;
                };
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
        self.session.setup.mark_complete();
        Ok(())
    }

    /// Sends a setup or teardown request, and keeps the values that it captures.
    pub(crate) async fn send_step<'a>(
        &'a self,
        step: &'a Operation,
        identity: &'a Identity,
        node: u16,
    ) -> StepResult<'a> {
        let request = self.build_step(step, identity);
        let is_setup_of_client = is_among(step, &self.protocol.client_steps().setup);
        let is_read = is_read(&request);
        // Set before it is sent, because the wait for its response may be cancelled.
        if is_setup_of_client && !is_read {
            identity.setup.set_step_unconfirmed(true);
        }
        let is_idempotent =
            request.http.method == HttpMethod::Delete || step.is_client_step && is_read;
        let policy = if is_idempotent { RetryPolicy::Idempotent } else { RetryPolicy::AtMostOnce };
        let result = self.send_unmeasured(&request, node, policy).await;
        let error = self.store_step_result(&request, &result).err();
        if is_setup_of_client {
            let has_lost_value = result.outcome == RequestOutcome::Ok && result.captured.is_err();
            let may_have_created = may_have_taken_effect(result.outcome) || has_lost_value;
            identity.setup.set_step_unconfirmed(may_have_created && !is_read);
            if error.is_none() {
                identity.setup.record_completed_step(result.status());
            }
        }
        StepResult { request, result, error }
    }

    pub(crate) fn build_step<'a>(
        &'a self,
        step: &'a Operation,
        identity: &'a Identity,
    ) -> OperationRequest<'a> {
        let values = self.unmeasured_values(identity, None);
        let http =
            step.build_step_request(self.session.api_key.as_deref().unwrap_or_default(), &values);
        if step.is_client_step {
            values.keep_cells_secret();
        }
        let values = Some(Box::new(values));
        OperationRequest {
            operation: step,
            identity,
            http,
            values,
            needs_text: true,
            repeats: None,
        }
    }

    /// Whether the protocol has a place for a key, and the user has given none.
    fn lacks_api_key(&self) -> bool {
        let Some(auth) = &self.protocol.source_file().auth else { return false };
        let mut supplied = self.session.inputs.secret_headers.names();
        self.session.api_key.is_none()
            && self.login().is_none()
            && !supplied.any(|name| name.eq_ignore_ascii_case(&auth.header))
    }

    /// Whether a write has ended on a page, such as a login form, that is no sign of its success.
    fn is_write_turned_away(&self, request: &OperationRequest<'_>, result: &Exchange) -> bool {
        let step = request.operation;
        if is_read(request) || is_among(step, self.protocol.setup_requests()) {
            return false;
        }
        // After a sign-up, a logout or a revocation, that page is also where a success leads.
        let may_lead_to_login = is_among(step, &self.protocol.client_steps().setup)
            || is_login_or_logout_path(&request.http.path)
            || request.identity.is_revoked();
        result.has_reached_interstitial() || result.is_unproven && !may_lead_to_login
    }

    /// Returns why the step has failed.
    fn store_step_result(
        &self,
        request: &OperationRequest<'_>,
        result: &Exchange,
    ) -> Result<(), String> {
        let step = request.operation;
        let last_path = result.redirect_target().unwrap_or(&request.http.path);
        let is_refused_login = |reply: &TransportResponse| {
            is_login_form_again(&request.http, last_path, reply)
                && !step.has_rule_for(&reply.as_protocol_response())
        };
        match (result.outcome, &result.captured) {
            (RequestOutcome::Ok, _) if self.is_write_turned_away(request, result) => {
                Err(self.error_message(request, result))
            }
            (RequestOutcome::Ok, _)
                if step.is_client_step && result.reply().is_some_and(is_refused_login) =>
            {
                // It may be a sign-up as well as a login.
                Err(format!("{LOGIN_FORM_AGAIN}. Check the values that the request sends"))
            }
            (RequestOutcome::Ok, Ok(captured)) if step.is_client_step => {
                self.store_client_values(request.identity, &captured.values)
            }
            (RequestOutcome::Ok, Ok(captured)) => {
                self.session.setup.add_values(&captured.values);
                Ok(())
            }
            (_, Err(error)) => Err(error.clone()),
            // What should be deleted does not exist. But a client's setup has just created it, so
            // the path may be wrong.
            (RequestOutcome::NotFound, _) if !step.is_client_step || result.has_pending_attempt => {
                Ok(())
            }
            _ if result.status() == UNAUTHORIZED && self.lacks_api_key() => {
                Err(format!("{}. {MISSING_KEY_ADVICE}", self.error_message(request, result)))
            }
            _ => Err(self.error_message(request, result)),
        }
    }

    // Writes all keys before the load, so that its reads find them.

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

/// A setup or teardown request, and its result.
#[derive(Debug)]
pub(crate) struct StepResult<'a> {
    pub request: OperationRequest<'a>,
    pub result: Exchange,
    pub error: Option<String>,
}

fn is_among(step: &Operation, steps: &[Operation]) -> bool {
    steps.iter().any(|other| std::ptr::eq(other, step))
}

fn is_read(request: &OperationRequest<'_>) -> bool {
    matches!(request.http.method, HttpMethod::Get | HttpMethod::Head)
}
