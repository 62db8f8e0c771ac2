//! Opens a byte stream to a node, with the layers that its address needs.

mod close_notify;
mod tcp;
mod tls;

use fwit_engine::environment::TransportError;
use fwit_quantities::sample::HttpVersion;
use tokio::io::{AsyncRead, AsyncWrite};

use self::tcp::connect_tcp;
use self::tls::start_tls;
use crate::address::OriginAddress;
use crate::options::HttpVersionChoice;

/// TCP, with or without TLS.
pub(crate) trait SocketStream: AsyncRead + AsyncWrite + Unpin {}
impl<T: AsyncRead + AsyncWrite + Unpin> SocketStream for T {}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SocketUse {
    Requests,
    WebSocket,
}

/// Connects, and returns the HTTP version to speak.
///
/// # Errors
/// If nothing listens at the address, the proxy refuses, the certificate is not trusted, or this
/// machine has run out of a resource.
pub(crate) async fn connect_socket(
    origin: &OriginAddress,
    purpose: SocketUse,
) -> Result<(Box<dyn SocketStream>, HttpVersion), TransportError> {
    let settings = &origin.settings;
    let tcp = connect_tcp(origin).await?;
    let is_forwarded = origin.forwarding_proxy().is_some() && purpose == SocketUse::Requests;
    let socket: Box<dyn SocketStream> = match &settings.options.proxy {
        Some(proxy) if !is_forwarded => {
            Box::new(proxy.open_tunnel(tcp, &origin.host_and_port()).await?)
        }
        _ => Box::new(tcp),
    };
    if origin.base.is_secure() {
        let tls = match purpose {
            SocketUse::Requests => &settings.tls,
            SocketUse::WebSocket => &settings.websocket_tls,
        };
        return start_tls(origin, socket, tls.clone()).await;
    }
    match settings.options.http_version {
        HttpVersionChoice::Http2PriorKnowledge => Ok((socket, HttpVersion::Http2)),
        _ => Ok((socket, HttpVersion::Http1)),
    }
}
