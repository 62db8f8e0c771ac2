//! Logs an identity in before the load, and whenever its token needs renewal.
//!
//! Invariant: one task sends all logins of an identity, so several are in flight only while a
//! renewal hangs.

mod attempt;

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{Login, LoginCredentials};
use fwit_quantities::units::{Micros, capitalize};

use super::authenticator::Authenticator;
use super::signature::SigningKey;
use super::token::MIN_LOGIN_INTERVAL;
use crate::environment::{Clock, Transport, TransportError, TransportResponse, with_timeout};
use crate::run_state::SharedRunState;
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

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Runs `work` while all tokens are renewed. If a login is rejected, `work` continues without.
    pub(crate) async fn while_logged_in<F: Future>(
        &self,
        work: F,
        on_rejected: impl FnOnce(),
    ) -> F::Output {
        if self.login().is_none() || self.session.login_result().error.is_some() {
            return work.await;
        }
        // In a list of their own, so that the steps of the work don't poll them.
        let identities = self.identities.with_own_token();
        let mut renewals: FuturesUnordered<_> =
            identities.map(|identity| self.auth_for(identity).keep_logged_in()).collect();
        match select(pin!(work), renewals.next()).await {
            Either::Left((output, _)) => output,
            Either::Right((_, work)) => {
                on_rejected();
                // The others stay logged in, for their cleanup.
                match select(work, pin!(renewals.count())).await {
                    Either::Left((output, _)) => output,
                    Either::Right((_, work)) => work.await,
                }
            }
        }
    }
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
        let Some(login) = self.protocol.login_for_key(key) else { return Ok(()) };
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

    /// Renews the token whenever that is due. Returns only if the server rejects a login.
    async fn keep_logged_in(self) {
        let Some(login) = self.login() else { return std::future::pending().await };
        let state = &self.identity.token;
        loop {
            let due = state.next_renewal_at();
            if self.identity.is_revoked() {
                return std::future::pending().await;
            }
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
                if state.next_renewal_at() == due { Poll::Pending } else { Poll::Ready(()) }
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
}
