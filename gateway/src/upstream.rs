//! Connections to the nodes. They are reused, and use HTTP/2 if a node offers it.

mod error_text;
mod timeout_connector;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, Response};
use hyper::body::Incoming;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::{self, Client};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::ClientConfig;

use self::timeout_connector::TimeoutConnector;
use crate::client_certificate::ClientCertificate;

pub use self::error_text::{describe_request_error, error_chain};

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
pub struct UpstreamClient {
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
