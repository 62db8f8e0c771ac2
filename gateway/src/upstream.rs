//! Connections to the nodes. They are reused, and use HTTP/2 if a node offers it.

use std::error::Error;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::BoxError;
use axum::body::Body;
use axum::http::{Request, Response, Uri};
use hyper::body::Incoming;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::{self, Client};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::ClientConfig;
use tower_service::Service;

use crate::tls::ClientCertificate;

/// Time limit for opening a connection: DNS, TCP and TLS together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long an idle connection is kept. Most servers keep them longer, so a request seldom gets a
/// connection that is being closed.
const POOL_IDLE_TIMEOUT: Duration = Duration::from_secs(20);
/// After this much silence, TCP checks that the node of an event stream is still there.
const TCP_KEEPALIVE_TIME: Duration = Duration::from_secs(60);

type PooledClient = Client<TimeoutConnector<HttpsConnector<HttpConnector>>, Body>;

/// The HTTP client for requests to nodes.
#[derive(Debug, Clone)]
pub(crate) struct UpstreamClient {
    any_version: PooledClient,
    /// For WebSockets: HTTP/2 has no upgrade.
    http1: PooledClient,
    certificate: Arc<ClientCertificate>,
    has_had_response: Arc<AtomicBool>,
}

impl UpstreamClient {
    /// Makes the client. Connections are opened when they are needed.
    pub fn new(tls: &ClientConfig, certificate: Arc<ClientCertificate>) -> Self {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_keepalive(Some(TCP_KEEPALIVE_TIME));
        let builder = || HttpsConnectorBuilder::new().with_tls_config(tls.clone()).https_or_http();
        Self {
            any_version: build_pooled_client(
                builder().enable_all_versions().wrap_connector(tcp.clone()),
            ),
            http1: build_pooled_client(builder().enable_http1().wrap_connector(tcp)),
            certificate,
            has_had_response: Arc::default(),
        }
    }

    /// Sends a request, and returns the response as soon as its headers have arrived.
    ///
    /// # Errors
    /// When no connection could be opened, or it broke off.
    pub async fn send(
        &self,
        request: Request<Body>,
        is_websocket: bool,
    ) -> Result<Response<Incoming>, legacy::Error> {
        let connections = if is_websocket { &self.http1 } else { &self.any_version };
        let response = connections.request(request).await?;
        self.has_had_response.store(true, Ordering::Relaxed);
        Ok(response)
    }

    /// Advice about the client certificate, until a node has responded.
    pub fn certificate_advice(&self) -> Option<&'static str> {
        self.certificate
            .rejection_advice()
            .filter(|_| !self.has_had_response.load(Ordering::Relaxed))
    }
}

fn build_pooled_client(inner: HttpsConnector<HttpConnector>) -> PooledClient {
    Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(POOL_IDLE_TIMEOUT)
        .http2_adaptive_window(true)
        .build(TimeoutConnector { inner, timeout: CONNECT_TIMEOUT })
}

/// Fails a connection attempt that takes too long.
#[derive(Debug, Clone)]
struct TimeoutConnector<C> {
    inner: C,
    timeout: Duration,
}

impl<C> Service<Uri> for TimeoutConnector<C>
where
    C: Service<Uri>,
    C::Future: Send + 'static,
    C::Error: Into<BoxError>,
{
    type Response = C::Response;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<C::Response, BoxError>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(context).map_err(Into::into)
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connecting = self.inner.call(uri);
        let limit = self.timeout;
        Box::pin(async move {
            match tokio::time::timeout(limit, connecting).await {
                Ok(connected) => connected.map_err(Into::into),
                Err(_) => Err(format!("no connection within {} s", limit.as_secs_f64()).into()),
            }
        })
    }
}

/// Why a request failed, with all causes, in one line.
pub(crate) fn describe_request_error(error: &(dyn Error + 'static)) -> String {
    let mut texts: Vec<String> = Vec::new();
    for cause in error_chain(error) {
        let text = cause.to_string();
        // Many causes repeat the text of the next one.
        if !texts.last().is_some_and(|last| last.ends_with(&text)) {
            texts.push(text);
        }
    }
    // The first text only names the part of the client that reported the error.
    if texts.len() > 1 {
        texts.remove(0);
    }
    let text = texts.join(": ");
    let hint = if names_untrusted_certificate(&text) {
        "; name the cluster's own certificate with --ca FILE"
    } else {
        ""
    };
    format!("{text}{hint}")
}

/// The error and its causes, outermost first.
pub(crate) fn error_chain<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Whether the text of an error says that no trusted authority has signed the node's certificate.
/// rustls's error arrives inside `io::Error`s, whose `source` skips the error that they wrap, so
/// [`error_chain`] has only its text.
fn names_untrusted_certificate(text: &str) -> bool {
    ["UnknownIssuer", "CaUsedAsEndEntity"].iter().any(|code| text.contains(code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone)]
    struct PendingConnector;

    impl Service<Uri> for PendingConnector {
        type Response = ();
        type Error = BoxError;
        type Future = std::future::Pending<Result<(), BoxError>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: Uri) -> Self::Future {
            std::future::pending()
        }
    }

    #[tokio::test]
    async fn connection_attempt_times_out() {
        let mut timed =
            TimeoutConnector { inner: PendingConnector, timeout: Duration::from_millis(10) };
        let error = timed.call(Uri::from_static("http://a")).await.unwrap_err();
        assert_eq!(error.to_string(), "no connection within 0.01 s");
    }
}
