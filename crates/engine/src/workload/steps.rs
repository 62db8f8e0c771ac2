//! Sends one request of a setup or a teardown, and decides whether it has succeeded.

use std::cell::RefCell;

use fwit_plan::protocol::{
    CLIENT_KEY_NAME, HttpMethod, LoginStage, Operation, RequestEffect, TeardownStep, ValueText,
};
use fwit_plan::secret::invalid_api_key_message;
use fwit_quantities::sample::RequestOutcome;

use super::returned_ids::ReturnedIds;
use super::setup_records::SetupRecords;
use crate::environment::{Clock, Transport};
use crate::identity::state::Identity;
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

const UNAUTHORIZED: u16 = 401;
const NOT_FOUND: u16 = 404;
const MISSING_ADMIN_ADVICE: &str =
    "If the admin API has its own port, give each node its “admin” address";

const MISSING_KEY_ADVICE: &str = "No API key was given: enter one in the form, or use --key-env";

#[derive(Debug)]
pub(crate) struct StepSender<'a, T, C> {
    run: &'a SharedRunState<T, C>,
}

impl<'a, T: Transport, C: Clock> StepSender<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        StepSender { run }
    }

    /// Sends a setup or teardown request, and keeps the values that it captures.
    pub async fn send_step(
        &self,
        step: &'a Operation,
        identity: &'a Identity,
        node: u16,
    ) -> StepResult<'a> {
        let request = self.build_step(step, identity);
        let is_setup_of_client = step.is_among(&self.run.protocol.client_steps().setup);
        let is_read = is_read(&request);
        // Set before it is sent, because the wait for its response may be cancelled.
        if is_setup_of_client && !is_read {
            identity.setup.set_step_unconfirmed(true);
        }
        let is_idempotent =
            request.http.method == HttpMethod::Delete || step.is_client_step && is_read;
        let policy = if is_idempotent { RetryPolicy::Idempotent } else { RetryPolicy::AtMostOnce };
        let result = self.run.send_unmeasured(&request, node, policy).await;
        let error = self.store_step_result(&request, &result).err();
        if is_setup_of_client {
            let has_lost_value = result.outcome == RequestOutcome::Ok && result.captured.is_err();
            let may_have_created = may_have_taken_effect(result.outcome) || has_lost_value;
            // A sign-up that returns to its form looks like a refused login, but may have succeeded.
            let is_refused = result.is_refused_login && !self.has_changing_teardown();
            identity.setup.set_step_unconfirmed(may_have_created && !is_read && !is_refused);
        }
        if is_setup_of_client || step.is_among(self.run.protocol.setup_requests()) {
            let receipts = if is_setup_of_client {
                &identity.setup.receipts
            } else {
                &self.run.session.setup.receipts
            };
            if error.is_none() {
                let receipt = ReturnedIds::from_setup(&request, &result, &self.run.session.id);
                let rows = request.values.as_ref().and_then(|values| values.drawn_rows.as_ref());
                let rows = rows.map(RefCell::take).unwrap_or_default();
                receipts.borrow_mut().add(receipt.to_receipt(), rows);
            } else if step.access.effect != RequestEffect::Read {
                receipts.borrow_mut().record_failed_write();
            }
        }
        StepResult { request, result, error }
    }

    pub fn build_step(&self, step: &'a Operation, identity: &'a Identity) -> OperationRequest<'a> {
        let mut values = self.run.unmeasured_values(identity, None);
        match self.run.protocol.all_teardown_steps().find(|it| step.is_among([&it.operation])) {
            Some(teardown) => {
                let rows = SetupRecords::new(self.run).rows_for(teardown, identity);
                values.rows_of_setup = rows.into();
            }
            None => values.drawn_rows = Some(RefCell::default()),
        }
        let http = step
            .build_step_request(self.run.session.api_key.as_deref().unwrap_or_default(), &values);
        if step.is_client_step {
            values.keep_cells_secret();
        }
        let request = OperationRequest::from_rendered(step, identity, http, Some(Box::new(values)));
        OperationRequest { needs_text: true, ..request }
    }

    /// Whether the protocol has a place for a key, and the user has given none.
    fn lacks_api_key(&self) -> bool {
        let Some(auth) = &self.run.protocol.source_file().auth else { return false };
        let mut supplied = self.run.session.inputs.secret_headers.names();
        self.run.session.api_key.is_none()
            && self.run.login().is_none()
            && !supplied.any(|name| name.eq_ignore_ascii_case(&auth.header))
    }

    /// Whether a write has ended on a page, such as a login form, that is no sign of its success.
    fn is_write_turned_away(&self, request: &OperationRequest<'_>, result: &Exchange) -> bool {
        let step = request.operation;
        if is_read(request) || step.is_among(self.run.protocol.setup_requests()) {
            return false;
        }
        // After a sign-up, a login, a logout or a revocation, that page is also where a success leads.
        let may_lead_to_login = step.is_among(&self.run.protocol.client_steps().setup)
            || step.only_logs_in
            || step.login_stage == LoginStage::LoggedOut
            || request.identity.is_revoked();
        result.has_reached_interstitial() || result.is_unproven && !may_lead_to_login
    }

    fn has_changing_teardown(&self) -> bool {
        self.run.protocol.client_steps().teardown.iter().any(TeardownStep::may_change_record)
    }

    /// Whether “not found” is a success. A delete in the run's setup only makes room for a create.
    fn may_find_nothing(&self, request: &OperationRequest<'_>, result: &Exchange) -> bool {
        request.operation.is_among(self.run.protocol.setup_requests())
            || result.has_pending_attempt
            || !self.run.is_unexpected_miss(request, result)
    }

    /// Returns why the step has failed.
    fn store_step_result(
        &self,
        request: &OperationRequest<'_>,
        result: &Exchange,
    ) -> Result<(), String> {
        let step = request.operation;
        match (result.outcome, &result.captured) {
            (RequestOutcome::Ok, _) if self.is_write_turned_away(request, result) => {
                Err(self.run.error_message(request, result))
            }
            (RequestOutcome::Ok, Ok(captured)) if step.is_client_step => {
                self.store_client_values(request.identity, &captured.values)
            }
            (RequestOutcome::Ok, Ok(captured)) => {
                self.run.session.setup.add_values(&captured.values);
                Ok(())
            }
            (_, Err(error)) => Err(error.clone()),
            (RequestOutcome::NotFound, _) if self.may_find_nothing(request, result) => Ok(()),
            _ if result.status() == UNAUTHORIZED && self.lacks_api_key() => {
                Err(format!("{}. {MISSING_KEY_ADVICE}", self.run.error_message(request, result)))
            }
            _ if result.status() == NOT_FOUND
                && step.is_sent_to_admin
                && self.run.admin_base_url(step, result.node).is_none() =>
            {
                Err(format!("{}. {MISSING_ADMIN_ADVICE}", self.run.error_message(request, result)))
            }
            _ => Err(self.run.error_message(request, result)),
        }
    }

    /// Keeps the values that a step of a client has captured.
    pub fn store_client_values(
        &self,
        client: &Identity,
        values: &[(String, ValueText)],
    ) -> Result<(), String> {
        for (name, value) in values {
            self.run.session.add_secret(client, name, &value.text);
        }
        if let Some((_, ValueText { text: key, .. })) =
            values.iter().find(|(name, _)| name == CLIENT_KEY_NAME)
        {
            // The teardown would delete it.
            if Some(key) == self.run.session.api_key.as_ref() {
                return Err(format!("“{CLIENT_KEY_NAME}” is the run's own key, and not a new one"));
            }
            if let Some(problem) = invalid_api_key_message(key) {
                return Err(format!("“{CLIENT_KEY_NAME}” {problem}"));
            }
            client.set_own_key(key.clone());
        }
        client.set_values(values);
        Ok(())
    }
}

fn is_read(request: &OperationRequest<'_>) -> bool {
    !request.http.method.has_body()
}

/// A setup or teardown request, and its result.
#[derive(Debug)]
pub(crate) struct StepResult<'a> {
    pub request: OperationRequest<'a>,
    pub result: Exchange,
    pub error: Option<String>,
}
