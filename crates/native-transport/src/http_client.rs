//! The HTTP client of one thread: reuses connections, follows redirects and reads responses.

use crate::body::{BodyMemoryBudget, BodyTextReader, BudgetedBuffer, ExceededBodyLimit};
use crate::clock::NativeClock;
use crate::connection::IdleConnection;
use crate::connection::OriginEndpoint;
use crate::connection::{HttpConnection, format_error_chain};
use crate::headers::ResponseHeaders;
use crate::resource_exhaustion::ExhaustedResource;
use crate::transport::CertificateAdvice;
use crate::{headers, trace};
use bytes::Bytes;
use fwit_engine::environment::{
    Clock as _, MAX_BODY_BYTES, TimingAvailability, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{self, HttpMethod, RequestHeaders};
use fwit_plan::secret::ApiKeyRedactor;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Request, Response};
use rustls::ClientConfig;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

const MAX_REDIRECTS: usize = 5;

/// After this time without a request, the runtime may not have noticed yet that the node has closed
/// a connection.
const IDLE_RECHECK_THRESHOLD: Micros = Micros(1_000);

/// A connection is not used in the last second before the node closes it.
const KEEP_ALIVE_MARGIN: Micros = Micros(1_000_000);

/// The settings that each sender thread needs.
#[derive(Clone, Debug)]
pub(crate) struct HttpClientSettings {
    pub(crate) clock: NativeClock,
    pub(crate) tls: Option<Arc<ClientConfig>>,
    /// The same for WebSockets, which need HTTP/1.1.
    pub(crate) websocket_tls: Option<Arc<ClientConfig>>,
    pub(crate) certificate_advice: Option<Arc<dyn CertificateAdvice>>,
    /// Counts the response bytes that all threads buffer.
    pub(crate) memory: BodyMemoryBudget,
    /// Redacts the API key.
    pub(crate) redactor: ApiKeyRedactor,
    /// Name and value of the header that carries the API key.
    pub(crate) auth: Option<(String, String)>,
    /// Name of the header in which nodes name the leader.
    pub(crate) leader_hint_header: Option<String>,
    /// Name of the header in which nodes return the request's id.
    pub(crate) request_id_header: String,
    /// Whether each request has a `traceparent` header.
    pub(crate) traceparent: bool,
    /// The plan's nodes, their extra addresses, and its trusted origins.
    pub(crate) allowed_origins: BTreeSet<BaseUrl>,
}

/// The HTTP client of one thread, with its connections.
#[derive(Debug)]
pub(crate) struct ThreadHttpClient {
    pub(crate) settings: HttpClientSettings,
    origins: RefCell<BTreeMap<String, Rc<OriginEndpoint>>>,
}

/// One request, and where it goes.
struct OutgoingRequest<'a> {
    origin: &'a OriginEndpoint,
    /// Path and query, with the base's own path.
    path: &'a str,
    request: &'a protocol::ProtocolRequest<'a>,
    with_key: bool,
    /// The header `traceparent`.
    trace: Option<HeaderValue>,
}

/// A response whose body has not been read yet, with its times.
struct UnreadResponse {
    response: Response<Incoming>,
    connection: HttpConnection,
    connect_time: Option<Micros>,
    sent_at: Micros,
    first_byte_at: Micros,
}

/// A response that was read to its end.
#[derive(Debug)]
pub(crate) struct CompletedResponse {
    pub(crate) reply: TransportResponse,
    /// Counts the text against the memory budget.
    _memory_guard: Option<BudgetedBuffer>,
    /// There was no memory for the text.
    pub(crate) is_out_of_memory: bool,
}

impl ThreadHttpClient {
    pub(crate) fn new(settings: HttpClientSettings) -> ThreadHttpClient {
        ThreadHttpClient { settings, origins: RefCell::default() }
    }

    /// The endpoint for a base URL. Fails if the plan neither names nor trusts its origin.
    pub(crate) fn get_allowed_origin(
        &self,
        base: &str,
    ) -> Result<Rc<OriginEndpoint>, TransportError> {
        if let Some(known) = self.origins.borrow().get(base) {
            return Ok(known.clone());
        }
        let origin = Rc::new(OriginEndpoint::new(base)?);
        if !self.settings.allowed_origins.contains(&origin.base.without_path()) {
            return Err(TransportError(format!(
                "nothing is sent to {}: the plan does not name it. Add the node, or trust its origin",
                origin.root
            )));
        }
        self.origins.borrow_mut().insert(base.to_owned(), origin.clone());
        Ok(origin)
    }

    /// The headers of a protocol's set.
    pub(crate) fn cached_request_headers(
        &self,
        origin: &OriginEndpoint,
        set: &RequestHeaders,
        with_key: bool,
    ) -> Result<HeaderMap, TransportError> {
        let cache_key = set.index.map(|index| (index, with_key));
        if let Some(known) = cache_key.and_then(|key| origin.headers.borrow().get(&key).cloned()) {
            return Ok(known);
        }
        let auth = self.settings.auth.as_ref().filter(|_| with_key);
        let new = headers::build_request_headers(set, &origin.base, &origin.authority, auth)?;
        origin.headers.borrow_mut().extend(cache_key.map(|key| (key, new.clone())));
        Ok(new)
    }

    fn build_http_request(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Request<Full<Bytes>>, TransportError> {
        let protocol::ProtocolRequest { method, body, binary_body, headers, .. } = outgoing.request;
        let body = binary_body
            .clone()
            .map_or_else(|| Bytes::copy_from_slice(body.as_bytes()), Bytes::from_owner);
        let has_body = !body.is_empty();
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = match method {
            HttpMethod::Get => hyper::Method::GET,
            HttpMethod::Post => hyper::Method::POST,
            HttpMethod::Put => hyper::Method::PUT,
            HttpMethod::Delete => hyper::Method::DELETE,
            HttpMethod::Patch => hyper::Method::PATCH,
            HttpMethod::Head => hyper::Method::HEAD,
            HttpMethod::Options => hyper::Method::OPTIONS,
        };
        *request.headers_mut() =
            self.cached_request_headers(outgoing.origin, headers, outgoing.with_key)?;
        if let Some(trace) = &outgoing.trace {
            request.headers_mut().insert("traceparent", trace.clone());
        }
        if has_body {
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT_CONTENT_TYPE);
        } else if matches!(method, HttpMethod::Post | HttpMethod::Put | HttpMethod::Patch) {
            request.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from_static("0"));
        }
        Ok(request)
    }

    /// An idle connection that the node has not closed, as far as is known.
    async fn take_idle_connection(&self, origin: &OriginEndpoint) -> Option<HttpConnection> {
        loop {
            let IdleConnection { mut connection, since, expires_at: until } =
                origin.idle.borrow_mut().pop()?;
            let now = self.settings.clock.now();
            if now >= until {
                continue;
            }
            if now.since(since) > IDLE_RECHECK_THRESHOLD {
                // Lets the runtime poll all connections before this continues.
                tokio::task::yield_now().await;
            }
            if connection.is_ready().await {
                return Some(connection);
            }
        }
    }

    /// Opens a connection. If this machine allows no more, idle ones are closed for it.
    async fn open_connection(
        &self,
        origin: &OriginEndpoint,
    ) -> Result<HttpConnection, TransportError> {
        let tls = self.settings.tls.as_ref();
        match HttpConnection::open(origin, tls).await {
            Err(error)
                if ExhaustedResource::is_exhaustion_error(&error)
                    && self.close_idle_connections() =>
            {
                tokio::task::yield_now().await;
                HttpConnection::open(origin, tls).await
            }
            opened => opened,
        }
    }

    fn add_certificate_advice(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        let may_be_rejected = origin.base.is_secure()
            && origin.was_reached.get()
            && !origin.has_responded.get()
            && !ExhaustedResource::is_exhaustion_error(&error);
        match self
            .settings
            .certificate_advice
            .as_ref()
            .filter(|_| may_be_rejected)
            .and_then(|source| source.advice())
        {
            Some(advice) => TransportError(format!("{advice} ({})", error.0)),
            None => error,
        }
    }

    /// Returns whether there were idle connections.
    fn close_idle_connections(&self) -> bool {
        let origins: Vec<Rc<OriginEndpoint>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.take().len());
        closed.sum::<usize>() > 0
    }

    /// Sends a request on an idle or a new connection, and waits for the first byte of the
    /// response. If the node closes an idle connection at that moment, the request is sent again on
    /// another one, unless the node may already have executed a write.
    async fn send_until_first_byte(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<UnreadResponse, TransportError> {
        let explain = |error| self.add_certificate_advice(outgoing.origin, error);
        let mut reuses = true;
        loop {
            let idle = if reuses { self.take_idle_connection(outgoing.origin).await } else { None };
            let (mut connection, connect) = match idle {
                Some(idle) => (idle, None),
                None => {
                    let began = self.settings.clock.now();
                    // Boxed, because the state of a TLS handshake would be copied for every
                    // request.
                    let new =
                        Box::pin(self.open_connection(outgoing.origin)).await.map_err(explain)?;
                    (new, Some(self.settings.clock.now().since(began)))
                }
            };
            let mut request = self.build_http_request(outgoing)?;
            connection.set_request_target(&mut request, outgoing.origin, outgoing.path)?;
            let sent_at = self.settings.clock.now();
            match connection.send(request).await {
                Ok(response) => {
                    let first_byte_at = self.settings.clock.now();
                    outgoing.origin.has_responded.set(true);
                    return Ok(UnreadResponse {
                        response,
                        connection,
                        connect_time: connect,
                        sent_at,
                        first_byte_at,
                    });
                }
                Err(failure)
                    if connect.is_none() && (!failure.was_sent || outgoing.request.safe) =>
                {
                    reuses = !failure.was_sent;
                }
                Err(failure) => return Err(explain(failure.error)),
            }
        }
    }

    /// Reads a response to its last byte. Its connection is idle afterwards.
    async fn read_response_body(
        &self,
        unread: UnreadResponse,
        origin: &OriginEndpoint,
        wants_text: bool,
    ) -> Result<CompletedResponse, TransportError> {
        let UnreadResponse {
            response,
            connection,
            connect_time: connect,
            sent_at: sent,
            first_byte_at,
        } = unread;
        let (head, mut body) = response.into_parts();
        let mut text =
            wants_text.then(|| BodyTextReader::new(&head.headers, &self.settings.memory));
        let mut bytes = 0_u64;
        while let Some(frame) = body.frame().await {
            let frame = frame.map_err(|error| TransportError(format_error_chain(&error)))?;
            let Ok(data) = frame.into_data() else { continue };
            bytes += data.len() as u64;
            if bytes > MAX_BODY_BYTES {
                break;
            }
            if let Some(text) = &mut text {
                text.push_chunk(&data)?;
            }
        }
        let is_whole = bytes <= MAX_BODY_BYTES;
        let found = ResponseHeaders::read(&head.headers, &self.settings.request_id_header);
        let timing = NetworkTiming {
            request_start: sent,
            response_start: Some(first_byte_at),
            response_end: self.settings.clock.now(),
            connect: connect.unwrap_or_default(),
            new_connection: connect.is_some(),
            from_cache: false,
            server: found.server_time,
            http_version: connection.http_version(),
        };
        if is_whole {
            let since = timing.response_end;
            let until = found.keep_alive_timeout.map_or(Micros::MAX, |open| {
                since + open - KEEP_ALIVE_MARGIN.min(Micros(open.0 / 2))
            });
            origin.idle.borrow_mut().push(IdleConnection { connection, since, expires_at: until });
        }
        let (mut decoded, mut exceeded_limit) = (None, None);
        if let Some(mut text) = text.filter(|_| is_whole) {
            text.finish()?;
            exceeded_limit = text.exceeded_limit();
            decoded = exceeded_limit.is_none().then(|| text.take_decoded());
        }
        let clean = |text: String| self.settings.redactor.redact_owned(text);
        let status = head.status.as_u16();
        let header_text = |name: &str| headers::header_as_string(&head.headers, name).map(clean);
        let (text, memory_guard) = decoded.unzip();
        let text = text.map(|text| match String::from_utf8(text) {
            Ok(text) => clean(text),
            Err(invalid_utf8) => {
                clean(String::from_utf8_lossy(invalid_utf8.as_bytes()).into_owned())
            }
        });
        let reply = TransportResponse {
            status,
            bytes: text.as_ref().map_or(bytes, |text| text.len() as u64),
            text,
            too_long: !is_whole || exceeded_limit == Some(ExceededBodyLimit::TooLong),
            leader: if status >= 400 { header_text("fwit-leader") } else { None },
            leader_hint: self.settings.leader_hint_header.as_deref().and_then(header_text),
            retry_after: if matches!(status, 429 | 503) {
                headers::parse_retry_after(&head.headers)
            } else {
                None
            },
            served_by: found.served_by.map(str::to_owned).map(clean),
            id: found.request_id.map(str::to_owned).map(clean),
            network_timing: TimingAvailability::Known(timing),
            ..TransportResponse::default()
        };
        Ok(CompletedResponse {
            reply,
            _memory_guard: memory_guard,
            is_out_of_memory: exceeded_limit == Some(ExceededBodyLimit::Memory),
        })
    }

    /// Sends a request, and returns its response and the redirect target, if any.
    async fn send_single_hop(
        &self,
        origin: &OriginEndpoint,
        path: &str,
        call: &TransportRequest<'_>,
    ) -> Result<(CompletedResponse, Option<String>), TransportError> {
        let trace = self.settings.traceparent.then(trace::new_trace_context);
        let (id, trace) = trace.unzip();
        let outgoing = OutgoingRequest {
            origin,
            path,
            request: call.request,
            with_key: !call.follow_redirects,
            trace,
        };
        let unread = self.send_until_first_byte(&outgoing).await?;
        let status = unread.response.status().as_u16();
        let is_redirect = matches!(status, 301 | 302 | 303 | 307 | 308);
        let to = is_redirect
            .then(|| unread.response.headers().get(header::LOCATION)?.to_str().ok())
            .flatten();
        let to = to.map(|to| resolve_redirect_url(to, origin, outgoing.path));
        let captured = call.request.headers.captured.iter().filter_map(|name| {
            let value = headers::header_as_string(unread.response.headers(), name)?;
            Some((name.clone(), self.settings.redactor.redact_owned(value)))
        });
        let captured = captured.collect();
        let mut completed =
            self.read_response_body(unread, origin, (call.wants_text)(status)).await?;
        completed.reply.headers = captured;
        if id.is_some() {
            completed.reply.id = id;
        }
        Ok((completed, to))
    }

    /// Sends a request, and reads the response to its last byte.
    pub(crate) async fn send_and_handle_redirects(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<CompletedResponse, TransportError> {
        let origin = self.get_allowed_origin(call.base)?;
        let path: Cow<str> = match origin.path.as_str() {
            "" => Cow::Borrowed(&call.request.path),
            prefix => Cow::Owned([prefix, &call.request.path].concat()),
        };
        match self.send_single_hop(&origin, &path, call).await? {
            (completed, None) => Ok(completed),
            // Boxed to keep the future of an ordinary request small.
            (completed, to) => Box::pin(self.handle_redirects(call, origin, completed, to)).await,
        }
    }

    /// Follows a response's redirect to `to`, or reports its target as the leader.
    async fn handle_redirects(
        &self,
        call: &TransportRequest<'_>,
        mut origin: Rc<OriginEndpoint>,
        mut completed: CompletedResponse,
        mut to: Option<String>,
    ) -> Result<CompletedResponse, TransportError> {
        for _ in 0..MAX_REDIRECTS {
            let Some(next) = &to else { return Ok(completed) };
            let (root, path) = split_origin_and_path(next)
                .ok_or_else(|| TransportError(format!("invalid URL: {next}")))?;
            let path = path.to_owned();
            if call.follow_redirects {
                let next = next.clone();
                origin = self.get_allowed_origin(root)?;
                (completed, to) = self.send_single_hop(&origin, &path, call).await?;
                completed.reply.final_url = Some(next);
            } else if is_same_node_redirect(next, completed.reply.status, &origin, call.request) {
                (completed, to) = self.send_single_hop(&origin, &path, call).await?;
            } else {
                break;
            }
        }
        match to {
            Some(_) if call.follow_redirects => {
                Err(TransportError(format!("redirected more than {MAX_REDIRECTS} times")))
            }
            Some(to) => {
                let node = BaseUrl::from_response_url(&to, &call.request.path).ok().flatten();
                let node = node.map(|node| node.to_string());
                let root = || split_origin_and_path(&to).map(|(root, _)| root.to_owned());
                completed.reply.leader = node.or_else(root);
                completed.reply.redirect = true;
                Ok(completed)
            }
            None => Ok(completed),
        }
    }
}

/// Whether a redirect leads to another path at the same node, as from servers that add a slash. It
/// does not name a leader then. A browser would repeat the request there with the same method.
pub(crate) fn is_same_node_redirect(
    location: &str,
    status: u16,
    from: &OriginEndpoint,
    request: &protocol::ProtocolRequest<'_>,
) -> bool {
    let is_here = split_origin_and_path(location).is_some_and(|(root, _)| root == from.root);
    let names_base =
        BaseUrl::from_response_url(location, &request.path).is_ok_and(|base| base.is_some());
    let keeps_method = match status {
        307 | 308 => true,
        301 | 302 => request.method != HttpMethod::Post,
        _ => matches!(request.method, HttpMethod::Get | HttpMethod::Head),
    };
    is_here && !names_base && keeps_method
}

/// The absolute URL for the `Location` header of a response.
pub(crate) fn resolve_redirect_url(location: &str, from: &OriginEndpoint, path: &str) -> String {
    if location.starts_with("http://") || location.starts_with("https://") {
        return location.to_owned();
    }
    let root = &from.root;
    if location.starts_with("//") {
        let scheme = root.split_once("//").map_or("", |(scheme, _)| scheme);
        return format!("{scheme}{location}");
    }
    if location.starts_with('/') {
        return format!("{root}{location}");
    }
    let path = path.split('?').next().unwrap_or_default();
    let folder = path.rfind('/').map_or("/", |end| &path[..=end]);
    format!("{root}{folder}{location}")
}

/// A URL's origin, and its path with the query.
pub(crate) fn split_origin_and_path(url: &str) -> Option<(&str, &str)> {
    let host = url.find("://")? + 3;
    let end = url[host..].find('/').map_or(url.len(), |at| host + at);
    Some((&url[..end], if end == url.len() { "/" } else { &url[end..] }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_location_header_like_a_browser() {
        let from = OriginEndpoint::new("http://a:1/base").unwrap();
        let to = |location| resolve_redirect_url(location, &from, "/base/k?v=/");
        assert_eq!(to("/x?y"), "http://a:1/x?y");
        assert_eq!(to("https://b/x"), "https://b/x");
        assert_eq!((to("//b/x"), to("k/")), ("http://b/x".into(), "http://a:1/base/k/".into()));
        assert_eq!(split_origin_and_path("http://b:2/x?y=/"), Some(("http://b:2", "/x?y=/")));
        assert_eq!(split_origin_and_path("http://b"), Some(("http://b", "/")));
    }

    #[test]
    fn only_a_new_path_at_the_same_node_is_followed() {
        let from = OriginEndpoint::new("http://a:1/n1").unwrap();
        let is_moved = |to, status, method| {
            let request = protocol::ProtocolRequest {
                method,
                ..protocol::ProtocolRequest::get("/items/k?v=1")
            };
            is_same_node_redirect(to, status, &from, &request)
        };
        assert!(is_moved("http://a:1/n1/items/k/?v=1", 308, HttpMethod::Post));
        assert!(is_moved("http://a:1/n1/items/k/", 301, HttpMethod::Put));
        assert!(!is_moved("http://a:1/n1/items/k/", 301, HttpMethod::Post), "it becomes a GET");
        assert!(!is_moved("http://a:1/n1/done", 303, HttpMethod::Put));
        assert!(!is_moved("http://b:1/n1/items/k/", 308, HttpMethod::Get));
        assert!(!is_moved("http://a:1/n2/items/k?v=1", 307, HttpMethod::Get), "it names a leader");
    }
}
