//! A mock server with exactly known response times. Tests compare the page's numbers with its
//! records.
//!
//! It responds to all load requests of insi's protocol after exactly the time given by its
//! [`LatencyProfile`], and saves a [`RequestRecord`] of each. Status requests are not load: they
//! get an immediate response and are not recorded. Its [`MockServerBehaviour`] can be changed while
//! it runs, for example to redirect, to name a leader, or to set how long CORS preflights are
//! cached. It uses HTTP/1.1, or HTTP/2 over TLS with a self-signed certificate. One thread serves
//! requests, another one runs the timer.

mod latency;
mod record;
mod timer;
mod tls;

use std::convert::Infallible;
use std::io;
use std::net::Ipv4Addr;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use http::{Method, Request, Response};
use http_body_util::{Either, Full};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

pub use latency::LatencyProfile;
use latency::LatencySampler;
pub use record::{RequestRecord, RequestRecords};
use timer::PreciseTimer;

const WILDCARD: HeaderValue = HeaderValue::from_static("*");
const RESPONSE_BODY: &str = r#"{"data":"ABCDEFGHIJKLMNOPQR"}"#;

/// Options that are fixed at the start.
#[derive(Debug, Clone, Copy)]
pub struct MockServerOptions {
    /// How long requests take.
    pub latency: LatencyProfile,
    /// Whether to send `Timing-Allow-Origin` and `Server-Timing`.
    pub timing_headers: bool,
    /// Use HTTP/2 over TLS instead of HTTP/1.1.
    pub tls: bool,
}

impl MockServerOptions {
    /// Options for HTTP/1.1 with timing headers.
    pub fn with_latency(latency: LatencyProfile) -> Self {
        Self { latency, timing_headers: true, tls: false }
    }
}

/// Options that can be changed while the server runs.
#[derive(Debug, Clone)]
pub struct MockServerBehaviour {
    /// Whether the status reports this node as the leader. With `None`, the status does not include
    /// it.
    pub is_leader: Option<bool>,
    /// The leader's URL in the status.
    pub leader_url: Option<String>,
    /// Where load requests are redirected.
    pub redirect: RedirectMode,
    /// Whether status requests are redirected too.
    pub redirects_status: bool,
    /// `Access-Control-Max-Age`, seconds. With `None`, the header is not sent.
    pub max_age: Option<u32>,
    /// `Cache-Control` of responses, if any.
    pub cache_control: Option<&'static str>,
    /// The path before the API's paths. Requests for other paths get 404.
    pub base_path: &'static str,
    /// Additional delay of status requests.
    pub status_delay: Duration,
    /// Hostile behaviour towards the page.
    pub hostile: HostileMode,
}

/// How a hostile server responds to load requests, after the delay of its latency profile.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostileMode {
    /// Normal responses.
    Off,
    /// 500 with the request's `Authorization` header in the body: as it is, in base64 and
    /// percent-encoded.
    EchoApiKey,
    /// 200 with an endless body.
    EndlessBody,
}

/// Where load requests are redirected (307), after the delay of the server's latency profile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RedirectMode {
    /// No redirect: the server responds to the request itself.
    Off,
    /// To this base URL, with the request's path.
    To(String),
    /// As `To`, but without CORS headers on the redirect.
    ToWithoutCors(String),
    /// A redirect without a `Location`.
    WithoutLocation,
}

impl Default for MockServerBehaviour {
    fn default() -> Self {
        Self {
            is_leader: Some(true),
            leader_url: None,
            redirect: RedirectMode::Off,
            redirects_status: false,
            max_age: Some(7_200),
            cache_control: None,
            base_path: "",
            status_delay: Duration::ZERO,
            hostile: HostileMode::Off,
        }
    }
}

/// Counts of requests, most of which are not load.
#[derive(Debug, Clone, Default)]
pub struct RequestCounters {
    /// Paths of CORS preflights, including queries, with their arrival times, in order.
    pub preflights: Vec<(String, Duration)>,
    /// Number of requests of any kind with an `Authorization` header.
    pub with_key: usize,
    /// Number of status requests.
    pub status: usize,
    /// Number of all requests except preflights.
    pub requests: usize,
}

/// A running server. It stops when dropped.
#[derive(Debug)]
pub struct MockServer {
    port: u16,
    state: Arc<MockServerShared>,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct MockServerShared {
    options: MockServerOptions,
    behaviour: Mutex<MockServerBehaviour>,
    counts: Mutex<RequestCounters>,
    timer: PreciseTimer,
    started: Instant,
    log: Mutex<RequestLog>,
    connections: AtomicUsize,
}

#[derive(Debug)]
struct RequestLog {
    latency_sampler: LatencySampler,
    first_arrival: Option<Instant>,
    records: Vec<RequestRecord>,
    in_flight: usize,
    peak_in_flight: usize,
}

impl MockServer {
    /// Starts a server on a free port of 127.0.0.1.
    ///
    /// # Errors
    /// When no port is free, or no certificate can be created.
    pub fn start(options: MockServerOptions) -> Result<Self> {
        let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
        let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))?;
        let port = listener.local_addr()?.port();
        let tls = options
            .tls
            .then(tls::self_signed_acceptor)
            .transpose()
            .context("no certificate for the server")?;
        let log = RequestLog {
            latency_sampler: LatencySampler::new(options.latency),
            first_arrival: None,
            records: Vec::new(),
            in_flight: 0,
            peak_in_flight: 0,
        };
        let state = Arc::new(MockServerShared {
            options,
            behaviour: Mutex::default(),
            counts: Mutex::default(),
            timer: PreciseTimer::start(),
            started: Instant::now(),
            log: Mutex::new(log),
            connections: AtomicUsize::new(0),
        });
        let (stop, mut stopped) = watch::channel(false);
        let thread_state = state.clone();
        let thread = thread::spawn(move || {
            runtime.block_on(async {
                tokio::select! {
                    () = accept_connections(thread_state, listener, tls) => {}
                    _ = stopped.changed() => {}
                }
            });
        });
        Ok(Self { port, state, stop, thread: Some(thread) })
    }

    /// The server's URL with a host name of this machine, such as `127.0.0.1` or `l1.localhost`.
    pub fn url(&self, host: &str) -> String {
        let scheme = if self.state.options.tls { "https" } else { "http" };
        format!("{scheme}://{host}:{}", self.port)
    }

    pub fn update_behaviour(&self, change: impl FnOnce(&mut MockServerBehaviour)) {
        change(&mut lock_ignoring_poison(&self.state.behaviour));
    }

    /// Request counts since the start or the last [`MockServer::clear_records_and_counts`].
    pub fn request_counts(&self) -> RequestCounters {
        lock_ignoring_poison(&self.state.counts).clone()
    }

    /// Records of the requests completed since the start or the last
    /// [`MockServer::clear_records_and_counts`].
    pub fn request_records(&self) -> RequestRecords {
        RequestRecords(self.state.lock_log().records.clone())
    }

    /// Maximum number of concurrent requests.
    pub fn peak_concurrency(&self) -> usize {
        self.state.lock_log().peak_in_flight
    }

    /// Deletes all records and counts. The next request is the first one again.
    pub fn clear_records_and_counts(&self) {
        let mut log = self.state.lock_log();
        log.first_arrival = None;
        log.peak_in_flight = 0;
        log.records.clear();
        *lock_ignoring_poison(&self.state.counts) = RequestCounters::default();
    }
}

impl Drop for MockServer {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        if let Some(thread) = self.thread.take() {
            // The thread's result is not needed.
            let _ = thread.join();
        }
    }
}

async fn accept_connections(
    state: Arc<MockServerShared>,
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
) {
    loop {
        // The connection may break before it is accepted. The server continues.
        let Ok((stream, _)) = listener.accept().await else { continue };
        let state = state.clone();
        let tls = tls.clone();
        tokio::spawn(async move {
            state.connections.fetch_add(1, Ordering::Relaxed);
            // Errors of a connection are ignored here, since they show in the browser's numbers.
            let _ = handle_connection(&state, stream, tls).await;
            state.connections.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

async fn handle_connection(
    state: &Arc<MockServerShared>,
    stream: TcpStream,
    tls: Option<TlsAcceptor>,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    match tls {
        None => serve_http(state, stream, false).await,
        Some(tls) => serve_http(state, tls.accept(stream).await?, true).await,
    }
}

async fn serve_http<S>(state: &Arc<MockServerShared>, stream: S, use_http2: bool) -> io::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let state = state.clone();
    let service = service_fn(move |request| {
        let state = state.clone();
        async move { Ok::<_, Infallible>(state.handle_request(request).await) }
    });
    let stream = TokioIo::new(stream);
    let served = if use_http2 {
        http2::Builder::new(TokioExecutor::new()).serve_connection(stream, service).await
    } else {
        http1::Builder::new().serve_connection(stream, service).await
    };
    served.map_err(io::Error::other)
}

impl MockServerShared {
    fn lock_log(&self) -> MutexGuard<'_, RequestLog> {
        lock_ignoring_poison(&self.log)
    }

    async fn handle_request(&self, request: Request<Incoming>) -> Response<ResponseBody> {
        let arrived = Instant::now();
        let path = request.uri().path_and_query().map_or("", |p| p.as_str()).to_string();
        let behaviour = lock_ignoring_poison(&self.behaviour).clone();
        if request.method() == Method::OPTIONS {
            lock_ignoring_poison(&self.counts).preflights.push((path, arrived - self.started));
            return self.build_response(204, "", None, &behaviour);
        }
        let is_status = request.uri().path().ends_with("/ping");
        let key = request.headers().get(header::AUTHORIZATION).cloned();
        {
            let mut counts = lock_ignoring_poison(&self.counts);
            counts.requests += 1;
            counts.with_key += usize::from(request.headers().contains_key(header::AUTHORIZATION));
            counts.status += usize::from(is_status);
        }
        let Some(path) = path.strip_prefix(behaviour.base_path).filter(|p| p.starts_with("/db/"))
        else {
            return self.build_response(404, "404 page not found", None, &behaviour);
        };
        if is_status && behaviour.redirects_status {
            return self.response_to_load_request(path, None, &behaviour);
        }
        if is_status {
            if behaviour.status_delay > Duration::ZERO {
                self.timer.wait_until(arrived + behaviour.status_delay).await;
            }
            return self.build_response(200, &behaviour.status_json(), None, &behaviour);
        }
        let respond_at = {
            let mut log = self.lock_log();
            let first = *log.first_arrival.get_or_insert(arrived);
            log.in_flight += 1;
            log.peak_in_flight = log.peak_in_flight.max(log.in_flight);
            arrived + log.latency_sampler.next_latency(arrived - first)
        };
        // Dropping the guard updates the counts, even if the connection breaks in the meantime.
        let mut guard = InFlightGuard { state: self, arrived, responded: None };
        self.timer.wait_until(respond_at).await;
        let responded = Instant::now();
        guard.responded = Some(responded);
        match behaviour.hostile {
            HostileMode::Off => {
                self.response_to_load_request(path, Some(responded - arrived), &behaviour)
            }
            HostileMode::EchoApiKey => {
                self.build_response(500, &body_echoing_key(key.as_ref()), None, &behaviour)
            }
            HostileMode::EndlessBody => {
                let mut response = self.build_response(200, "", None, &behaviour);
                *response.body_mut() = ResponseBody::Right(EndlessBody);
                response
            }
        }
    }

    /// The response to a load request, which may be a redirect.
    fn response_to_load_request(
        &self,
        path: &str,
        server_time: Option<Duration>,
        behaviour: &MockServerBehaviour,
    ) -> Response<ResponseBody> {
        let (target, cors) = match &behaviour.redirect {
            RedirectMode::Off => {
                return self.build_response(200, RESPONSE_BODY, server_time, behaviour);
            }
            RedirectMode::To(base) => (Some(base), true),
            RedirectMode::ToWithoutCors(base) => (Some(base), false),
            RedirectMode::WithoutLocation => (None, true),
        };
        let mut response = self.build_response(307, "", server_time, behaviour);
        let headers = response.headers_mut();
        if let Some(to) = target.and_then(|b| HeaderValue::try_from(format!("{b}{path}")).ok()) {
            headers.insert(header::LOCATION, to);
        }
        if !cors {
            headers.remove(header::ACCESS_CONTROL_ALLOW_ORIGIN);
        }
        response
    }

    fn build_response(
        &self,
        status: u16,
        text: &str,
        server_time: Option<Duration>,
        behaviour: &MockServerBehaviour,
    ) -> Response<ResponseBody> {
        let body = Full::from(Bytes::copy_from_slice(text.as_bytes()));
        let mut response = Response::new(ResponseBody::Left(body));
        *response.status_mut() = http::StatusCode::from_u16(status).unwrap_or_default();
        let headers: &mut HeaderMap = response.headers_mut();
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, WILDCARD);
        headers.insert(
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            HeaderValue::from_static("Authorization"),
        );
        headers.insert(
            header::ACCESS_CONTROL_EXPOSE_HEADERS,
            HeaderValue::from_static("Access-Control-Max-Age"),
        );
        if let Some(value) = behaviour.cache_control {
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(value));
        }
        if let Some(seconds) = behaviour.max_age {
            headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from(seconds));
        }
        if self.options.timing_headers {
            headers.insert(HeaderName::from_static("timing-allow-origin"), WILDCARD);
            let value = server_time
                .map(|server_time| format!("handler;dur={:.3}", server_time.as_secs_f64() * 1e3));
            if let Some(value) = value.and_then(|v| HeaderValue::try_from(v).ok()) {
                headers.insert(HeaderName::from_static("server-timing"), value);
            }
        }
        response
    }
}

impl MockServerBehaviour {
    /// The node's status, in the format of insi's ping.
    fn status_json(&self) -> String {
        let mut status = serde_json::json!({ "status": "ok", "node": "n1" });
        if let Some(is_leader) = self.is_leader {
            status["role"] = (if is_leader { "leader" } else { "follower" }).into();
        }
        if let Some(url) = &self.leader_url {
            status["leader_url"] = url.as_str().into();
        }
        status.to_string()
    }
}

fn lock_ignoring_poison<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

type ResponseBody = Either<Full<Bytes>, EndlessBody>;

/// An endless body, sent as fast as the client reads it.
#[derive(Debug)]
struct EndlessBody;

impl hyper::body::Body for EndlessBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        static CHUNK: [u8; 65_536] = [b'x'; 65_536];
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_static(&CHUNK)))))
    }
}

/// An `Authorization` header in all forms in which an error page may quote it.
fn body_echoing_key(key: Option<&HeaderValue>) -> String {
    let key = key.and_then(|key| key.to_str().ok()).unwrap_or("no key");
    let encoded = |text: &str| BASE64.encode(text);
    let percent: String = key
        .bytes()
        .map(|b| match b {
            b if b.is_ascii_alphanumeric() => char::from(b).to_string(),
            b => format!("%{b:02x}"),
        })
        .collect();
    format!("bad key: {key} {} {} {percent}", encoded(key), encoded(&format!("user:{key}")))
}

/// A request in progress. If it is dropped without a response because its connection broke, nothing
/// is recorded.
struct InFlightGuard<'a> {
    state: &'a MockServerShared,
    arrived: Instant,
    responded: Option<Instant>,
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        let mut log = self.state.lock_log();
        log.in_flight -= 1;
        if let Some(responded) = self.responded {
            let since = |at: Instant| at - self.state.started;
            log.records
                .push(RequestRecord { arrived: since(self.arrived), responded: since(responded) });
        }
    }
}
