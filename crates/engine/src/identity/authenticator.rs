//! Adds an identity's credentials to its requests. No transport knows an API key.

mod cookies;
mod subscriptions;

use std::cell::RefCell;
use std::rc::Rc;

use futures_util::future::Either;
use fwit_plan::plan::Plan;
use fwit_plan::protocol::{Login, Protocol, RequestHeaders};
use fwit_stats::random::RandomStream;

use super::signature::SigningKey;
use super::state::Identity;
use crate::environment::{Clock, Transport, TransportError, TransportRequest, TransportResponse};
use crate::workload::session::WorkloadSession;

/// Added to the index of a protocol's set of headers if the set also has the run's key.
const WITH_KEY_INDEX: u16 = 1 << 15;

/// A request's headers with the run's API key. `None` if the protocol has no header for it.
pub fn with_api_key(
    protocol: &Protocol,
    headers: &RequestHeaders,
    key: &str,
) -> Option<RequestHeaders> {
    let (name, value) = protocol.token_header(key)?;
    let index = headers.index.map(|index| index | WITH_KEY_INDEX);
    Some(RequestHeaders { index, ..headers.with_credential(name, value) })
}

/// Authenticates the requests of one identity.
#[derive(Debug)]
pub struct Authenticator<'a, T, C> {
    pub(crate) plan: &'a Plan,
    pub(crate) protocol: &'a Protocol,
    pub(crate) session: &'a WorkloadSession,
    pub(crate) transport: &'a T,
    pub(crate) clock: &'a C,
    /// For the generated values of logins.
    pub(crate) rng: &'a RefCell<RandomStream>,
    pub(crate) identity: &'a Identity,
    /// Whether the requests belong to a client's setup or teardown, which the run's key authorizes.
    pub(crate) is_client_step: bool,
}

enum Credential<'a> {
    RunKey(&'a str),
    ClientKey(String),
    Token(String),
}

impl<'a, T: Transport, C: Clock> Authenticator<'a, T, C> {
    /// The login that gets this identity's token or cookies.
    pub(crate) fn login(&self) -> Option<&'a Login> {
        let login = self.protocol.login_for_key(self.session.api_key.as_deref())?;
        (self.identity.client.is_some() || !self.plan.logs_in_per_client(login)).then_some(login)
    }

    fn credential(&self) -> Option<Credential<'a>> {
        let run_key = self.session.key_outside_login(self.plan);
        if let Some(key) = run_key.filter(|_| self.is_client_step) {
            return Some(Credential::RunKey(key));
        }
        if let Some(key) = self.identity.own_key().filter(|_| !self.is_client_step) {
            return Some(Credential::ClientKey(String::clone(&key)));
        }
        if self.login().is_some_and(|login| login.token_place().is_some()) {
            return Some(Credential::Token(self.identity.token.current()?.value.clone()));
        }
        run_key.map(Credential::RunKey)
    }

    /// Sends a request with the identity's credentials.
    pub(crate) fn send(
        self,
        call: &'a TransportRequest<'a>,
    ) -> impl Future<Output = Result<TransportResponse, TransportError>> + 'a {
        self.session.count_sent_request();
        // Redirects that the transport follows may lead anywhere.
        match self.session.has_credentials(self.protocol) && !call.follows_any_redirect() {
            true => Either::Left(Box::pin(self.send_authorized(call))),
            false => Either::Right(self.transport.send(call)),
        }
    }

    async fn send_authorized(
        self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        let headers = match self.signed_headers(call) {
            Some(signed) => Some(Rc::new(signed.map_err(TransportError::Network)?)),
            None => self.with_credential(&call.request.headers),
        };
        let request =
            call.request.with_headers(headers.as_deref().unwrap_or(&call.request.headers));
        self.send_with_cookies(&TransportRequest { request: &request, ..*call }).await
    }

    /// `None` unless the protocol signs requests and there is a key.
    fn signed_headers(
        &self,
        call: &TransportRequest<'_>,
    ) -> Option<Result<RequestHeaders, String>> {
        let sign = |key: &str| {
            SigningKey::parse(key)?.sign(call.base, call.request, self.clock.unix_time_ms())
        };
        if !self.protocol.signs_requests() {
            return None;
        }
        match self.credential()? {
            Credential::RunKey(key) => Some(sign(key)),
            Credential::ClientKey(key) => Some(sign(&key)),
            Credential::Token(_) => None,
        }
    }

    /// `None` if there is nothing to add.
    fn with_credential(&self, headers: &RequestHeaders) -> Option<Rc<RequestHeaders>> {
        let name = &self.protocol.source_file().auth.as_ref()?.header;
        // A step may choose its key itself.
        if self.is_client_step && headers.get(name).is_some() {
            return None;
        }
        let authorized = match self.credential()? {
            Credential::RunKey(key) => return self.with_run_key(headers, key),
            Credential::ClientKey(key) => {
                headers.with_credential(name, self.protocol.token_header(&key)?.1)
            }
            Credential::Token(token) => {
                headers.with_header(name, self.protocol.token_header(&token)?.1)
            }
        };
        Some(Rc::new(authorized))
    }

    fn with_run_key(&self, headers: &RequestHeaders, key: &str) -> Option<Rc<RequestHeaders>> {
        self.session
            .headers_with_key
            .get_or_build(headers, || with_api_key(self.protocol, headers, key))
    }
}
