//! Logs in before the load and whenever the token needs renewal, and adds the token to requests.
//!
//! Invariant: one task sends all logins, so several are in flight only while a renewal hangs.

use std::borrow::Cow;
use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::{
    EventStreamKind, EventSubscription, Login, LoginCredentials, Protocol, ProtocolRequest,
};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::request_values::RequestValues;
use super::session::WorkloadSession;
use super::signature::SigningKey;
use super::token::MIN_LOGIN_INTERVAL;
use crate::environment::{
    Clock, Transport, TransportError, TransportRequest, TransportResponse, with_timeout,
};
use crate::request::error_message::failure_message;
use crate::start_error::RunStartError;

/// How long the first login is retried after timeouts and server errors.
const FIRST_LOGIN_TIMEOUT: Micros = Micros(30_000_000);
/// It is given up sooner if no connection can be made.
const MIN_CONNECTION_ATTEMPTS: u32 = 3;
const MAX_CONCURRENT_RENEWALS: usize = 3;
const TOKEN_POLL_INTERVAL: Micros = Micros(2_000);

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

/// Authenticates the requests of a run.
#[derive(Debug)]
pub struct Authenticator<'a, T, C> {
    pub(crate) plan: &'a Plan,
    pub(crate) protocol: &'a Protocol,
    pub(crate) session: &'a WorkloadSession,
    pub(crate) transport: &'a T,
    pub(crate) clock: &'a C,
    /// For the generated values of logins.
    pub(crate) rng: &'a RefCell<RandomStream>,
}

impl<'a, T: Transport, C: Clock> Authenticator<'a, T, C> {
    /// The login that this run sends.
    pub fn login(&self) -> Option<&'a Login> {
        self.protocol.login_for_key(self.session.api_key.as_deref())
    }

    /// Sends a request, with the token or the signature if the protocol has one.
    pub(crate) fn send(
        self,
        call: &'a TransportRequest<'a>,
    ) -> impl Future<Output = Result<TransportResponse, TransportError>> + 'a {
        self.session.sent_requests.update(|count| count + 1);
        // Redirects that the transport follows may lead anywhere.
        match (self.protocol.signs_requests() || self.login().is_some())
            && !call.follows_any_redirect()
        {
            true => Either::Left(Box::pin(self.send_authorized(call))),
            false => Either::Right(self.transport.send(call)),
        }
    }

    async fn send_authorized(
        self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        let token = self.session.token.current();
        let token_header =
            token.as_ref().and_then(|token| self.protocol.token_header(&token.value));
        let signing_key =
            self.session.api_key.as_deref().filter(|_| self.protocol.signs_requests());
        let headers = match (signing_key, token_header) {
            (Some(key), _) => SigningKey::parse(key)
                .and_then(|key| key.sign(call.base, call.request, self.clock.unix_time_ms()))
                .map_err(TransportError::Network)?,
            (None, Some((name, value))) => call.request.headers.with_header(name, value),
            (None, None) => return self.transport.send(call).await,
        };
        let request = ProtocolRequest {
            path: Cow::Borrowed(&call.request.path),
            body: Cow::Borrowed(&call.request.body),
            binary_body: call.request.binary_body.clone(),
            headers: Cow::Owned(headers),
            ..*call.request
        };
        self.transport.send(&TransportRequest { request: &request, ..*call }).await
    }

    /// The secret for an event stream's URL: the token if there is a login, otherwise the API key.
    pub(crate) fn subscription_key(&self) -> Option<String> {
        if self.transport.sends_websocket_headers() && self.protocol.stream_accepts_key_header() {
            return None;
        }
        match self.login() {
            Some(_) => self.session.token.current().map(|token| token.value.clone()),
            None => self.session.api_key.clone(),
        }
    }

    pub(crate) fn stream_needs_http(&self) -> bool {
        self.session.api_key.is_some() && self.protocol.stream_uses_http_with_key()
    }

    /// Adds the login's token to the headers of a subscription, and chooses a stream that can send
    /// it.
    pub(crate) fn authorize_subscription(
        &self,
        mut stream: EventSubscription,
    ) -> EventSubscription {
        if self.stream_needs_http() {
            stream.kind = EventStreamKind::Json;
        }
        if let Some((name, value)) =
            self.session.token.current().and_then(|token| self.protocol.token_header(&token.value))
        {
            stream.headers = stream.headers.with_header(name, value);
        }
        stream
    }

    /// Waits briefly if the token was rejected and a new one is on its way.
    pub(crate) async fn wait_for_token(&self) {
        while self.session.token.holds_requests(self.clock.now()) {
            self.clock.sleep_until(self.clock.now() + TOKEN_POLL_INTERVAL).await;
        }
    }

    /// Waits until the first login has succeeded, if the protocol has one.
    pub(crate) async fn wait_for_first_token(&self) {
        while self.login().is_some() && self.session.token.current().is_none() {
            self.clock.sleep_until(self.clock.now() + TOKEN_POLL_INTERVAL).await;
        }
    }

    /// Checks that the user has supplied the data files, the credentials, and the consent to send
    /// them to the login's origin.
    pub(crate) fn check_inputs(&self) -> Result<(), RunStartError> {
        if let Some(message) = self.session.inputs.missing_file_message(self.protocol) {
            return Err(RunStartError::Preparation(message));
        }
        let key = self.session.api_key.as_deref();
        if let Some(key) = key.filter(|_| self.protocol.signs_requests()) {
            SigningKey::parse(key).map_err(RunStartError::Preparation)?;
        }
        let Some(login) = self.login() else { return Ok(()) };
        let needed = match login.credentials() {
            LoginCredentials::Key if key.is_none() => Some("a secret"),
            LoginCredentials::UserAndPassword if !key.is_some_and(|key| key.contains(':')) => {
                Some("credentials in the form user:password")
            }
            kind @ LoginCredentials::UserPasswordAndSecret
                if key.and_then(|key| kind.split(key)).is_none() =>
            {
                Some("credentials in the form user:password:client_secret")
            }
            _ => None,
        };
        if let Some(needed) = needed {
            return Err(RunStartError::Preparation(format!(
                "The login needs {needed}. Use the form's Credentials field, or --key-env."
            )));
        }
        let Some(origin) = login.origin().and_then(|origin| BaseUrl::parse(origin).ok()) else {
            return Ok(());
        };
        let is_node = self
            .plan
            .cluster
            .nodes
            .iter()
            .any(|node| node.url.without_path() == origin.without_path());
        match is_node || self.session.inputs.is_confirmed(&origin) {
            true => Ok(()),
            false => Err(RunStartError::UntrustedLogin(origin.origin())),
        }
    }

    /// Obtains a token, unless the session has one that needs no renewal yet.
    pub(crate) async fn log_in(&self) -> Result<(), RunStartError> {
        let Some(login) = self.login() else { return Ok(()) };
        let deadline = self.clock.now() + FIRST_LOGIN_TIMEOUT;
        let max_connection_attempts =
            MIN_CONNECTION_ATTEMPTS.max(self.plan.cluster.nodes.len() as u32);
        let (mut failed_connections, mut has_failed) = (0, false);
        while let Some(due) = self
            .session
            .token
            .next_login_at()
            .filter(|due| has_failed || *due <= self.clock.now() + MIN_LOGIN_INTERVAL)
        {
            self.clock.sleep_until(due).await;
            let LoginAttempt { error: Some(error), response, .. } =
                self.attempt_login(login, 0).await
            else {
                break;
            };
            has_failed = true;
            failed_connections = if response.is_err() { failed_connections + 1 } else { 0 };
            if error.is_permanent
                || failed_connections >= max_connection_attempts
                || self.clock.now() >= deadline
            {
                return Err(RunStartError::Preparation(format!(
                    "{}.",
                    fwit_quantities::units::capitalize(&error.message)
                )));
            }
        }
        Ok(())
    }

    /// Renews the token whenever that is due. Returns only if the server rejects a login.
    pub(crate) async fn keep_logged_in(&self) {
        let Some(login) = self.login() else { return std::future::pending().await };
        let state = &self.session.token;
        loop {
            let due = state.next_login_at();
            if due.is_some_and(|due| due <= self.clock.now()) {
                if let Some(LoginError { message, is_permanent: true }) =
                    self.renew_token(login).await
                {
                    state.result.borrow_mut().error = Some(message);
                    return;
                }
                continue;
            }
            let has_changed = poll_fn(|context| {
                state.waker.register(context.waker());
                if state.next_login_at() == due { Poll::Pending } else { Poll::Ready(()) }
            });
            match due {
                Some(due) => {
                    select(pin!(self.clock.sleep_until(due)), pin!(has_changed)).await;
                }
                None => has_changed.await,
            }
        }
    }

    /// Logs in again. If that hangs, further attempts go to the next nodes. The earlier ones are
    /// not cancelled, because the server may only be slow.
    async fn renew_token(&self, login: &Login) -> Option<LoginError> {
        let (state, mut attempts) = (&self.session.token, FuturesUnordered::new());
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

    /// Runs `work` while the token is renewed. If a login is rejected, `work` continues without.
    pub(crate) async fn while_logged_in<F: Future>(
        &self,
        work: F,
        on_rejected: impl FnOnce(),
    ) -> F::Output {
        if self.session.login_result().error.is_some() {
            return work.await;
        }
        // In a list of its own, so that the steps of the work don't poll it.
        let mut renewal: FuturesUnordered<_> = std::iter::once(self.keep_logged_in()).collect();
        match select(pin!(work), renewal.next()).await {
            Either::Left((output, _)) => output,
            Either::Right((_, work)) => {
                on_rejected();
                work.await
            }
        }
    }

    /// Sends one login. It goes one node further for each failed or hanging attempt.
    pub(crate) async fn attempt_login(
        &self,
        login: &Login,
        hanging_attempts: usize,
    ) -> LoginAttempt {
        let (state, nodes) = (&self.session.token, &self.plan.cluster.nodes);
        let node = nodes
            .get((state.result.borrow().retried as usize + hanging_attempts) % nodes.len().max(1));
        let origin = login.origin().and_then(|origin| BaseUrl::parse(origin).ok());
        let base_url = origin
            .as_ref()
            .or(node.map(|node| &node.url))
            .map(ToString::to_string)
            .unwrap_or_default();
        let key = self.session.api_key.as_deref().unwrap_or_default();
        let mut values =
            RequestValues::new(self.plan, self.session, self.rng, self.clock.unix_time_ms(), None);
        values.credentials = login.credentials().split(key).unwrap_or_default();
        let request = login.build_request(key, &values);
        let call = TransportRequest::with_text(0, &base_url, &request);
        let sent = self.clock.now();
        state.record_attempt(sent);
        self.session.sent_requests.update(|count| count + 1);
        let response = with_timeout(self.clock, self.plan.load.timeout, self.transport.send(&call))
            .await
            .transpose();
        state.record_attempt(self.clock.now());
        let (mut token, mut is_permanent) = (None, false);
        if let Ok(Some(reply)) = &response {
            if let Some(pause) = reply.retry_after {
                state.postpone_login(
                    self.clock.now() + pause.min(self.session.rate_limit.max_wait.get()),
                );
            }
            let is_success = (200..300).contains(&reply.status);
            token = is_success.then(|| {
                login.read_token(reply.text.as_deref(), &reply.headers, self.clock.unix_time_ms())
            });
            is_permanent = is_success
                || (400..500).contains(&reply.status)
                    && ![408, 421, 425, 429].contains(&reply.status);
        }
        let label = login.label();
        let message = match token {
            Some(Ok((token, lifetime))) => {
                self.session.secrets.borrow_mut().add_token(&token);
                state.record_login(token, lifetime, sent, self.clock.now());
                return LoginAttempt { base_url, response, error: None };
            }
            Some(Err(missing)) => format!(
                "the login ({label}) succeeded, but {missing}. Correct “token” in the protocol"
            ),
            None if is_permanent => format!(
                "the login ({label}) was rejected with “{}”. Check the credentials. If the login creates a token whose name must be new, put ${{run}} into that name",
                failure_message(&response, &|text| values.mask(text))
            ),
            None => {
                format!(
                    "the login ({label}) at {base_url} failed: {}",
                    failure_message(&response, &|text| values.mask(text))
                )
            }
        };
        state.record_failed_login();
        state.result.borrow_mut().retried += u32::from(!is_permanent);
        LoginAttempt { base_url, response, error: Some(LoginError { message, is_permanent }) }
    }
}
