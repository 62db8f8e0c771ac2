//! The HTTP client of one thread: takes a request through all its steps.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::Ordering;

use fwit_engine::environment::{
    Clock as _, MAX_BODY_BYTES, PartialResponse, RedirectMode, TimingAvailability, TransportError,
    TransportRequest, TransportResponse,
};
use fwit_engine::request::redirect_rules::method_after_redirect;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::ProtocolRequest;
use fwit_plan::text_encoding::UTF8_BOM;
use fwit_plan::url_parts::split_origin_and_path;
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;
use url::{Origin, Position, Url};

use crate::body::{BodyTextReader, BudgetedBuffer, DecodedBytes, ExceededBodyLimit};
use crate::connection::{HttpConnection, ResponseBody};
use crate::connection_reuse::{IdleState, is_within_round_trip};
use crate::headers::{ResponseHead, ResponseHeaders};
use crate::options::HttpVersionChoice;
use crate::origin::{Grant, OriginEndpoint, StreamLease, acquire_stream};
use crate::outgoing_request::{OutgoingRequest, Processing, SendFailure};
use crate::settings::HttpClientSettings;
use crate::trace;

/// How often a request is sent again after the server has refused it.
const MAX_REFUSALS: u32 = 3;
/// How often it is sent again in total. A server that closes a shared connection after a few requests
/// postpones all of its other streams.
const MAX_RESENDS: u32 = 100;

const CROSSED_WRITE_MESSAGE: &str = "the server closed a kept-alive connection just as this write \
    was sent on it. fwit never sends a write twice";

const MAX_REDIRECTS: usize = 5;

/// The HTTP client of one thread, with its connections.
#[derive(Debug)]
pub(crate) struct ThreadHttpClient {
    pub(crate) settings: Rc<HttpClientSettings>,
    origins: RefCell<BTreeMap<String, Rc<OriginEndpoint>>>,
}

impl ThreadHttpClient {
    pub(crate) fn new(settings: HttpClientSettings) -> ThreadHttpClient {
        ThreadHttpClient { settings: Rc::new(settings), origins: RefCell::default() }
    }

    /// The endpoint for a base URL. Fails if the plan neither names nor trusts its origin.
    pub(crate) fn get_allowed_origin(
        &self,
        base: &str,
    ) -> Result<Rc<OriginEndpoint>, TransportError> {
        if let Some(known) = self.origins.borrow().get(base) {
            return Ok(known.clone());
        }
        let origin = Rc::new(OriginEndpoint::new(base, self.settings.clone())?);
        if !self.settings.allowed_origins.contains(&origin.address.base.without_path()) {
            return Err(TransportError::Network(format!(
                "nothing is sent to {}: the plan does not name it. Add the node, or trust its origin",
                origin.address.root
            )));
        }
        self.origins.borrow_mut().insert(base.to_owned(), origin.clone());
        Ok(origin)
    }

    pub(crate) async fn check_connection(&self, base: &str) -> Result<HttpVersion, TransportError> {
        let origin = self.get_allowed_origin(base)?;
        let connection = self
            .open_connection(&origin)
            .await
            .map_err(|error| self.add_certificate_advice(&origin, error))?;
        if let (HttpConnection::Http2(connection), Some(_)) =
            (&connection, self.settings.connection_limit)
        {
            connection.ping().await;
        }
        origin.publish_stream_limit(&connection);
        Ok(connection.http_version())
    }

    /// Returns whether there were idle connections.
    fn close_idle_connections(&self) -> bool {
        let origins: Vec<Rc<OriginEndpoint>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.close_all());
        closed.sum::<usize>() > 0
    }

    /// Sends a request, and reads the response to its last byte. Its connection is idle afterwards.
    async fn send_single_hop(
        &self,
        origin: &Rc<OriginEndpoint>,
        path: &str,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        // Status requests keep their connections, because they measure the round-trip time.
        let includes_connect = self.settings.options.disable_keepalive && call.is_timed();
        let connect_start = includes_connect.then(|| self.settings.clock.now());
        let asks_to_close =
            self.settings.has_closing_requests && call.request.headers.closes_connection();
        let (trace_id, trace) = self.settings.traceparent.then(trace::new_trace_context).unzip();
        let outgoing = OutgoingRequest {
            address: &origin.address,
            path,
            request: call.request,
            headers: origin.request_headers(&call.request.headers, call.takes_credentials())?,
            is_single_use: includes_connect || asks_to_close,
            trace,
        };
        let inspect = |head: &ResponseHead<'_>| self.inspect_head(head, call, &outgoing);
        let mut unread = self.send_until_first_byte(origin, &outgoing, &inspect).await?;
        let status = unread.head.completed.reply.status;
        check_proxy_error(origin, status)?;

        let bytes = unread
            .read_body(|bytes| call.record_progress(PartialResponse { status, bytes }))
            .await?;
        let response_end = self.settings.clock.now();
        unread.lease.record_end();

        let timing = unread.network_timing(connect_start, response_end);
        let UnreadResponse { head, lease, .. } = unread;
        let InspectedHead { mut completed, text, keep_alive_timeout, .. } = head;
        let reply = &mut completed.reply;
        reply.bytes = bytes;
        reply.transferred_bytes = Some(bytes);
        reply.is_compressed &= bytes > 0;
        reply.too_long = text.is_some() && bytes > MAX_BODY_BYTES;
        reply.network_timing = TimingAvailability::Known(timing);
        if let Some(id) = trace_id {
            reply.id = Some(id.into());
        }

        // A body that was not read to its end leaves the connection unusable.
        if !completed.reply.too_long {
            if lease.stream.is_none() && !outgoing.is_single_use && lease.connection.is_reusable() {
                origin.idle.push(lease.connection, response_end, status, keep_alive_timeout);
            }
            if let Some(mut text) = text {
                completed.set_text(&mut text)?;
            }
        }
        Ok(completed)
    }

    /// Takes all that is needed from a head, because the body may overwrite it.
    fn inspect_head(
        &self,
        head: &ResponseHead<'_>,
        call: &TransportRequest<'_>,
        outgoing: &OutgoingRequest<'_>,
    ) -> InspectedHead {
        let arrived_at = self.settings.clock.now();
        let found = ResponseHeaders::read(head, &self.settings.request_id_header);
        let mut completed = Box::<CompletedResponse>::default();
        completed.reply.status = head.status;
        completed.reply.is_compressed = found.is_compressed;
        self.copy_response_headers(head, &found, call.request, &mut completed.reply);
        let expected_end = if head.has_short_body() { arrived_at } else { Micros::MAX };
        if call.header_demand.applies(head.status, expected_end) {
            completed.reply.all_headers = Some(head.to_lines().into());
        }
        completed.redirect_url = redirect_url(head, outgoing);
        let text = call
            .text_statuses
            .contains(head.status)
            .then(|| Box::new(BodyTextReader::new(head, &self.settings.memory)));
        let ResponseHeaders { keep_alive_timeout, server_time, .. } = found;
        InspectedHead { completed, text, arrived_at, keep_alive_timeout, server_time }
    }

    /// Sends a request, and reads the response to its last byte.
    pub(crate) async fn send_and_handle_redirects(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        let origin = self.get_allowed_origin(call.base)?;
        let path: Cow<str> = match origin.address.path.as_str() {
            "" => Cow::Borrowed(&call.request.path),
            prefix => Cow::Owned([prefix, &call.request.path].concat()),
        };
        let completed = self.send_single_hop(&origin, &path, call).await?;
        if completed.redirect_url.is_none() {
            return Ok(completed);
        }
        // Boxed to keep the future of an ordinary request small.
        Box::pin(self.handle_redirects(call, origin, completed)).await
    }

    /// Whether the server was already closing this reused connection when the request was sent.
    /// After a later close, it has dropped the request.
    fn has_crossed_close(
        &self,
        origin: &OriginEndpoint,
        lease: &LeasedConnection,
        sent_at: Micros,
    ) -> bool {
        let waited = self.settings.clock.now().since(sent_at);
        lease.is_reused() && is_within_round_trip(waited, origin.last_connect_time())
            || lease.idle.is_some_and(|idle| origin.reuse_policy.expects_close(idle))
    }

    /// Sends a request, and waits for the first byte of the response. It is sent again only if the
    /// server did not process it, or if it is a read that has crossed a close.
    async fn send_until_first_byte(
        &self,
        origin: &Rc<OriginEndpoint>,
        outgoing: &OutgoingRequest<'_>,
        inspect: &impl Fn(&ResponseHead<'_>) -> InspectedHead,
    ) -> Result<UnreadResponse, TransportError> {
        let clock = &self.settings.clock;
        let mut budget = ResendBudget::default();
        let mut first_sent_at = None;
        let mut queue_time = Micros::ZERO;
        let mut ticket = None;
        let mut is_resend = false;
        // The runtime then has noticed which connections are closed. And the requests of all clients
        // are written in a row, which wakes a server less often.
        tokio::task::yield_now().await;
        loop {
            let mut sent_at = clock.now();
            let idle = match first_sent_at {
                None if !outgoing.is_single_use => take_idle_connection(origin, sent_at).await,
                _ => None,
            };
            let mut lease = match idle {
                Some(idle) => idle,
                None => {
                    let opening =
                        self.open_or_share_connection(origin, outgoing.is_single_use, &mut ticket);
                    let opened = Box::pin(opening).await;
                    sent_at = clock.now();
                    opened.map_err(|error| self.add_certificate_advice(origin, error))?
                }
            };
            if first_sent_at.is_none() {
                queue_time += lease.queue_time;
            }
            // Counted only now, because there may have been no connection for it.
            if is_resend {
                self.settings.own_requests.retries.fetch_add(1, Ordering::Relaxed);
            }

            let failure = match lease.connection.send(outgoing, inspect).await {
                Ok((head, body)) => {
                    origin.record_response(&lease.connection);
                    if let Some(idle) = lease.idle {
                        origin.reuse_policy.record_response(idle);
                    }
                    let sent_at = first_sent_at.unwrap_or(sent_at);
                    return Ok(UnreadResponse { head, body, lease, sent_at, queue_time });
                }
                Err(SendFailure { error, processing: Processing::Impossible, .. }) => {
                    return Err(error);
                }
                Err(failure) => failure,
            };

            lease.record_end();
            // The server had closed the idle connection already, so this was no attempt.
            if !failure.was_sent && lease.idle.is_some() {
                continue;
            }
            let mut processing = failure.processing;
            if failure.is_unanswered_close && self.has_crossed_close(origin, &lease, sent_at) {
                if let Some(idle) = lease.idle {
                    origin.reuse_policy.record_close(idle);
                }
                if !outgoing.request.safe {
                    return Err(TransportError::Network(CROSSED_WRITE_MESSAGE.into()));
                }
                processing = Processing::CrossedClose;
            } else if !failure.was_sent && lease.connect_time.is_some() {
                // A new connection that fails at once would fail again.
                processing =
                    if lease.stream.is_some() { Processing::Refused } else { Processing::Possible };
            }
            if !budget.try_spend(processing) {
                return Err(self.explain_failure(origin, failure));
            }
            is_resend = failure.was_sent;
            if is_resend {
                first_sent_at.get_or_insert(sent_at);
            }
        }
    }

    /// Adds the likely cause to the error of a request that got no response.
    fn explain_failure(&self, origin: &OriginEndpoint, failure: SendFailure) -> TransportError {
        let error = failure.error;
        if failure.has_responded {
            return error;
        }
        if let Some(proxy) = origin.address.forwarding_proxy() {
            let error = proxy.error(&format!("did not respond: {}", error.message().unmasked()));
            // The proxy may have passed it on, and closed the connection because the node did.
            return if failure.was_sent {
                TransportError::Network(error.message().unmasked().into())
            } else {
                error
            };
        }
        if origin.address.base.is_secure() || origin.has_responded() {
            return self.add_certificate_advice(origin, error);
        }
        let advice = match self.settings.options.http_version {
            HttpVersionChoice::Http2PriorKnowledge => "If it has no HTTP/2, leave out",
            _ => "If it has only HTTP/2, add",
        };
        TransportError::Network(format!(
            "{}. If the node has TLS, use https://. {advice} --http2-prior-knowledge",
            error.message().unmasked()
        ))
    }

    /// With TLS 1.3, a rejected client certificate looks like a connection that breaks before the
    /// first response.
    fn add_certificate_advice(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        let may_be_rejected = origin.address.base.is_secure()
            && origin.address.was_reached()
            && !origin.has_responded()
            && !error.is_client_side();
        if may_be_rejected
            && let Some(source) = &self.settings.certificate_advice
            && let Some(advice) = source.advice()
        {
            return TransportError::Tls(format!("{advice} ({})", error.message().unmasked()));
        }
        error
    }

    /// Follows a response's redirect, or reports its target as the leader.
    async fn handle_redirects(
        &self,
        call: &TransportRequest<'_>,
        mut origin: Rc<OriginEndpoint>,
        mut completed: Box<CompletedResponse>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        for _ in 0..MAX_REDIRECTS {
            let Some(next) = &completed.redirect_url else { return Ok(completed) };
            let Some((root, path)) = split_origin_and_path(next) else { break };
            let path = path.to_owned();
            if call.follows_any_redirect() {
                let next = next.clone();
                origin = self.get_allowed_origin(root)?;
                completed = self.send_single_hop(&origin, &path, call).await?;
                completed.reply.final_url = Some(next.into());
            } else if call.redirects == RedirectMode::SameNode
                && root == origin.address.root
                && keeps_method(call, completed.reply.status, next)
            {
                completed = self.send_single_hop(&origin, &path, call).await?;
            } else {
                break;
            }
            self.settings.own_requests.followed_redirects.fetch_add(1, Ordering::Relaxed);
        }
        match completed.redirect_url.take() {
            Some(_) if call.follows_any_redirect() => {
                Err(TransportError::Network(format!("redirected more than {MAX_REDIRECTS} times")))
            }
            Some(to) => {
                let node = BaseUrl::from_response_url(&to, &call.request.path).ok().flatten();
                let node = node.map(|node| node.to_string());
                let root = || split_origin_and_path(&to).map(|(root, _)| root.to_owned());
                completed.reply.leader = node.or_else(root).map(Into::into);
                completed.reply.redirect = true;
                completed.reply.location = Some(to.into());
                Ok(completed)
            }
            None => Ok(completed),
        }
    }

    /// Copies the headers that the engine needs for the reply's status.
    fn copy_response_headers(
        &self,
        head: &ResponseHead<'_>,
        found: &ResponseHeaders<'_>,
        request: &ProtocolRequest<'_>,
        reply: &mut TransportResponse,
    ) {
        let header_text = |name: &str| head.text(name).map(str::to_owned);
        if reply.status >= 400 {
            reply.leader = header_text("fwit-leader").map(Into::into);
        }
        if matches!(reply.status, 429 | 503) {
            reply.retry_after = head.retry_after();
        }
        reply.leader_hint =
            self.settings.leader_hint_header.as_deref().and_then(header_text).map(Into::into);
        reply.served_by = found.served_by.map(str::to_owned).map(Into::into);
        reply.id = found.request_id.map(str::to_owned).map(Into::into);
        for name in &request.headers.captured {
            let values = head.values(name).filter_map(|value| str::from_utf8(value).ok());
            reply.headers.extend(values.map(|value| (name.clone(), value.to_owned())));
        }
    }

    /// A new connection, or a shared one if the number of HTTP/2 connections is limited. A request
    /// keeps its `ticket` when it is sent again.
    async fn open_or_share_connection(
        &self,
        origin: &Rc<OriginEndpoint>,
        is_single_use: bool,
        ticket: &mut Option<u64>,
    ) -> Result<LeasedConnection, TransportError> {
        let began = self.settings.clock.now();
        let may_share = !is_single_use && origin.may_share_connections();
        let grant = match self.settings.connection_limit.filter(|_| may_share) {
            Some(limit) => acquire_stream(origin, limit as usize, ticket).await?,
            None => Grant::Nothing,
        };
        let mut lease = match grant {
            Grant::Stream(connection, stream) => LeasedConnection {
                stream: Some(Box::new(stream)),
                ..LeasedConnection::new(HttpConnection::Http2(Box::new(connection)))
            },
            Grant::Unshared(connection) => LeasedConnection::new(connection),
            // Boxed, because the state of a TLS handshake would be copied for every shared stream.
            Grant::Nothing => LeasedConnection::new(Box::pin(self.open_connection(origin)).await?),
        };
        let waited = self.settings.clock.now().since(began);
        if lease.stream.as_ref().is_some_and(|stream| !stream.is_first) {
            lease.queue_time = waited;
        } else {
            lease.connect_time = Some(waited);
            origin.record_connect_time(waited);
        }
        Ok(lease)
    }

    /// Opens a connection. If this machine allows no more, idle ones are closed for it.
    async fn open_connection(
        &self,
        origin: &OriginEndpoint,
    ) -> Result<HttpConnection, TransportError> {
        match HttpConnection::open(&origin.address).await {
            Err(TransportError::LocalResource(_)) if self.close_idle_connections() => {
                tokio::task::yield_now().await;
                HttpConnection::open(&origin.address).await
            }
            opened => opened,
        }
    }
}

/// An idle connection that the node has not closed, as far as is known.
async fn take_idle_connection(origin: &OriginEndpoint, now: Micros) -> Option<LeasedConnection> {
    loop {
        let mut idle = origin.idle.pop()?;
        let state = idle.state_at(now);
        let is_allowed = !idle.is_expired(now) && origin.reuse_policy.allows(state);
        if is_allowed && idle.connection.is_ready().await {
            return Some(LeasedConnection {
                idle: Some(state),
                ..LeasedConnection::new(idle.connection)
            });
        }
    }
}

/// Fails if the response is a forwarding proxy's own error, and not the node's.
fn check_proxy_error(origin: &OriginEndpoint, status: u16) -> Result<(), TransportError> {
    let Some(proxy) = origin.address.forwarding_proxy() else { return Ok(()) };
    match proxy.own_error(status, &origin.address.host_and_port()) {
        Some(error) => Err(error),
        None => Ok(()),
    }
}

/// Counts how often one request is sent again.
#[derive(Default)]
struct ResendBudget {
    resends: u32,
    refusals: u32,
    has_crossed_close: bool,
}

impl ResendBudget {
    /// Counts a failed attempt, and returns whether another one may follow.
    fn try_spend(&mut self, processing: Processing) -> bool {
        match processing {
            Processing::Possible | Processing::Impossible => return false,
            Processing::CrossedClose if self.has_crossed_close => return false,
            Processing::CrossedClose => self.has_crossed_close = true,
            Processing::Refused => self.refusals += 1,
            Processing::Postponed => {}
        }
        self.resends += 1;
        self.refusals <= MAX_REFUSALS && self.resends <= MAX_RESENDS
    }
}

/// The absolute URL to which a response redirects, if it does.
fn redirect_url(head: &ResponseHead<'_>, outgoing: &OutgoingRequest<'_>) -> Option<String> {
    if !matches!(head.status, 301 | 302 | 303 | 307 | 308) {
        return None;
    }
    let location = String::from_utf8_lossy(head.values("location").next()?);
    let mut sent_headers = outgoing.request.headers.list.iter();
    let host = sent_headers.find(|(name, _)| name.eq_ignore_ascii_case("host"));
    let host = host.map(|(_, host)| host.as_str());
    Some(resolve_redirect_url(&location, &outgoing.address.base, outgoing.path, host))
}

/// The absolute URL for the `Location` header of a response, without credentials and fragment. An
/// invalid one is returned as it is. `host` is the request's own `Host` header, from which servers
/// build their URLs.
fn resolve_redirect_url(location: &str, from: &BaseUrl, path: &str, host: Option<&str>) -> String {
    let requested = Url::parse(&format!("{}{path}", from.origin()));
    let Ok(url) = requested.and_then(|requested| requested.join(location)) else {
        return location.into();
    };
    let scheme = if from.is_secure() { "https" } else { "http" };
    let named = host.and_then(|host| Url::parse(&format!("{scheme}://{host}")).ok());
    let is_named_host = named.is_some_and(|named| {
        let ports = [named.port_or_known_default(), Some(from.port())];
        (url.scheme(), url.host()) == (scheme, named.host())
            && ports.contains(&url.port_or_known_default())
    });
    match url.origin() {
        Origin::Opaque(_) => url[..Position::AfterQuery].into(),
        _ if is_named_host => {
            format!("{}{}", from.origin(), &url[Position::BeforePath..Position::AfterQuery])
        }
        origin => origin.ascii_serialization() + &url[Position::BeforePath..Position::AfterQuery],
    }
}

/// Whether the same request may be sent to the redirect's target.
fn keeps_method(call: &TransportRequest<'_>, status: u16, target: &str) -> bool {
    method_after_redirect(call.base, call.request, status, target, false)
        == Some(call.request.method)
}

/// What the head of a response has said.
struct InspectedHead {
    /// It lacks what depends on the body.
    completed: Box<CompletedResponse>,
    /// Set if the text is needed.
    text: Option<Box<BodyTextReader>>,
    arrived_at: Micros,
    keep_alive_timeout: Option<Micros>,
    server_time: Option<Micros>,
}

/// A response whose body has not been read yet, with its times.
struct UnreadResponse {
    head: InspectedHead,
    body: ResponseBody,
    lease: LeasedConnection,
    /// When the first attempt was sent.
    sent_at: Micros,
    /// How long that attempt waited for a free stream.
    queue_time: Micros,
}

impl UnreadResponse {
    /// Reads the body to its end, or until its text exceeds [`MAX_BODY_BYTES`]. Returns the number of bytes.
    async fn read_body(&mut self, on_progress: impl Fn(u64)) -> Result<u64, TransportError> {
        let mut bytes = 0_u64;
        on_progress(bytes);
        while let Some(data) = self.lease.connection.next_chunk(&mut self.body).await? {
            bytes += data.len() as u64;
            on_progress(bytes);
            match &mut self.head.text {
                Some(_) if bytes > MAX_BODY_BYTES => break,
                Some(text) => text.push_chunk(data)?,
                None => {}
            }
        }
        Ok(bytes)
    }

    /// `connect_start` is set if the latency includes the connection's setup.
    fn network_timing(&self, connect_start: Option<Micros>, response_end: Micros) -> NetworkTiming {
        NetworkTiming {
            request_start: connect_start.unwrap_or(self.sent_at),
            queue: self.queue_time,
            response_start: Some(self.head.arrived_at),
            response_end,
            connect: self.lease.connect_time.unwrap_or_default(),
            new_connection: self.lease.connect_time.is_some(),
            from_cache: false,
            server: self.head.server_time,
            http_version: self.lease.connection.http_version(),
        }
    }
}

/// A response that was read to its end. It is returned in a box, because each of the nested futures
/// would copy it.
#[derive(Debug, Default)]
pub(crate) struct CompletedResponse {
    pub(crate) reply: TransportResponse,
    /// Counts the text against the memory budget.
    memory_guard: Option<BudgetedBuffer>,
    /// There was no memory for the text.
    pub(crate) is_out_of_memory: bool,
    /// The absolute URL to which the response redirects.
    redirect_url: Option<String>,
}

impl CompletedResponse {
    /// Takes the text of a complete body, or records the limit that it exceeded.
    fn set_text(&mut self, reader: &mut BodyTextReader) -> Result<(), TransportError> {
        reader.finish()?;
        match reader.exceeded_limit() {
            Some(ExceededBodyLimit::TooLong) => self.reply.too_long = true,
            Some(ExceededBodyLimit::Memory) => self.is_out_of_memory = true,
            None => {
                let DecodedBytes { mut bytes, memory_guard } = reader.take_decoded();
                self.reply.bytes = bytes.len() as u64;
                // A browser removes the byte order mark too.
                if bytes.starts_with(UTF8_BOM) {
                    bytes.drain(..UTF8_BOM.len());
                }
                self.reply.is_compressed = false;
                let text = String::from_utf8(bytes)
                    .unwrap_or_else(|invalid| String::from_utf8_lossy(invalid.as_bytes()).into());
                self.reply.text = Some(text.into());
                self.memory_guard = Some(memory_guard);
            }
        }
        Ok(())
    }
}

struct LeasedConnection {
    connection: HttpConnection,
    /// How long it took to open, if it is new.
    connect_time: Option<Micros>,
    /// How long the request waited for a free stream.
    queue_time: Micros,
    /// Set if it was idle.
    idle: Option<IdleState>,
    /// Set if other requests share it.
    stream: Option<Box<StreamLease>>,
}

impl LeasedConnection {
    fn new(connection: HttpConnection) -> LeasedConnection {
        LeasedConnection {
            connection,
            connect_time: None,
            queue_time: Micros::ZERO,
            idle: None,
            stream: None,
        }
    }

    fn is_reused(&self) -> bool {
        self.idle.is_some() || self.stream.as_ref().is_some_and(|stream| stream.is_reused())
    }

    /// Records that the server has ended the request, so the connection is not silent.
    fn record_end(&self) {
        if let Some(stream) = &self.stream {
            stream.record_end();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_with_the_host_header_stays_at_the_node() {
        let from = BaseUrl::parse("http://a:81").unwrap();
        for (location, resolved) in [
            ("http://shop.test/x?y#z", "http://a:81/x?y"),
            ("http://shop.test:81/x", "http://a:81/x"),
            ("http://shop.test:82/x", "http://shop.test:82/x"),
            ("https://me:pw@shop.test/x", "https://shop.test/x"),
            ("app:done", "app:done"),
            ("http://", "http://"),
        ] {
            assert_eq!(resolve_redirect_url(location, &from, "/k", Some("shop.test")), resolved);
        }
    }
}
