//! Adds an identity's credentials to its requests. No transport knows an API key.

use std::cell::{LazyCell, RefCell};
use std::rc::Rc;
use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use fwit_plan::data::COOKIE;
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::{
    EventStreamKind, EventSubscription, Login, Protocol, ProtocolRequest, RequestHeaders,
    SET_COOKIE,
};
use fwit_plan::secret::{is_literal_secret, is_secret_header};
use fwit_plan::url_parts::{UrlParts, split_origin_and_path};
use fwit_stats::random::RandomStream;

use super::cookies::SharedJar;
use super::state::Identity;
use crate::cluster::home_nodes::HomeNodes;
use crate::cluster::topology::ClusterTopology;
use crate::environment::{Clock, Transport, TransportError, TransportRequest, TransportResponse};
use crate::start_error::RunStartError;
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

/// Adds `Origin` and `Referer` for the node at `base`. `None` if there is nothing to add, as in a
/// browser, which sends its own.
fn with_paths_on_node(base: &str, headers: &RequestHeaders) -> Option<RequestHeaders> {
    if headers.paths_on_node.is_empty() || cfg!(target_arch = "wasm32") {
        return None;
    }
    let origin = origin_as_named(split_origin_and_path(base)?.0, headers);
    Some(headers.paths_on_node.iter().fold(headers.clone(), |all, (name, path)| {
        all.with_header(name, format!("{origin}{path}"))
    }))
}

/// A `Host` header gives the server another name.
fn origin_as_named(origin: &str, headers: &RequestHeaders) -> String {
    match (headers.get("host"), UrlParts::new(origin).scheme) {
        (Some(host), Some(scheme)) => format!("{scheme}://{host}"),
        _ => origin.into(),
    }
}

/// Authenticates the requests of one identity.
#[derive(Debug)]
pub(crate) struct Authenticator<'a, T, C> {
    pub(crate) plan: &'a Plan,
    pub(crate) protocol: &'a Protocol,
    pub(crate) session: &'a WorkloadSession,
    pub(crate) transport: &'a T,
    pub(crate) clock: &'a C,
    pub(crate) homes: &'a HomeNodes,
    pub(crate) topology: &'a RefCell<ClusterTopology>,
    /// For the generated values of logins.
    pub(crate) rng: &'a RefCell<RandomStream>,
    pub(crate) identity: &'a Identity,
    pub(crate) cookies: &'a SharedJar,
    /// Whether the jar gets the cookies of all responses, and not only of a login or a client step.
    pub(crate) keeps_cookies: bool,
    /// Whether the requests belong to a client's setup or teardown, which the run's key authorizes.
    pub(crate) is_client_step: bool,
    /// Whether the requests go without credentials, whatever their address.
    pub(crate) is_anonymous: bool,
}

// Deriving these would require them of the transport and the clock.
impl<T, C> Clone for Authenticator<'_, T, C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T, C> Copy for Authenticator<'_, T, C> {}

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

    /// The header to which [`Self::send`] adds a key, a token or a signature, if it adds any.
    pub(crate) fn credential_header(&self) -> Option<&'a str> {
        let auth = self.protocol.source_file().auth.as_ref()?;
        self.credential().map(|_| auth.header.as_str())
    }

    /// Sends a request with the identity's credentials.
    pub(crate) async fn send(
        self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        self.session.count_sent_request();
        if self.is_anonymous || self.topology.borrow().is_anonymous_address(call.address) {
            return Box::pin(self.send_anonymously(call)).await;
        }
        let adds_headers = self.session.has_credentials(self.protocol)
            || self.stores_cookies()
            || !self.cookies.borrow().is_empty()
            || !call.request.headers.paths_on_node.is_empty();
        match adds_headers && call.takes_credentials() {
            true => Box::pin(self.send_authorized(call)).await,
            false => self.transport.send(call).await,
        }
    }

    /// Also leaves out the credentials that are written into the request's own headers.
    async fn send_anonymously(
        self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        let key_header = self.protocol.source_file().auth.as_ref().map(|auth| &auth.header);
        let mut list = call.request.headers.list.clone();
        list.retain(|(name, value)| {
            !is_secret_header(name)
                && !is_literal_secret(name, value)
                && key_header.is_none_or(|header| !header.eq_ignore_ascii_case(name))
        });
        let headers = RequestHeaders {
            captured: call.request.headers.captured.clone(),
            is_anonymous: true,
            ..RequestHeaders::new(None, list)
        };
        let request = call.request.with_headers(&headers);
        self.transport.send(&TransportRequest { request: &request, ..*call }).await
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

    /// Checks that the user has supplied the data files, the credentials, and the consent to send
    /// them to the login's origin.
    pub(crate) fn check_inputs(&self) -> Result<(), RunStartError> {
        let missing_file = self.session.inputs.missing_file_message(self.protocol);
        if let Some(message) = missing_file.or_else(|| self.protocol.describe_missing_secrets()) {
            return Err(RunStartError::Preparation(message));
        }
        let key = self.session.api_key.as_deref();
        if let Some(key) = key.filter(|_| self.protocol.signs_requests()) {
            SigningKey::parse(key).map_err(RunStartError::Preparation)?;
        }
        let Some(login) = self.protocol.login_for_key(key) else { return Ok(()) };
        if let Some(needed) = login.credentials().describe_missing(key) {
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
}

/// MinIO and most other stores accept this region.
const DEFAULT_REGION: &str = "us-east-1";

/// The parts of an API key `ACCESS_KEY:SECRET[:REGION[:SESSION_TOKEN]]`.
pub(super) struct SigningKey<'a> {
    credentials: Credentials,
    region: &'a str,
}

impl<'a> SigningKey<'a> {
    pub fn parse(key: &'a str) -> Result<SigningKey<'a>, String> {
        let mut parts = key.splitn(4, ':');
        let [Some(access_key), Some(secret), region, token] =
            std::array::from_fn(|_| parts.next().filter(|part| !part.is_empty()))
        else {
            return Err(
                "For S3, write the key as ACCESS_KEY:SECRET or ACCESS_KEY:SECRET:REGION.".into()
            );
        };
        let credentials = Credentials::new(access_key, secret, token.map(Into::into), None, "fwit");
        Ok(SigningKey { credentials, region: region.unwrap_or(DEFAULT_REGION) })
    }

    /// The request's headers, and those of its signature. `base` is the node's URL.
    fn sign(
        self,
        base: &str,
        request: &ProtocolRequest<'_>,
        unix_time_ms: i64,
    ) -> Result<RequestHeaders, String> {
        let failed =
            |error: &dyn std::fmt::Display| format!("the request can't be signed: {error}");
        // Unlike other services, S3 signs the path exactly as it is sent.
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        let identity = self.credentials.into();
        let params = SigningParams::builder()
            .identity(&identity)
            .region(self.region)
            .name("s3")
            .time(UNIX_EPOCH + Duration::from_millis(unix_time_ms.unsigned_abs()))
            .settings(settings)
            .build()
            .map_err(|error| failed(&error))?;
        let url = format!("{}{}", base.trim_end_matches('/'), request.path);
        let headers = request.headers.list.iter().map(|(name, value)| (&**name, &**value));
        let body = SignableBody::Bytes(request.body_bytes());
        let signature = SignableRequest::new(request.method.name(), url, headers, body)
            .and_then(|signable| sign(signable, &params.into()))
            .map_err(|error| failed(&error))?;
        let added = signature.output().headers();
        Ok(added.fold((*request.headers).clone(), |all, (name, value)| {
            all.with_header(name, value.into())
        }))
    }
}

impl<T: Transport, C: Clock> Authenticator<'_, T, C> {
    /// The secret for an event stream's URL.
    pub(crate) fn subscription_key(&self) -> Option<String> {
        if self.transport.sends_websocket_headers() && self.protocol.stream_accepts_key_header() {
            return None;
        }
        Some(match self.credential()? {
            Credential::RunKey(key) => key.into(),
            Credential::ClientKey(secret) | Credential::Token(secret) => secret,
        })
    }

    pub(crate) fn stream_needs_http(&self) -> bool {
        let has_key = self.session.api_key.is_some() || self.identity.own_key().is_some();
        has_key && self.protocol.stream_uses_http_with_key()
    }

    /// Adds the credentials to a subscription at a node, and chooses a stream that can send them.
    pub(crate) fn authorize_subscription(
        &self,
        base: &BaseUrl,
        mut stream: EventSubscription,
    ) -> EventSubscription {
        if self.stream_needs_http() {
            stream.kind = EventStreamKind::Json;
        }
        if let Some(headers) =
            self.with_credential(&stream.headers).filter(|_| !self.protocol.signs_requests())
        {
            stream.headers = Rc::unwrap_or_clone(headers);
        }
        let url = self.cookie_url(&base.to_string(), &stream.path, &stream.headers);
        if let Some(headers) = self.with_cookies(&url, &stream.headers) {
            stream.headers = headers;
        }
        stream
    }

    pub(super) async fn send_with_cookies(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        let page_headers = with_paths_on_node(call.base, &call.request.headers);
        let request =
            call.request.with_headers(page_headers.as_ref().unwrap_or(&call.request.headers));
        let call = &TransportRequest { request: &request, ..*call };
        let has_cookies = !self.cookies.borrow().is_empty();
        if !has_cookies && !self.stores_cookies() {
            return self.transport.send(call).await;
        }
        // Most flows get no cookies, and so need no URL.
        let url =
            LazyCell::new(|| self.cookie_url(call.base, &call.request.path, &call.request.headers));
        let headers = has_cookies.then(|| self.with_cookies(&url, &call.request.headers)).flatten();
        let request = call.request.with_headers(headers.as_ref().unwrap_or(&call.request.headers));
        let reply = self.transport.send(&TransportRequest { request: &request, ..*call }).await?;
        // A logout clears the cookie, but the check needs to know whether the old one still works.
        if self.identity.is_revoked() || !self.stores_cookies() {
            return Ok(reply);
        }
        for (_, header) in reply
            .headers
            .unmasked()
            .iter()
            .filter(|(name, _)| name.eq_ignore_ascii_case(SET_COOKIE))
        {
            if Rc::ptr_eq(self.cookies, &self.identity.cookies) {
                self.identity.record_cookie(&url, header, self.protocol.keeps_cookies());
            }
            if let Some((name, value)) = self.cookies.borrow_mut().store(&url, header) {
                self.session.add_secret(
                    self.identity,
                    &format!("cookie {name}"),
                    value.trim_matches('"'),
                );
            }
        }
        Ok(reply)
    }

    fn stores_cookies(&self) -> bool {
        self.keeps_cookies
            || self.is_client_step && self.protocol.source_file().keeps_cookies_in_passes()
    }

    /// The URL by which the jar knows a request. The nodes are one site, with the first one's name.
    fn cookie_url(&self, base: &str, path: &str, headers: &RequestHeaders) -> String {
        let Some((origin, prefix)) = split_origin_and_path(base) else { return String::new() };
        let nodes = &self.plan.cluster.nodes;
        let is_node = nodes.iter().any(|node| node.url.origin() == origin);
        let site = nodes
            .first()
            .filter(|_| is_node)
            .map_or_else(|| origin.into(), |node| node.url.origin());
        let site = origin_as_named(&site, headers);
        format!("{site}{}{path}", prefix.trim_end_matches('/'))
    }

    /// The jar's cookies follow those that the request has already. Unless the plan asks for a jar,
    /// they don't compete with a written cookie of the same name.
    fn with_cookies(&self, url: &str, headers: &RequestHeaders) -> Option<RequestHeaders> {
        let supplied = self.session.inputs.secret_headers.0.iter();
        let written = headers
            .list
            .iter()
            .chain(supplied)
            .filter(|(name, _)| name.eq_ignore_ascii_case(COOKIE));
        let pairs = written.flat_map(|(_, value)| value.split(';'));
        let written_names = pairs.filter_map(|pair| Some(pair.split_once('=')?.0.trim()));
        let left_out = Vec::from_iter(written_names.filter(|_| !self.protocol.keeps_cookies()));
        let cookies = self.cookies.borrow().header_for(url, &left_out)?;
        let all = headers
            .get(COOKIE)
            .map_or_else(|| cookies.clone(), |fixed| format!("{fixed}; {cookies}"));
        Some(headers.with_credential(COOKIE, all))
    }
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use fwit_plan::protocol::HttpMethod;

    use super::*;

    /// The examples of “Signature Calculations for the Authorization Header: Transferring Payload
    /// in a Single Chunk” in the Amazon S3 API Reference.
    #[test]
    fn signatures_equal_the_examples_of_aws() {
        let key = "AKIAIOSFODNN7EXAMPLE:wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
        let put_headers = [
            ("Date", "Fri, 24 May 2013 00:00:00 GMT"),
            ("x-amz-storage-class", "REDUCED_REDUNDANCY"),
        ];
        for (method, path, headers, body, signature) in [
            (
                HttpMethod::Get,
                "/test.txt",
                &[("Range", "bytes=0-9")][..],
                "",
                "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
            ),
            (
                HttpMethod::Put,
                "/test%24file.text",
                &put_headers,
                "Welcome to Amazon S3.",
                "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
            ),
            (
                HttpMethod::Get,
                "/?max-keys=2&prefix=J",
                &[],
                "",
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
            ),
        ] {
            let list =
                headers.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
            let headers = Cow::Owned(RequestHeaders::new(None, list));
            let request = ProtocolRequest {
                method,
                headers,
                body: body.into(),
                ..ProtocolRequest::get(path)
            };
            let signed = SigningKey::parse(key)
                .unwrap()
                .sign("https://examplebucket.s3.amazonaws.com", &request, 1_369_353_600_000)
                .unwrap();
            let (_, value) = signed.list.iter().find(|(name, _)| name == "authorization").unwrap();
            assert!(value.ends_with(&format!("Signature={signature}")), "{path}: {value}");
        }
    }

    #[test]
    fn a_key_may_have_a_region_and_a_session_token() {
        let key = SigningKey::parse("id:secret:garage:a:b").unwrap();
        assert_eq!((key.region, key.credentials.session_token()), ("garage", Some("a:b")));
        assert!(["id", "id:", ":secret"].iter().all(|key| SigningKey::parse(key).is_err()));
    }
}
