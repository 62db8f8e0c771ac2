//! Decides whether the last response to a request is what its user expects. The load, setups,
//! teardowns and trials all use this.

use fwit_plan::protocol::{LoginStage, MissedExpectation, OperationKind, Protocol, is_login_path};
use fwit_plan::secret::Redactor;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::error_message::extract_error_message;
use super::exchange::{Exchange, OperationRequest};
use crate::environment::TransportResponse;
use crate::identity::login_pages::{LOGIN_FORM_AGAIN, LoginPages, returns_to_own_form};
use crate::workload::pass_cursor::Readiness;

/// Of a body or a value that was not expected.
const MAX_QUOTED_CHARS: usize = 200;

pub(super) struct LastResponse<'a, 'r> {
    pub request: &'a OperationRequest<'r>,
    pub exchange: &'a Exchange,
    pub reply: &'a TransportResponse,
    pub protocol: &'a Protocol,
    pub login_pages: &'a LoginPages,
    /// The requested one, with the prefix of the node's URL.
    pub path: &'a str,
}

pub(super) enum Mismatch {
    RefusedLogin,
    SentToLogin,
    Expectation(MissedExpectation),
}

impl LastResponse<'_, '_> {
    /// Also learns where the login page is.
    pub fn find_mismatch(&self) -> Option<Mismatch> {
        let operation = self.request.operation;
        if self.request.login_stage() == LoginStage::BeforeLogin
            && !self.request.http.method.has_body()
        {
            let is_of_client = !operation.is_among(self.protocol.setup_requests());
            self.login_pages.record_read_before_login(self.last_path(), self.reply, is_of_client);
        }
        if self.request.login_stage() == LoginStage::Login {
            self.login_pages.record_login(self.path, self.last_path(), self.reply);
        }
        if self.exchange.outcome.is_success() && !operation.expects_location() {
            if self.is_refused_login() {
                return Some(Mismatch::RefusedLogin);
            }
            if self.is_sent_to_login() {
                return Some(Mismatch::SentToLogin);
            }
        }
        let checked = operation.expectation.as_ref()?.check(
            self.exchange.first_status(),
            &self.reply.as_protocol_response(),
            self.request.values.as_deref().map(|values| values as _),
        );
        checked.err().map(Mismatch::Expectation)
    }

    /// Only a request that has succeeded otherwise is tried again.
    pub fn readiness(&self, mismatch: &Mismatch, now: Micros) -> Readiness {
        match (self.request.retry_until, mismatch, self.exchange.outcome) {
            (Some(deadline), Mismatch::Expectation(_), RequestOutcome::Ok) if now < deadline => {
                Readiness::NotYet
            }
            (Some(_), Mismatch::Expectation(_), RequestOutcome::Ok) => Readiness::TooLate,
            _ => Readiness::Final,
        }
    }

    fn last_path(&self) -> &str {
        self.exchange.redirect_target().map_or(self.path, |target| target.unmasked())
    }

    fn is_refused_login(&self) -> bool {
        let operation = self.request.operation;
        let is_refused = if self.request.login_stage() == LoginStage::Login {
            self.login_pages.is_refusal(self.path, self.last_path(), self.reply)
        } else {
            operation.sends_password
                && self.must_leave_own_form()
                && returns_to_own_form(self.path, self.last_path(), self.reply)
        };
        is_refused && !operation.has_rule_for(&self.reply.as_protocol_response())
    }

    /// For a request with a password that is no known login.
    fn must_leave_own_form(&self) -> bool {
        // A sign-up may lead to the login page, but not back to its own form.
        if self.request.login_stage() == LoginStage::BeforeLogin
            || self.login_pages.contains(self.path)
        {
            return true;
        }
        // A form for settings often redirects to itself after a success. In a client's steps, earlier
        // plans rely on an error for that too.
        let has_stayed = self.exchange.redirect_target().is_none();
        let operation = self.request.operation;
        operation.expectation.is_none() && (operation.is_client_step || has_stayed)
    }

    fn is_sent_to_login(&self) -> bool {
        let Some(page) = self.exchange.redirect_target().map(|target| target.unmasked()) else {
            return false;
        };
        let (operation, stage) = (self.request.operation, self.request.login_stage());
        let follows_revocation = operation.is_client_step && self.request.identity.is_revoked();
        if follows_revocation || matches!(stage, LoginStage::BeforeLogin | LoginStage::LoggedOut) {
            return false;
        }

        let is_unfollowed = self.reply.location.is_some();
        if self.login_pages.is_login_form(page, self.reply)
            || is_unfollowed && self.login_pages.contains(page) && is_login_path(page)
        {
            return true;
        }

        // The rest are guesses. For lone operations, the check of their redirects makes them.
        let has_later_login =
            || self.protocol.operations().iter().any(|other| other.sends_password);
        let is_login_of_setup =
            operation.is_client_step && stage == LoginStage::Login && !has_later_login();
        let has_found_values = operation.kind == OperationKind::Read
            && operation.has_captures()
            && self.exchange.captured.is_ok();
        let is_presumed =
            self.login_pages.is_presumed_login_page(page, self.reply) && !is_login_path(self.path);
        let teardown = self.protocol.all_teardown_steps().map(|step| &step.operation);
        if is_presumed && operation.is_among(teardown) {
            return true;
        }
        // The page with a result may be told where to return to as well.
        let is_explained =
            self.login_pages.is_known() && operation.expects_status(self.exchange.first_status());
        (self.request.is_step_of_flow() || is_login_of_setup)
            && !has_found_values
            && (is_presumed || self.exchange.has_reached_interstitial() && !is_explained)
    }

    pub fn describe(&self, mismatch: Mismatch, redactor: &Redactor) -> String {
        let page = self.exchange.redirect_target().map(|page| redactor.redact(page));
        let advice = if self.protocol.keeps_cookies() {
            ""
        } else {
            ". If the session is in a cookie, set “cookies: true”"
        };
        let MissedExpectation { expected, found } = match mismatch {
            Mismatch::RefusedLogin => {
                return format!(
                    "{LOGIN_FORM_AGAIN}. Check the values that the request sends{advice}"
                );
            }
            Mismatch::SentToLogin => {
                return format!(
                    "redirected to {}, which asks for a login{advice}",
                    page.unwrap_or_default()
                );
            }
            Mismatch::Expectation(missed) => missed,
        };
        let status = match (self.exchange.first_status(), page) {
            (0, _) => "a redirect".into(),
            (status, Some(page)) => format!("HTTP {status} to {page}"),
            (status, None) => format!("HTTP {status}"),
        };
        let text = self.reply.text.as_ref();
        // The server's message explains an error better than a value that its body lacks.
        let is_error =
            self.reply.status >= 400 && !self.request.operation.expects_status(self.reply.status);
        let detail = match found.filter(|_| !is_error) {
            Some(value) => text
                .into_iter()
                .fold(redactor.clone(), Redactor::with_secrets_in)
                .redact(&value.into()),
            None => extract_error_message(text, redactor),
        };
        let expected = match &self.request.values {
            Some(values) => values.session_redactor().redact(&expected.into()),
            None => redactor.redact(&expected.into()),
        };
        let separator = if detail.is_empty() { "" } else { ": " };
        format!(
            "expected {expected}, got {status}{separator}{}",
            String::from_iter(detail.chars().take(MAX_QUOTED_CHARS))
        )
    }
}
