//! Gets an identity its token, for which its requests wait.

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{Login, ProtocolRequest};
use fwit_plan::secret::{ForeignHeaders, ForeignText};
use fwit_plan::url_parts::split_origin_and_path;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, capitalize};

use super::authenticator::Authenticator;
use super::cookies::append_cookies;
use super::login_pages::LOGIN_FORM_AGAIN;
use super::token::MIN_LOGIN_INTERVAL;
use crate::environment::{
    Clock, RedirectMode, Transport, TransportError, TransportRequest, TransportResponse,
    with_timeout,
};
use crate::request::error_message::{failing_rule_message, failure_message};
use crate::request::exchange::MAX_REDIRECTS;
use crate::request::redirect_rules::{method_after_redirect, redirected_request};
use crate::workload::request_values::RequestValues;

/// How long the first login is retried after timeouts and server errors.
const FIRST_LOGIN_TIMEOUT: Micros = Micros(30_000_000);
/// It is given up sooner if no connection can be made.
const MIN_CONNECTION_ATTEMPTS: u32 = 3;
const TOKEN_POLL_INTERVAL: Micros = Micros(2_000);

const MAX_CONCURRENT_RENEWALS: usize = 3;

/// One login request and its result.
#[derive(Debug)]
pub(crate) struct LoginAttempt {
    pub base_url: String,
    /// It may contain the credentials and the token.
    pub response: Result<Option<TransportResponse>, TransportError>,
    pub error: Option<LoginError>,
}

#[derive(Debug)]
pub(crate) struct LoginError {
    pub message: String,
    /// Whether another attempt would fail too.
    pub is_permanent: bool,
}

impl<T: Transport, C: Clock> Authenticator<'_, T, C> {
    /// Waits briefly if the token was rejected and a new one is on its way.
    pub(crate) async fn wait_for_token(&self) {
        while self.identity.token.holds_requests(self.clock.now()) {
            self.clock.sleep_until(self.clock.now() + TOKEN_POLL_INTERVAL).await;
        }
    }

    /// Waits until the identity has all its credentials.
    pub(crate) async fn wait_until_ready(&self) {
        while !self.identity.is_usable()
            || self.login().is_some() && self.identity.token.current().is_none()
        {
            self.clock.sleep_until(self.clock.now() + TOKEN_POLL_INTERVAL).await;
        }
    }

    /// Obtains a token, unless the session has one that needs no renewal yet.
    pub(crate) async fn log_in(&self) -> Result<(), String> {
        let Some(login) = self.login() else { return Ok(()) };
        let mut deadline = self.clock.now() + FIRST_LOGIN_TIMEOUT;
        let max_connection_attempts =
            MIN_CONNECTION_ATTEMPTS.max(self.plan.cluster.nodes.len() as u32);
        let mut failed_connections = 0;
        let mut has_failed = false;
        while let Some(due) = self
            .identity
            .token
            .next_login_at()
            .filter(|due| has_failed || *due <= self.clock.now() + MIN_LOGIN_INTERVAL)
        {
            let rate_limit = &self.session.rate_limit;
            self.clock.sleep_until(due.max(rate_limit.paused_until())).await;
            let LoginAttempt { error: Some(error), response, .. } =
                self.attempt_login(login, 0).await
            else {
                rate_limit.record_accepted_request();
                break;
            };
            has_failed = true;
            // The logins of all clients pause together, and wait as long as some succeed.
            if self.identity.client.is_some()
                && let Ok(Some(reply @ TransportResponse { status: 429, .. })) = &response
                && rate_limit.try_pause(reply.retry_after, self.clock.now())
            {
                deadline = rate_limit.paused_until() + FIRST_LOGIN_TIMEOUT;
            }
            failed_connections = if response.is_err() { failed_connections + 1 } else { 0 };
            if error.is_permanent
                || failed_connections >= max_connection_attempts
                || self.clock.now() >= deadline
            {
                return Err(format!("{}.", capitalize(&error.message)));
            }
        }
        Ok(())
    }

    /// Logs in again. If that hangs, further attempts go to the next nodes. The earlier ones are
    /// not cancelled, because the server may only be slow.
    pub(super) async fn renew_token(&self, login: &Login) -> Option<LoginError> {
        let state = &self.identity.token;
        let mut attempts = FuturesUnordered::new();
        for sent in 0.. {
            if sent < MAX_CONCURRENT_RENEWALS {
                attempts.push(self.attempt_login(login, attempts.len()));
            }
            let delay = state.renewal_retry_delay(self.clock.now()).max(TOKEN_POLL_INTERVAL);
            while let Some(Some(LoginAttempt { error, .. })) =
                with_timeout(self.clock, delay, attempts.next()).await
            {
                if attempts.is_empty() || error.is_none() {
                    state.result.borrow_mut().retried += attempts.len() as u32;
                    return error;
                }
            }
        }
        None
    }

    /// Sends one login. It goes one node further for each failed or hanging attempt.
    pub(crate) async fn attempt_login(
        &self,
        login: &Login,
        hanging_attempts: usize,
    ) -> LoginAttempt {
        let state = &self.identity.token;
        let base_url = self.login_base_url(login, hanging_attempts);
        let key = self.session.api_key.as_deref().unwrap_or_default();
        let mut values = RequestValues::new(
            self.plan,
            self.session,
            self.identity,
            self.rng,
            self.clock.unix_time_ms(),
            None,
        );
        values.credentials = login.credentials().split(key).unwrap_or_default();
        let request = login.build_request(key, &values);
        values.keep_cells_secret();
        let sent = self.clock.now();
        state.record_attempt(sent);
        let response = with_timeout(
            self.clock,
            self.plan.load.timeout,
            self.send_login(login, &base_url, &request),
        )
        .await
        .transpose();
        state.record_attempt(self.clock.now());

        let result = match &response {
            Ok(Some(last)) => self.read_login_response(login, last, sent),
            _ => Err(LoginFailure::Temporary),
        };
        let response = response.map(|last| last.map(|last| last.reply));
        let error = result.err().map(|failure| {
            let redactor = values.redactor();
            let reason = match &response {
                Ok(Some(reply))
                    if let Some(rule) = login.failing_rule(&reply.as_protocol_response()) =>
                {
                    failing_rule_message(reply, rule, &redactor)
                }
                _ => failure_message(&response, &redactor),
            };
            failure.describe(&self.describe_login(login), &base_url, &reason)
        });
        if let Some(error) = &error {
            state.record_failed_login();
            state.result.borrow_mut().retried += u32::from(!error.is_permanent);
        }
        LoginAttempt { base_url, response, error }
    }

    pub(super) fn login_node(&self, login: &Login, hanging_attempts: usize) -> u16 {
        let nodes = &self.plan.cluster.nodes;
        let has_own_token = self.plan.logs_in_per_client(login);
        let first = self
            .identity
            .client
            .filter(|_| has_own_token)
            .map_or(0, |client| self.homes.node_of(client));
        let failures = self.identity.token.result.borrow().retried as usize + hanging_attempts;
        ((usize::from(first) + failures) % nodes.len().max(1)) as u16
    }

    fn login_base_url(&self, login: &Login, hanging_attempts: usize) -> String {
        let node =
            self.plan.cluster.nodes.get(usize::from(self.login_node(login, hanging_attempts)));
        let origin = login.origin().and_then(|origin| BaseUrl::parse(origin).ok());
        origin.as_ref().or(node.map(|node| &node.url)).map(ToString::to_string).unwrap_or_default()
    }

    fn describe_login(&self, login: &Login) -> String {
        match self.identity.client.filter(|_| self.plan.logs_in_per_client(login)) {
            Some(client) => {
                let client = self.session.inputs.client_in_whole_run(client);
                format!("the login of client {client} ({})", login.label())
            }
            None => format!("the login ({})", login.label()),
        }
    }

    /// Follows the redirects within the origin that no rule decides about. The response has the
    /// captured headers of all of them.
    async fn send_login(
        &self,
        login: &Login,
        base_url: &str,
        request: &ProtocolRequest<'_>,
    ) -> Result<LoginResponse, TransportError> {
        let (origin, prefix) = split_origin_and_path(base_url).unwrap_or((base_url, ""));
        let mut moved = None::<ProtocolRequest>;
        let mut earlier_headers = ForeignHeaders::default();
        let mut redirects = 0;
        let keeps_cookies = self.protocol.source_file().keeps_cookies_in_passes();
        loop {
            let (base, current) =
                moved.as_ref().map_or((base_url, request), |moved| (origin, moved));
            let call =
                TransportRequest::with_text(0, base, current).with_redirects(RedirectMode::Manual);
            self.session.count_sent_request();
            let mut reply =
                Authenticator { keeps_cookies, ..*self }.send_with_cookies(&call).await?;
            reply.headers.append(&earlier_headers);
            let is_decided = login.classify(&reply.as_protocol_response()).is_some();
            let location = reply
                .location
                .as_ref()
                .map(ForeignText::unmasked)
                .filter(|_| !is_decided && redirects < MAX_REDIRECTS);
            let next = location.and_then(|location| {
                let method =
                    method_after_redirect(base, current, reply.status, location, keeps_cookies)?;
                let (new_origin, path) = split_origin_and_path(location)?;
                (new_origin == origin).then(|| redirected_request(current, method, path))
            });
            if next.is_none() {
                let path = format!("{}{}", prefix.trim_end_matches('/'), request.path);
                let last_path = moved.as_ref().map_or(&*path, |moved| &moved.path);
                self.session.login_pages.record_login(&path, last_path, &reply);
                let is_login_form_again =
                    !is_decided && self.session.login_pages.is_refusal(&path, last_path, &reply);
                return Ok(LoginResponse { reply, is_login_form_again });
            }
            moved = next;
            earlier_headers = reply.headers;
            redirects += 1;
        }
    }

    /// Stores the token of a successful login, which was sent at `sent`.
    fn read_login_response(
        &self,
        login: &Login,
        response: &LoginResponse,
        sent: Micros,
    ) -> Result<(), LoginFailure> {
        let state = &self.identity.token;
        let reply = &response.reply;
        if let Some(pause) = reply.retry_after {
            state.postpone_login(
                self.clock.now() + pause.min(self.session.rate_limit.max_wait.get()),
            );
        }
        match (login.classify(&reply.as_protocol_response()), reply.status) {
            _ if response.is_login_form_again => return Err(LoginFailure::FormAgain),
            (Some(RequestOutcome::Ok), _) | (None, 200..300) => {}
            (
                Some(
                    RequestOutcome::Unavailable
                    | RequestOutcome::RateLimited
                    | RequestOutcome::NotLeader,
                ),
                _,
            )
            | (None, ..400 | 408 | 421 | 425 | 429 | 500..) => return Err(LoginFailure::Temporary),
            _ => return Err(LoginFailure::Rejected),
        }
        // A cookie may be from an earlier request.
        let cookies = self.cookies.borrow().list();
        if login.token_place().is_none() && cookies.is_empty() {
            return Err(LoginFailure::NoCookie);
        }
        let mut headers = reply.headers.clone();
        append_cookies(self.cookies, &mut headers);
        let (token, lifetime) = login
            .read_token(reply.unmasked_text(), headers.unmasked(), self.clock.unix_time_ms())
            .map_err(LoginFailure::NoToken)?;
        match self.plan.logs_in_per_client(login) {
            true => self.session.add_secret(self.identity, "token", &token),
            false => self.session.add_shared_token(&token),
        }
        state.record_login(token, lifetime, sent, self.clock.now());
        Ok(())
    }
}

/// The last response to a login.
struct LoginResponse {
    reply: TransportResponse,
    is_login_form_again: bool,
}

enum LoginFailure {
    Temporary,
    Rejected,
    FormAgain,
    NoCookie,
    /// Contains what is missing.
    NoToken(String),
}

impl LoginFailure {
    /// `reason` describes the response, or why there is none.
    fn describe(&self, login: &str, base_url: &str, reason: &str) -> LoginError {
        let message = match self {
            LoginFailure::Temporary => format!("{login} at {base_url} failed: {reason}"),
            LoginFailure::Rejected => format!(
                "{login} was rejected with “{reason}”. Check the credentials. If the login creates a token whose name must be new, put ${{run}} into that name"
            ),
            LoginFailure::FormAgain => {
                format!("{login} was rejected: {LOGIN_FORM_AGAIN}. Check the credentials")
            }
            LoginFailure::NoCookie => format!(
                "{login} succeeded, but set no cookie. If its response has a token, add “token” to the login"
            ),
            LoginFailure::NoToken(missing) => {
                format!("{login} succeeded, but {missing}. Correct “token” in the protocol")
            }
        };
        LoginError { message, is_permanent: !matches!(self, LoginFailure::Temporary) }
    }
}
