//! The `Clock` and `Transport` traits, through which the engine does all I/O. The browser, the
//! native transport and the simulation each implement both.

use std::fmt::Debug;
use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU16, AtomicU64};

use futures_util::future::{Either, select};
use fwit_plan::plan::{BaseUrl, NodeConfig};
use fwit_plan::protocol::{
    EventSubscription, HttpStatusSet, Operation, Protocol, ProtocolRequest, ProtocolResponse,
};
use fwit_plan::secret::{ForeignHeaders, ForeignText};
use fwit_quantities::sample::{HttpVersion, NetworkTiming, RequestOutcome};
use fwit_quantities::units::Micros;

use crate::load::request_log::RequestLog;

/// Sends requests and opens event streams.
pub trait Transport {
    /// An event stream.
    type Events: EventStream;

    /// Sends a request and reads the response to its last byte. Dropping the future aborts the
    /// request. The future always yields, even if it fails immediately: a client without think time
    /// would otherwise starve all other tasks.
    ///
    /// # Errors
    /// If there is no readable response: the connection was refused, interrupted, or blocked.
    fn send(
        &self,
        call: &TransportRequest,
    ) -> impl Future<Output = Result<TransportResponse, TransportError>>;

    /// Connects to a node without sending a request, to learn its HTTP version. A browser can't do
    /// that, and assumes success.
    fn check_connection(
        &self,
        _base: &str,
    ) -> Pin<Box<dyn Future<Output = Result<HttpVersion, TransportError>> + '_>> {
        Box::pin(async { Ok(HttpVersion::Unknown) })
    }

    /// How many requests the server accepts on one HTTP/2 connection, if that is known.
    fn stream_limit(&self, _url: &BaseUrl) -> Option<u32> {
        None
    }

    /// Whether each request opens a connection, and its latency includes that.
    fn includes_connect_time(&self) -> bool {
        false
    }

    /// The requests that it has sent by itself so far. A browser does not tell.
    fn own_requests(&self) -> TransportRequestCounts {
        TransportRequestCounts::default()
    }

    /// The timings that have arrived since the last call, by ticket. `None` for those that are not
    /// available.
    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)>;

    /// Opens an event stream at a node's base URL. Dropping it closes it.
    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> Self::Events;

    /// How many requests it can have in flight.
    fn concurrency_limits(&self) -> ConcurrencyLimits {
        ConcurrencyLimits::BROWSER
    }

    /// Whether requests may only go to the plan's own origins, even without an API key. In a
    /// browser, CORS protects other servers.
    fn allows_only_plan_origins(&self) -> bool {
        false
    }

    /// Whether it may send a write a second time without notice, as a browser does when the
    /// connection breaks off.
    fn may_resend_writes(&self) -> bool {
        true
    }

    /// Whether a WebSocket's request has the API key in a header. Browsers can't add one.
    fn sends_websocket_headers(&self) -> bool {
        false
    }

    /// Where the load's requests are logged. Their timings must not be pending.
    fn request_log(&self) -> Option<&dyn RequestLog> {
        None
    }

    /// The injector for faults that the protocol does not define. A browser has none.
    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        None
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransportRequestCounts {
    pub retries: u64,
    /// Only for requests outside the load, whose [`RedirectMode`] allows it.
    pub followed_redirects: u64,
}

/// How many requests a transport can have in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConcurrencyLimits {
    /// On an address whose HTTP version is not known yet.
    pub per_address: u32,
    /// On all addresses together.
    pub total: u32,
}

impl ConcurrencyLimits {
    /// A browser opens six HTTP/1.1 connections per origin. Chromium opens at most 256 sockets, and
    /// rejects new fetches when about 1,500 are pending.
    pub const BROWSER: ConcurrencyLimits = ConcurrencyLimits { per_address: 6, total: 256 };
    /// Without a browser, every request is sent immediately.
    pub const UNBOUNDED: ConcurrencyLimits =
        ConcurrencyLimits { per_address: 1_000_000, total: 1_000_000 };
}

/// One message of an event stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventStreamItem {
    /// The stream is open.
    Open,
    /// A text message, and when it arrived.
    Message(ForeignText, Micros),
    /// The stream's position after the messages so far, if it is sent separately from them.
    Position(ForeignText),
    /// The response of a long poll is complete, and the next poll can be sent. This stream returns
    /// nothing more.
    PollCompleted,
}

/// An open event stream.
pub trait EventStream {
    /// The next item.
    ///
    /// # Errors
    /// When the stream has ended. Further calls are not allowed.
    fn next(&mut self) -> impl Future<Output = Result<EventStreamItem, TransportError>>;
}

/// Largest body whose text is read, in bytes: 16 times the largest value that a plan may write.
pub const MAX_BODY_BYTES: u64 = 16 * 1024 * 1024;

/// A response, read to its last byte.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransportResponse {
    /// HTTP status; 0 for a redirect that was not followed.
    pub status: u16,
    /// The node redirected, and the transport did not follow. Browsers hide everything else about a
    /// redirect, even its target.
    pub redirect: bool,
    /// The absolute URL of that redirect, if it is visible.
    pub location: Option<ForeignText>,
    /// Bytes of the body, uncompressed unless `is_compressed`.
    pub bytes: u64,
    /// The body was not decompressed, because its text was not needed.
    pub is_compressed: bool,
    /// Bytes of the body as it arrived, if that is known.
    pub transferred_bytes: Option<u64>,
    /// The body's text, if it was requested.
    pub text: Option<ForeignText>,
    /// The body was not read to its end, because it is longer than [`MAX_BODY_BYTES`].
    pub too_long: bool,
    /// The URL of the leader, if fwit-gateway reports that the node redirects there. The node does
    /// not lead then.
    pub leader: Option<ForeignText>,
    /// The value of the header in which the protocol's nodes name the leader.
    pub leader_hint: Option<ForeignText>,
    /// `Retry-After`, if the response has it and the page may read it.
    pub retry_after: Option<Micros>,
    /// The URL that responded after a followed redirect.
    pub final_url: Option<ForeignText>,
    /// The name of the node that responded (`X-Served-By`), if the response has it.
    pub served_by: Option<ForeignText>,
    /// The node's id for this request, if the response has one.
    pub id: Option<ForeignText>,
    /// The names and values of the headers that the request captures, as far as they can be read.
    pub headers: ForeignHeaders,
    /// All headers that can be read, if the [`HeaderDemand`] applies: lines of `name:value`.
    pub all_headers: Option<ForeignText>,
    /// How long the browser may cache the CORS preflight (`Access-Control-Max-Age`), if the text
    /// was requested and the page may read the header.
    pub max_age: Option<Micros>,
    /// The browser sent a CORS preflight first, which is one more request.
    pub preflight: bool,
    /// The browser's timing of the request.
    pub network_timing: TimingAvailability,
}

impl TransportResponse {
    /// The outcome of an operation with this response.
    pub(crate) fn outcome(&self, protocol: &Protocol, operation: &Operation) -> RequestOutcome {
        if self.redirect || self.location.is_some() {
            return protocol
                .classify_redirect(operation, &self.as_protocol_response())
                .unwrap_or(RequestOutcome::NotLeader);
        }
        if self.leader.is_some() {
            return RequestOutcome::NotLeader;
        }
        // The limit is fwit's, so only an error status says something about the server.
        if self.too_long && self.status < 400 {
            return RequestOutcome::Aborted;
        }
        protocol.classify_response(Some(operation), &self.as_protocol_response())
    }

    /// The body, for a parser.
    pub fn unmasked_text(&self) -> Option<&str> {
        self.text.as_ref().map(ForeignText::unmasked)
    }

    pub(crate) fn as_protocol_response(&self) -> ProtocolResponse<'_> {
        ProtocolResponse {
            status: self.status,
            bytes: self.bytes,
            text: self.unmasked_text(),
            headers: self.headers.unmasked(),
        }
    }
}

/// The beginning of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartialResponse {
    pub status: u16,
    /// Of the body, as they arrived. A browser does not report them, and has no request log.
    pub bytes: u64,
}

/// What remains known of a response after a timeout or a broken connection. A transport may update
/// it from another thread.
#[derive(Debug, Default)]
pub struct ResponseProgress {
    status: AtomicU16,
    bytes: AtomicU64,
}

impl ResponseProgress {
    pub fn set(&self, PartialResponse { status, bytes }: PartialResponse) {
        self.status.store(status, Relaxed);
        self.bytes.store(bytes, Relaxed);
    }

    /// `None` until the headers have arrived.
    pub fn get(&self) -> Option<PartialResponse> {
        let status = self.status.load(Relaxed);
        (status > 0).then(|| PartialResponse { status, bytes: self.bytes.load(Relaxed) })
    }
}

/// The timing of a request as the network saw it: known, expected later, or not available.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TimingAvailability {
    /// The timing is known.
    Known(NetworkTiming),
    /// [`Transport::drain_resource_timings`] will return it later with this ticket.
    Pending(u64),
    /// Not available: the node does not send `Timing-Allow-Origin`.
    #[default]
    Absent,
}

impl TimingAvailability {
    pub fn known(&self) -> Option<&NetworkTiming> {
        match self {
            TimingAvailability::Known(timing) => Some(timing),
            _ => None,
        }
    }
}

/// Why there is no response. Its message may quote a URL or the server, so it has no `Display`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransportError {
    /// The connection was refused or broke off, or its response was not valid.
    Network(String),
    /// The node was reached, but a certificate or the TLS handshake was refused.
    Tls(String),
    /// The proxy was not reached, or did not pass the request on.
    Proxy(String),
    /// This machine lacks open files, ports or memory.
    LocalResource(String),
    /// The node has responded to a subscription with this status.
    StreamRefused(u16),
}

impl TransportError {
    pub fn message(&self) -> ForeignText {
        match self {
            Self::Network(text)
            | Self::Tls(text)
            | Self::Proxy(text)
            | Self::LocalResource(text) => text.as_str().into(),
            Self::StreamRefused(status) => format!("the event stream ended: HTTP {status}").into(),
        }
    }

    /// Whether it says nothing about the node.
    pub fn is_client_side(&self) -> bool {
        matches!(self, TransportError::Proxy(_) | TransportError::LocalResource(_))
    }
}

/// Which redirects the transport follows by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RedirectMode {
    /// None. The caller sends, times and counts each hop.
    Manual,
    /// Those that repeat the request at another path of the node, if it can see their target.
    SameNode,
    /// All. The request has no credentials.
    Any,
}

/// When the headers of a response may be needed for the run's sample. Copying those of every
/// response would slow down the load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeaderDemand {
    /// For a response that ends at this time or later.
    pub from: Micros,
    /// For a response with an error status.
    pub for_error: bool,
}

impl HeaderDemand {
    pub const NONE: HeaderDemand = HeaderDemand { from: Micros::MAX, for_error: false };
    /// Only so many headers are returned, and so many bytes of each value. `fetch.js` has the same
    /// limits.
    pub const MAX_HEADERS: usize = 100;
    pub const MAX_VALUE_BYTES: usize = 256;

    pub fn applies(self, status: u16, end: Micros) -> bool {
        self != HeaderDemand::NONE && (end >= self.from || self.for_error && status >= 400)
    }
}

/// One request to one address.
#[derive(Clone, Copy)]
#[allow(missing_debug_implementations, reason = "the request may have secrets")]
pub struct TransportRequest<'a> {
    /// Index of the address.
    pub address: usize,
    /// The address's base URL.
    pub base: &'a str,
    /// What to send.
    pub request: &'a ProtocolRequest<'a>,
    /// The statuses whose response's text is needed.
    pub text_statuses: &'a HttpStatusSet,
    pub redirects: RedirectMode,
    /// Up to date once the future of [`Transport::send`] is dropped.
    pub progress: Option<&'a ResponseProgress>,
    pub header_demand: HeaderDemand,
}

impl<'a> TransportRequest<'a> {
    /// A request whose response's text is never needed. It follows redirects within the node.
    pub fn new(address: usize, base: &'a str, request: &'a ProtocolRequest<'a>) -> Self {
        let redirects = RedirectMode::SameNode;
        TransportRequest {
            address,
            base,
            request,
            text_statuses: &HttpStatusSet::EMPTY,
            redirects,
            progress: None,
            header_demand: HeaderDemand::NONE,
        }
    }

    /// Like [`TransportRequest::new`], but the response's text is always needed.
    pub fn with_text(address: usize, base: &'a str, request: &'a ProtocolRequest<'a>) -> Self {
        TransportRequest { text_statuses: &HttpStatusSet::ALL, ..Self::new(address, base, request) }
    }

    #[must_use]
    pub fn with_redirects(self, redirects: RedirectMode) -> Self {
        TransportRequest { redirects, ..self }
    }

    pub fn record_progress(&self, partial: PartialResponse) {
        self.progress.inspect(|progress| progress.set(partial));
    }

    /// Whether it is a hop of an operation, which the engine times.
    pub fn is_timed(&self) -> bool {
        self.redirects == RedirectMode::Manual
    }

    pub fn follows_any_redirect(&self) -> bool {
        self.redirects == RedirectMode::Any
    }

    /// Whether a key, a token or a cookie may be added. Redirects that the transport follows may
    /// lead anywhere.
    pub fn takes_credentials(&self) -> bool {
        !self.follows_any_redirect() && !self.request.headers.is_anonymous
    }
}

/// Injects faults that the protocol does not define, for example by running commands.
pub trait FaultInjector: Debug {
    /// Whether the fault can be undone. `None` if there is no fault of this name.
    fn can_undo(&self, fault_name: &str) -> Option<bool>;

    /// Injects the fault at a node of the plan, or with `undo` ends it. Returns an error message if
    /// that fails or takes too long.
    fn inject_or_undo<'a>(
        &'a self,
        fault_name: &'a str,
        node: &'a NodeConfig,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>>;

    /// Waits for injections that are still in progress. An upgrade must not be cut off halfway.
    fn wait_for_injections(&self) -> Pin<Box<dyn Future<Output = ()> + '_>> {
        Box::pin(std::future::ready(()))
    }
}

/// The time, and timers.
pub trait Clock {
    /// The time since the clock's start. Never decreases.
    fn now(&self) -> Micros;

    /// Resolves at this time or soon after.
    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()>;

    /// The wall-clock time, ms since 1970. A clock without one starts in 1970.
    fn unix_time_ms(&self) -> i64 {
        (self.now().0 / 1_000) as i64
    }
}

/// A future's output, or `None` if it takes longer than `timeout`.
pub async fn with_timeout<C: Clock, F: Future>(
    clock: &C,
    timeout: Micros,
    future: F,
) -> Option<F::Output> {
    match select(pin!(future), pin!(clock.sleep_until(clock.now() + timeout))).await {
        Either::Left((out, _)) => Some(out),
        Either::Right(_) => None,
    }
}
