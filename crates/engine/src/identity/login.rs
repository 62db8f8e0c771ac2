//! Gets an identity its token, for which its requests wait.

mod attempt;
mod renewal;

use fwit_quantities::units::{Micros, capitalize};

use super::authenticator::Authenticator;
use super::token::MIN_LOGIN_INTERVAL;
use crate::environment::{Clock, Transport, TransportError, TransportResponse};

/// How long the first login is retried after timeouts and server errors.
const FIRST_LOGIN_TIMEOUT: Micros = Micros(30_000_000);
/// It is given up sooner if no connection can be made.
const MIN_CONNECTION_ATTEMPTS: u32 = 3;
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
}
