//! Opens ports and serves them.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use anyhow::Context;
use axum::body::Body;
use axum::http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::TcpListener;

/// Also applies while a connection is idle, so it is longer than browsers keep unused connections.
pub const HEADER_READ_TIMEOUT: Duration = Duration::from_secs(60);
/// `proxy` responds with 431 at a much lower limit.
const MAX_HEADER_BUFFER_BYTES: usize = 256 << 10;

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
    // A port that is free on one address can be in use on another. With port 0, try other ports.
    let mut tries = if port == 0 { 20 } else { 1 };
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
    let (first, addresses) = match scope {
        ListenScope::Loopback(addresses) => (Ipv4Addr::LOCALHOST, addresses),
        ListenScope::AllInterfaces => (Ipv4Addr::UNSPECIFIED, 1),
    };
    let first = bind_address((first, port).into(), flag_name).await?;
    let port = first.context("this system has no 127.0.0.1")?;
    let number = port.local_addr()?.port();
    let mut listeners = vec![port];
    let more = (2..=addresses).map(|address| IpAddr::from([127, 0, 0, address]));
    for address in more.chain([Ipv6Addr::LOCALHOST.into()]) {
        listeners.extend(bind_address((address, number).into(), flag_name).await?);
    }
    Ok(listeners)
}

/// Opens a port on one address. `None` if the system does not have the address.
async fn bind_address(address: SocketAddr, flag_name: &str) -> anyhow::Result<Option<TcpListener>> {
    match TcpListener::bind(address).await {
        Ok(listener) => Ok(Some(listener)),
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => anyhow::bail!(
            "port {} of {} is taken by another program; choose another with {flag_name}",
            address.port(),
            address.ip()
        ),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            anyhow::bail!(
                "port {} requires elevated privileges; choose another with {flag_name}",
                address.port()
            )
        }
        Err(_) if address.ip() != IpAddr::V4(Ipv4Addr::LOCALHOST) => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot listen on {address}")),
    }
}

/// Serves a port for as long as the process runs. `service` is called for each connection, with the
/// local address of that connection.
pub async fn serve_connections<S>(
    listener: TcpListener,
    header_timeout: Duration,
    service: impl Fn(IpAddr) -> S,
) where
    S: Service<Request<Incoming>, Response = Response<Body>, Error = Infallible> + Send + 'static,
    S::Future: Send,
{
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Perhaps there are too many open files. Wait until some are closed.
            tokio::time::sleep(Duration::from_millis(20)).await;
            continue;
        };
        let Ok(local) = stream.local_addr() else { continue };
        // Without TCP_NODELAY, a small response can be delayed.
        let _ = stream.set_nodelay(true);
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(header_timeout)
            .max_buf_size(MAX_HEADER_BUFFER_BYTES)
            .serve_connection(TokioIo::new(stream), service(local.ip()))
            .with_upgrades();
        tokio::spawn(async move {
            // A client that disconnects is not an error here.
            let _ = connection.await;
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::service::service_fn;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    #[tokio::test]
    async fn disconnects_client_with_incomplete_headers() {
        let mut listeners = bind_port(0, "--port", ListenScope::Loopback(1)).await.unwrap();
        let listener = listeners.remove(0);
        let address = listener.local_addr().unwrap();
        let make_service = |_| service_fn(async |_| Ok(Response::new(Body::empty())));
        tokio::spawn(serve_connections(listener, Duration::from_millis(50), make_service));
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        stream.write_all(b"GET / HTTP/1.1\r\nHost:").await.unwrap();
        let mut seen = Vec::new();
        stream.read_to_end(&mut seen).await.unwrap();
        assert!(!seen.starts_with(b"HTTP/1.1 200"));
    }
}
