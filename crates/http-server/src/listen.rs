//! Opens ports, and serves HTTP/1.1 on them.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, anyhow};
use axum::body::Body;
use axum::http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;

/// A port that is free on one address can be in use on another, so port 0 gets several attempts.
const MAX_FREE_PORT_ATTEMPTS: u32 = 20;

/// The addresses to listen on.
#[derive(Debug, Clone, Copy)]
pub enum ListenScope {
    /// On `[::1]` and this many addresses, from 127.0.0.1 on.
    Loopback(u8),
    /// On `[::1]` and all IPv4 addresses.
    AllInterfaces,
}

/// Binds a port on all requested addresses. Addresses that the system does not have are skipped,
/// except for 127.0.0.1, which is required. Port 0 chooses a free port.
///
/// # Errors
/// Another program uses the port, or the system denies access to it.
pub async fn bind_port(
    port: u16,
    flag_name: &str,
    scope: ListenScope,
) -> anyhow::Result<Vec<TcpListener>> {
    let mut tries = if port == 0 { MAX_FREE_PORT_ATTEMPTS } else { 1 };
    loop {
        tries -= 1;
        match bind_all_addresses(port, flag_name, scope).await {
            Err(_) if tries > 0 => {}
            result => return result,
        }
    }
}

async fn bind_all_addresses(
    port: u16,
    flag_name: &str,
    scope: ListenScope,
) -> anyhow::Result<Vec<TcpListener>> {
    let (first_ip, address_count) = match scope {
        ListenScope::Loopback(count) => (Ipv4Addr::LOCALHOST, count),
        ListenScope::AllInterfaces => (Ipv4Addr::UNSPECIFIED, 1),
    };
    let first = bind_if_present((first_ip, port).into(), flag_name).await?;
    let first = first.context("this system has no 127.0.0.1")?;
    let bound_port = first.local_addr()?.port();

    let mut listeners = vec![first];
    let more = (2..=address_count).map(|last_byte| IpAddr::from([127, 0, 0, last_byte]));
    for address in more.chain([Ipv6Addr::LOCALHOST.into()]) {
        listeners.extend(bind_if_present((address, bound_port).into(), flag_name).await?);
    }
    Ok(listeners)
}

/// The flags that choose the port of a page or a node.
pub const PORT_FLAGS: &str = "--port (the demo has --cluster-port too)";

/// Opens a port on 127.0.0.1, and on \[::1\] if the machine has IPv6.
pub async fn bind_loopback_v4_and_v6(port: u16) -> anyhow::Result<Vec<TcpListener>> {
    bind_port(port, PORT_FLAGS, ListenScope::Loopback(1)).await
}

pub async fn bind_address(address: SocketAddr, flag_name: &str) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| explain_bind_error(error, address, flag_name))
}

pub fn port_in_use_message(port: u16, flag_name: &str) -> String {
    format!("port {port} is taken by another program; choose another with {flag_name}")
}

/// Opens a port on one address. `None` if the system does not have the address.
async fn bind_if_present(
    address: SocketAddr,
    flag_name: &str,
) -> anyhow::Result<Option<TcpListener>> {
    match TcpListener::bind(address).await {
        Ok(listener) => Ok(Some(listener)),
        Err(error)
            if address.ip() == Ipv4Addr::LOCALHOST
                || matches!(
                    error.kind(),
                    io::ErrorKind::AddrInUse | io::ErrorKind::PermissionDenied
                ) =>
        {
            Err(explain_bind_error(error, address, flag_name))
        }
        Err(_) => Ok(None),
    }
}

fn explain_bind_error(error: io::Error, address: SocketAddr, flag_name: &str) -> anyhow::Error {
    let port = address.port();
    let cause = match error.kind() {
        io::ErrorKind::AddrInUse => anyhow!(port_in_use_message(port, flag_name)),
        io::ErrorKind::PermissionDenied => {
            anyhow!("port {port} requires elevated privileges; choose another with {flag_name}")
        }
        _ => error.into(),
    };
    cause.context(format!("cannot listen on {address}"))
}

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
        let listener =
            bind_address(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), PORT_FLAGS).await.unwrap();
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
