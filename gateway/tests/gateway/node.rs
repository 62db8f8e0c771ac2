//! A mock node behind the gateway. It records the requests that it receives, and the path selects
//! its response.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Version, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use futures_util::{StreamExt, stream};
use hyper::server::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;

/// A request that reached the node.
#[derive(Clone, Debug)]
pub struct RecordedRequest {
    pub line: String,
    pub version: Version,
    pub headers: HeaderMap,
}

#[derive(Clone)]
struct MockNodeState {
    requests: Arc<Mutex<Vec<RecordedRequest>>>,
    chunks: Arc<Mutex<Option<mpsc::Receiver<&'static str>>>>,
    cancelled: mpsc::Sender<()>,
}

pub struct MockNode {
    /// Its address.
    pub url: String,
    /// Sends the chunks of the response to `/pieces`.
    pub chunks: mpsc::Sender<&'static str>,
    /// Gets a message for each request to `/never` whose client disconnected.
    pub cancelled: mpsc::Receiver<()>,
    /// How many connections were opened.
    pub connections: Arc<AtomicUsize>,
    state: MockNodeState,
    task: tokio::task::JoinHandle<()>,
}

impl MockNode {
    /// Starts a node with plain HTTP.
    pub async fn start() -> Self {
        Self::start_with_tls(None).await
    }

    /// Starts a node, with TLS if there is an acceptor.
    pub async fn start_with_tls(tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let (chunks, receiver) = mpsc::channel(8);
        let (sender, cancelled) = mpsc::channel(8);
        let state = MockNodeState {
            requests: Arc::default(),
            chunks: Arc::new(Mutex::new(Some(receiver))),
            cancelled: sender,
        };
        let connections = Arc::new(AtomicUsize::new(0));
        let task = tokio::spawn(accept_connections(
            listener,
            build_router(&state),
            tls,
            connections.clone(),
        ));
        Self { url, chunks, cancelled, connections, state, task }
    }

    pub fn address(&self) -> SocketAddr {
        self.url.split_once("://").unwrap().1.parse().unwrap()
    }

    /// All requests that reached it.
    pub fn received_requests(&self) -> Vec<RecordedRequest> {
        self.state.requests.lock().unwrap().clone()
    }

    /// The only request that reached it since the last call.
    pub fn take_only_request(&self) -> RecordedRequest {
        let mut seen = std::mem::take(&mut *self.state.requests.lock().unwrap());
        assert_eq!(seen.len(), 1, "{seen:?}");
        seen.remove(0)
    }
}

impl Drop for MockNode {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept_connections(
    listener: TcpListener,
    routes: Router,
    tls: Option<TlsAcceptor>,
    connections: Arc<AtomicUsize>,
) {
    let mut open = tokio::task::JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        connections.fetch_add(1, Ordering::Relaxed);
        let service = TowerToHyperService::new(routes.clone());
        let tls = tls.clone();
        open.spawn(async move {
            let http_1 = http1::Builder::new();
            let Some(tls) = tls else {
                let _ =
                    http_1.serve_connection(TokioIo::new(stream), service).with_upgrades().await;
                return;
            };
            let Ok(stream) = tls.accept(stream).await else { return };
            if stream.get_ref().1.alpn_protocol() == Some(b"h2") {
                let http_2 = http2::Builder::new(TokioExecutor::new());
                let _ = http_2.serve_connection(TokioIo::new(stream), service).await;
            } else {
                let _ =
                    http_1.serve_connection(TokioIo::new(stream), service).with_upgrades().await;
            }
        });
    }
}

fn build_router(state: &MockNodeState) -> Router {
    Router::new()
        .route("/own", any(respond_with_browser_headers))
        .route("/slow", any(respond_slowly))
        .route("/never", any(never_respond))
        .route("/pieces", any(stream_chunks))
        .route("/back", any(async |body: Body| body))
        .route("/size", any(async |body: Bytes| body.len().to_string()))
        .route(
            "/socket",
            any(async |upgrade: WebSocketUpgrade| {
                upgrade.protocols(["chat"]).on_upgrade(echo_websocket)
            }),
        )
        .route("/redirect/{code}", any(respond_with_redirect))
        .route("/key", any(echo_key_in_headers))
        .fallback(echo_request)
        .layer(axum::extract::DefaultBodyLimit::disable())
        .layer(middleware::from_fn_with_state(state.clone(), record_request))
        .with_state(state.clone())
}

async fn record_request(
    State(state): State<MockNodeState>,
    request: Request,
    next: Next,
) -> Response {
    let seen = RecordedRequest {
        line: format!(
            "{} {}",
            request.method(),
            request.uri().path_and_query().map_or("", |path| path.as_str())
        ),
        version: request.version(),
        headers: request.headers().clone(),
    };
    state.requests.lock().unwrap().push(seen);
    next.run(request).await
}

/// Echoes the request line and the body.
async fn echo_request(request: Request) -> Response {
    let line = format!("{} {}\n", request.method(), request.uri());
    let body = axum::body::to_bytes(request.into_body(), usize::MAX).await.unwrap();
    [line.as_bytes(), &body].concat().into_response()
}

/// Sends the headers for browsers that the gateway has to replace.
async fn respond_with_browser_headers() -> Response {
    let headers = [
        ("access-control-allow-origin", "*"),
        ("access-control-allow-credentials", "true"),
        ("access-control-expose-headers", "X-Own"),
        ("timing-allow-origin", "*"),
        ("server-timing", "db;dur=2"),
        ("vary", "Accept-Encoding"),
        ("cache-control", "max-age=5"),
        ("set-cookie", "a=b"),
        ("clear-site-data", "\"*\""),
        ("x-own", "1"),
    ];
    let headers = headers
        .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)));
    (HeaderMap::from_iter(headers), "own").into_response()
}

async fn respond_slowly() -> &'static str {
    tokio::time::sleep(Duration::from_millis(30)).await;
    "slow"
}

struct NotifyOnDrop(mpsc::Sender<()>);

impl Drop for NotifyOnDrop {
    fn drop(&mut self) {
        let _ = self.0.try_send(());
    }
}

async fn never_respond(State(state): State<MockNodeState>) -> Response {
    let _guard = NotifyOnDrop(state.cancelled);
    std::future::pending().await
}

async fn stream_chunks(State(state): State<MockNodeState>) -> Response {
    let receiver = state.chunks.lock().unwrap().take().unwrap();
    let body = stream::unfold(receiver, async |mut receiver| {
        receiver.recv().await.map(|chunk| (Ok::<_, std::io::Error>(Bytes::from(chunk)), receiver))
    });
    ([(header::CONTENT_TYPE, "text/event-stream")], Body::from_stream(body)).into_response()
}

/// Echoes messages. The message `close` closes the socket with a code and a reason.
async fn echo_websocket(mut socket: WebSocket) {
    while let Some(Ok(message)) = socket.next().await {
        if matches!(&message, Message::Text(text) if text.as_str() == "close") {
            let frame = CloseFrame { code: 4321, reason: "enough".into() };
            let _ = socket.send(Message::Close(Some(frame))).await;
        } else if matches!(message, Message::Text(_) | Message::Binary(_)) {
            let _ = socket.send(message).await;
        }
    }
}

/// Redirects to the address in the header `to`.
async fn respond_with_redirect(
    axum::extract::Path(code): axum::extract::Path<u16>,
    headers: HeaderMap,
) -> Response {
    let mut response =
        (StatusCode::from_u16(code).unwrap(), "go there".repeat(5_000)).into_response();
    if let Some(to) = headers.get("to") {
        response.headers_mut().insert(header::LOCATION, to.clone());
    }
    response
}

/// Returns the key in the headers of the response.
async fn echo_key_in_headers(headers: HeaderMap) -> Response {
    let received: HashMap<&str, &HeaderValue> =
        headers.iter().map(|(name, value)| (name.as_str(), value)).collect();
    let mut response = "given".into_response();
    for name in ["authorization", "x-api-key"] {
        if let Some(value) = received.get(name) {
            let name = HeaderName::try_from(format!("x-given-{name}")).unwrap();
            response.headers_mut().insert(name, (*value).clone());
        }
    }
    response
}
