//! Opens and serves ports.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use anyhow::Context;
use axum::serve::Listener;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;

/// Time limit for the headers of a request, from the start of the connection or the previous
/// response. Connections of slow and idle clients are closed after that. Responses and WebSockets
/// have no time limit.
const HEADER_READ_TIMEOUT: Duration = Duration::from_secs(30);

/// Opens a port on 127.0.0.1, and the same port on \[::1\] if the machine has IPv6. Port 0 chooses
/// a free one.
///
/// # Errors
/// When another program uses the port on either address, or the system refuses it.
pub async fn bind_loopback_v4_and_v6(port: u16) -> anyhow::Result<Vec<TcpListener>> {
    // A port that is free on one address can be in use on the other. With port 0, try other ports.
    let mut tries = if port == 0 { 20 } else { 1 };
    loop {
        tries -= 1;
        let v4 = bind_address(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).await?;
        let port = v4.local_addr()?.port();
        match TcpListener::bind((Ipv6Addr::LOCALHOST, port)).await {
            Ok(v6) => return Ok(vec![v4, v6]),
            Err(error) if error.kind() != io::ErrorKind::AddrInUse => return Ok(vec![v4]),
            Err(_) if tries > 0 => {}
            Err(_) => anyhow::bail!(port_in_use_message(port)),
        }
    }
}

/// Opens a port on one address.
///
/// # Errors
/// When another program uses the port, or the system refuses it.
pub async fn bind_address(address: SocketAddr) -> anyhow::Result<TcpListener> {
    match TcpListener::bind(address).await {
        Ok(listener) => Ok(listener),
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
            anyhow::bail!(port_in_use_message(address.port()))
        }
        Err(error) => Err(error).with_context(|| format!("cannot listen on {address}")),
    }
}

/// The error text for a port that is in use.
pub fn port_in_use_message(port: u16) -> String {
    format!(
        "port {port} is taken by another program: give another one (--port; the demo has --cluster-port too)"
    )
}

/// Serves a port for as long as the process runs.
pub async fn serve_http(listener: TcpListener, router: axum::Router) {
    serve_with_header_timeout(listener, router, HEADER_READ_TIMEOUT).await;
}

/// Like [`serve_http`], with this time limit for headers. `axum::serve` has none.
async fn serve_with_header_timeout(
    mut listener: TcpListener,
    router: axum::Router,
    header_timeout: Duration,
) {
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(header_timeout);
    // Prepare the router once, not for each request.
    let service = TowerToHyperService::new(router.with_state(()));
    loop {
        // axum's `accept` continues after an error.
        let (stream, _) = Listener::accept(&mut listener).await;
        // Without TCP_NODELAY, a small response can be delayed.
        let _ = stream.set_nodelay(true);
        let connection = server.serve_connection(TokioIo::new(stream), service.clone());
        tokio::spawn(async move {
            // Ignore connections that break or time out.
            let _ = connection.with_upgrades().await;
        });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use axum::Router;
    use axum::extract::ws::WebSocketUpgrade;
    use axum::routing::any;
    use futures_util::{SinkExt, StreamExt};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;
    use tokio::sync::Notify;

    use super::*;

    /// Far below [`HEADER_READ_TIMEOUT`], so that a test can wait for it.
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
        let (request_received, release) = (Arc::new(Notify::new()), Arc::new(Notify::new()));
        let slow = {
            let (request_received, release) = (request_received.clone(), release.clone());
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
        tokio::spawn(serve_with_header_timeout(listener, router, SHORT_HEADER_TIMEOUT));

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
