//! One connection to a node, in either HTTP version.

use fwit_engine::environment::TransportError;
use fwit_quantities::sample::HttpVersion;
use http::header::PROXY_AUTHORIZATION;

use crate::address::OriginAddress;
use crate::headers::ResponseHead;
use crate::http1::{Http1Connection, Http1Error};
use crate::http2::{Http2Body, Http2Connection};
use crate::outgoing_request::{OutgoingRequest, Processing, SendFailure};
use crate::socket::{SocketUse, connect_socket};

#[derive(Debug)]
pub(crate) enum HttpConnection {
    Http1(Box<Http1Connection>),
    Http2(Box<Http2Connection>),
}

/// The unread body of a response.
pub(crate) enum ResponseBody {
    /// It is read from the connection.
    Http1,
    Http2(Box<Http2Body>),
}

impl HttpConnection {
    pub(crate) async fn open(origin: &OriginAddress) -> Result<HttpConnection, TransportError> {
        let (socket, version) = connect_socket(origin, SocketUse::Requests).await?;
        if version == HttpVersion::Http2 {
            let stream_limit = origin.settings.stream_limits.get(&origin.root);
            let connection = Http2Connection::handshake(socket, stream_limit).await?;
            return Ok(HttpConnection::Http2(Box::new(connection)));
        }
        Ok(HttpConnection::Http1(Box::new(Http1Connection::new(socket))))
    }

    pub(crate) fn http_version(&self) -> HttpVersion {
        match self {
            HttpConnection::Http1(_) => HttpVersion::Http1,
            HttpConnection::Http2(_) => HttpVersion::Http2,
        }
    }

    /// Whether the last exchange has left it fit for another one.
    pub(crate) fn is_reusable(&self) -> bool {
        match self {
            HttpConnection::Http1(connection) => connection.is_reusable(),
            HttpConnection::Http2(_) => true,
        }
    }

    /// Whether an idle connection can send a request; `false` after the node has closed it.
    pub(crate) async fn is_ready(&mut self) -> bool {
        match self {
            HttpConnection::Http1(connection) => connection.is_still_idle().await,
            HttpConnection::Http2(connection) => !connection.is_closed(),
        }
    }

    /// Passes the head of the response to `inspect`.
    pub(crate) async fn send<R>(
        &mut self,
        outgoing: &OutgoingRequest<'_>,
        inspect: &impl Fn(&ResponseHead<'_>) -> R,
    ) -> Result<(R, ResponseBody), SendFailure> {
        match self {
            HttpConnection::Http1(connection) => {
                write_http1_request(connection, outgoing).map_err(SendFailure::invalid_request)?;
                match connection.read_head(inspect).await {
                    Ok(inspected) => Ok((inspected, ResponseBody::Http1)),
                    Err(error) => Err(http1_failure(&error, connection.has_received())),
                }
            }
            // Boxed, so that its state is not copied for requests over HTTP/1.1.
            HttpConnection::Http2(connection) => {
                let (inspected, body) = Box::pin(connection.send(outgoing, inspect)).await?;
                Ok((inspected, ResponseBody::Http2(Box::new(body))))
            }
        }
    }

    /// `body` is that of its last request. `None` at its end.
    pub(crate) async fn next_chunk<'a>(
        &'a mut self,
        body: &'a mut ResponseBody,
    ) -> Result<Option<&'a [u8]>, TransportError> {
        match (self, body) {
            (_, ResponseBody::Http2(body)) => body.next_chunk().await,
            (HttpConnection::Http1(connection), ResponseBody::Http1) => connection
                .next_chunk()
                .await
                .map_err(|error| TransportError::Network(error.to_string())),
            (HttpConnection::Http2(_), ResponseBody::Http1) => Ok(None),
        }
    }
}

/// A forwarding proxy gets the whole URL.
fn write_http1_request(
    connection: &mut Http1Connection,
    outgoing: &OutgoingRequest<'_>,
) -> Result<(), TransportError> {
    let address = outgoing.address;
    let proxy = address.forwarding_proxy();
    let root = if proxy.is_some() { &address.root } else { "" };
    let path = address.parse_path(outgoing.path)?;
    connection.write_request_line(outgoing.request.method.name(), [root, path.as_str()]);
    let authorization = proxy.and_then(|proxy| proxy.authorization_header());
    outgoing.for_each_header(|name, value| {
        if authorization.is_none() || name != PROXY_AUTHORIZATION {
            connection.write_header(name, value);
        }
    });
    if let Some(authorization) = authorization {
        connection.write_header(&PROXY_AUTHORIZATION, authorization);
    }
    connection.write_body(outgoing.request.body_bytes());
    Ok(())
}

fn http1_failure(error: &Http1Error, has_received: bool) -> SendFailure {
    let was_sent = !matches!(error, Http1Error::NotSent(_));
    SendFailure {
        error: TransportError::Network(error.to_string()),
        was_sent,
        has_responded: matches!(error, Http1Error::Response(it) if it.follows_status_line()),
        is_unanswered_close: was_sent && !has_received,
        processing: if was_sent { Processing::Possible } else { Processing::Postponed },
    }
}
