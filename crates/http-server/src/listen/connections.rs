//! Serves HTTP/1.1 on an open port, with limits for the headers of requests.

use std::convert::Infallible;
use std::net::IpAddr;
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;

/// What a client may use for the headers of a request.
#[derive(Debug, Clone, Copy)]
pub struct HeaderLimits {
    /// Also applies while a connection is idle.
    pub timeout: Duration,
    /// `None` is hyper's default.
    pub max_bytes: Option<usize>,
}

const DEFAULT_HEADER_LIMITS: HeaderLimits =
    HeaderLimits { timeout: Duration::from_secs(30), max_bytes: None };
/// The pause after a failed `accept`, so that the loop does not spin.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(20);

/// Serves a port for as long as the process runs. `service` is called for each connection, with the
/// local address of that connection.
pub async fn serve_connections<S>(
    listener: TcpListener,
    limits: HeaderLimits,
    service: impl Fn(IpAddr) -> S,
) where
    S: Service<Request<Incoming>, Response = Response<Body>, Error = Infallible> + Send + 'static,
    S::Future: Send,
{
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(limits.timeout);
    if let Some(bytes) = limits.max_bytes {
        builder.max_buf_size(bytes);
    }
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Perhaps there are too many open files. Wait until some are closed.
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        let Ok(local) = stream.local_addr() else { continue };
        // Without TCP_NODELAY, a small response can be delayed.
        let _ = stream.set_nodelay(true);
        let connection =
            builder.serve_connection(TokioIo::new(stream), service(local.ip())).with_upgrades();
        tokio::spawn(async move {
            // A client that disconnects is not an error here.
            let _ = connection.await;
        });
    }
}

/// Serves a router for as long as the process runs.
pub async fn serve_http(listener: TcpListener, router: axum::Router) {
    serve_with_limits(listener, router, DEFAULT_HEADER_LIMITS).await;
}

/// `axum::serve` has no such limits.
pub async fn serve_with_limits(listener: TcpListener, router: axum::Router, limits: HeaderLimits) {
    // Prepare the router once, not for each request.
    let service = TowerToHyperService::new(router.with_state(()));
    serve_connections(listener, limits, move |_| service.clone()).await;
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};
    use std::sync::Arc;

    use axum::Router;
    use axum::extract::ws::WebSocketUpgrade;
    use axum::routing::any;
    use futures_util::{SinkExt, StreamExt};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;
    use tokio::sync::Notify;

    use super::*;
    use crate::listen::bind_address;

    /// Far below the default, so that a test can wait for it.
    const SHORT_HEADER_TIMEOUT: Duration = Duration::from_millis(500);
    const TEST_TIMEOUT: Duration = Duration::from_secs(30);

    /// Sends `first`, and with `trickles` one byte after another, until the server closes the
    /// connection.
    async fn assert_server_closes_connection(address: SocketAddr, first: &[u8], trickles: bool) {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(first).await.unwrap();
        let (mut reader, mut writer) = stream.into_split();
        let trickle = async {
            let mut ticker = tokio::time::interval(SHORT_HEADER_TIMEOUT / 20);
            while trickles && writer.write_all(b"a").await.is_ok() {
                ticker.tick().await;
            }
        };
        let mut response = Vec::new();
        // The connection can be closed with or without a reset.
        let closed = async { drop(reader.read_to_end(&mut response).await) };
        let both = async { tokio::join!(trickle, closed) };
        tokio::time::timeout(TEST_TIMEOUT, both).await.expect("the server closes the connection");
    }

    #[tokio::test]
    async fn closes_slow_and_idle_clients_but_not_slow_responses_or_websockets() {
        let listener = bind_address(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).await.unwrap();
        let address = listener.local_addr().unwrap();
        let request_received = Arc::new(Notify::new());
        let release = Arc::new(Notify::new());
        let slow = {
            let request_received = request_received.clone();
            let release = release.clone();
            async move || {
                request_received.notify_one();
                release.notified().await;
                "done"
            }
        };
        let echo = async |upgrade: WebSocketUpgrade| {
            upgrade.on_upgrade(async |mut socket| {
                while let Some(Ok(message)) = socket.recv().await {
                    let _ = socket.send(message).await;
                }
            })
        };
        let router = Router::new()
            .route("/", any(async || "at once"))
            .route("/slow", any(slow))
            .route("/echo", any(echo));
        tokio::spawn(serve_with_limits(
            listener,
            router,
            HeaderLimits { timeout: SHORT_HEADER_TIMEOUT, max_bytes: None },
        ));

        // On a busy machine, connecting and sending can take longer than the limit. Then try again.
        let mut response = loop {
            let mut stream = TcpStream::connect(address).await.unwrap();
            let _ = stream.write_all(b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n").await;
            tokio::select! {
                () = request_received.notified() => break stream,
                _ = stream.readable() => {}
            }
        };
        let mut socket = loop {
            if let Ok((socket, _)) =
                tokio_tungstenite::connect_async(format!("ws://{address}/echo")).await
            {
                break socket;
            }
        };

        for _ in 0..2 {
            tokio::join!(
                assert_server_closes_connection(address, b"", false),
                assert_server_closes_connection(
                    address,
                    b"GET / HTTP/1.1\r\nHost: x\r\nX: ",
                    false
                ),
                assert_server_closes_connection(address, b"GET / HTTP/1.1\r\nHost: x\r\nX: ", true),
                assert_server_closes_connection(
                    address,
                    b"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
                    false
                ),
            );
        }

        // Both connections are twice as old as the closed ones.
        release.notify_one();
        let mut seen = Vec::new();
        while !seen.ends_with(b"done") {
            assert!(response.read_buf(&mut seen).await.unwrap() > 0, "closed without an answer");
        }
        socket.send("still here".into()).await.unwrap();
        assert_eq!(socket.next().await.unwrap().unwrap().into_text().unwrap(), "still here");
    }
}
