//! The engine's `Transport` without a browser: passes requests to the sender threads' HTTP clients.

use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use fwit_engine::environment::{
    ConcurrencyLimits, FaultInjector, Transport, TransportError, TransportRequest,
    TransportRequestCounts, TransportResponse,
};
use fwit_engine::load::request_log::RequestLog;
use fwit_plan::data::SecretHeaders;
use fwit_plan::plan::{BaseUrl, ClusterConfig};
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use rustls::ClientConfig;
use rustls::client::Resumption;

use crate::body::BodyMemoryBudget;
use crate::clock::NativeClock;
use crate::connection_reuse::ReusePolicies;
use crate::events::NativeEventStream;
use crate::http_client::ThreadHttpClient;
use crate::options::{ConnectionOptions, HttpVersionChoice};
use crate::resource_exhaustion::ExhaustedResource;
use crate::sender_threads::SenderThreadPool;
pub use crate::sender_threads::ThreadStartError;
pub use crate::settings::CertificateAdvice;
use crate::settings::HttpClientSettings;
use crate::stream_limits::StreamLimits;

/// This machine's network. Clones share its connections.
#[derive(Clone, Debug)]
pub struct NativeTransport {
    inner: Rc<ThreadHttpClient>,
    /// Threads that send the requests; if `None`, they are sent on this thread.
    threads: Option<Rc<SenderThreadPool>>,
    limits: ConcurrencyLimits,
    fault_injector: Option<Arc<dyn FaultInjector + Send + Sync>>,
    request_log: Option<Arc<dyn RequestLog + Send + Sync>>,
}

/// How requests are sent, and how faults are injected.
#[derive(Clone, Debug)]
pub struct NativeTransportConfig {
    /// The run's clock.
    pub clock: NativeClock,
    /// TLS settings, with the trusted certificates. `None` if no address uses https.
    pub tls: Option<Arc<ClientConfig>>,
    pub options: ConnectionOptions,
    pub certificate_advice: Option<Arc<dyn CertificateAdvice>>,
    /// Maximum number of connections to an address. If `None`, there are as many as requests in
    /// flight.
    pub max_connections_per_address: Option<u32>,
    /// Maximum number of connections in total, because each one is an open file.
    pub max_total_connections: Option<u32>,
    /// Number of threads that send requests; 0 to use the caller's thread.
    pub threads: usize,
    pub secret_headers: SecretHeaders,
    /// Injects faults that the protocol does not define.
    pub fault_injector: Option<Arc<dyn FaultInjector + Send + Sync>>,
    pub request_log: Option<Arc<dyn RequestLog + Send + Sync>>,
}

impl NativeTransportConfig {
    /// Each needs a connection of its own.
    pub fn sender_thread_count(&self) -> usize {
        self.max_connections_per_address
            .map_or(self.threads, |limit| self.threads.min(limit as usize))
    }

    fn tls_for(&self, version: HttpVersionChoice) -> Option<Arc<ClientConfig>> {
        let mut tls = self.tls.as_deref()?.clone();
        tls.alpn_protocols = match version {
            HttpVersionChoice::Http1Only => vec![b"http/1.1".to_vec()],
            _ => vec![b"h2".to_vec(), b"http/1.1".to_vec()],
        };
        if self.options.disable_keepalive {
            tls.resumption = Resumption::disabled();
        }
        Some(Arc::new(tls))
    }
}

impl NativeTransport {
    /// A transport for requests to this cluster.
    ///
    /// # Errors
    /// This machine can't start all of the threads.
    pub fn new(
        cluster: &ClusterConfig,
        config: &NativeTransportConfig,
    ) -> Result<NativeTransport, ThreadStartError> {
        let protocol = &cluster.protocol;
        let settings = HttpClientSettings {
            clock: config.clock,
            options: config.options.clone(),
            has_closing_requests: protocol.has_closing_requests(),
            tls: config.tls_for(config.options.http_version),
            certificate_advice: config.certificate_advice.clone(),
            websocket_tls: config.tls_for(HttpVersionChoice::Http1Only),
            memory: BodyMemoryBudget::default(),
            own_requests: Arc::default(),
            stream_limits: StreamLimits::default(),
            reuse_policies: ReusePolicies::default(),
            connection_limit: config.max_connections_per_address,
            credentials: config.secret_headers.0.clone(),
            leader_hint_header: protocol.leader_hint_header().map(ToOwned::to_owned),
            request_id_header: protocol.request_id_header().to_owned(),
            traceparent: cluster.traceparent,
            allowed_origins: cluster.allowed_api_key_origins(),
        };
        let threads =
            SenderThreadPool::spawn_threads(config.sender_thread_count(), &settings)?.map(Rc::new);
        let limits = ConcurrencyLimits {
            per_address: config
                .max_connections_per_address
                .unwrap_or(ConcurrencyLimits::UNBOUNDED.per_address),
            total: config.max_total_connections.unwrap_or(ConcurrencyLimits::UNBOUNDED.total),
        };
        Ok(NativeTransport {
            inner: Rc::new(ThreadHttpClient::new(settings)),
            threads,
            limits,
            fault_injector: config.fault_injector.clone(),
            request_log: config.request_log.clone(),
        })
    }
}

impl Transport for NativeTransport {
    type Events = NativeEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let completed = match &self.threads {
            Some(threads) => Box::pin(threads.send_on_pool_thread(call)).await,
            None => self.inner.send_and_handle_redirects(call).await,
        };
        if completed.is_err() {
            // It may have failed without any wait.
            tokio::task::yield_now().await;
        }
        let completed = completed?;
        // An error status counts even without its text.
        let status = completed.reply.status;
        if completed.is_out_of_memory && status < 400 && call.text_statuses.contains(status) {
            return Err(ExhaustedResource::Memory.to_transport_error());
        }
        Ok(completed.reply)
    }

    fn check_connection(
        &self,
        base: &str,
    ) -> Pin<Box<dyn Future<Output = Result<HttpVersion, TransportError>> + '_>> {
        let base = base.to_owned();
        Box::pin(async move { self.inner.check_connection(&base).await })
    }

    fn stream_limit(&self, url: &BaseUrl) -> Option<u32> {
        let settings = &self.inner.settings;
        if settings.options.disable_keepalive || settings.has_closing_requests {
            return Some(1);
        }
        settings.stream_limits.get(&url.origin())
    }

    fn includes_connect_time(&self) -> bool {
        self.inner.settings.options.disable_keepalive
    }

    fn own_requests(&self) -> TransportRequestCounts {
        let counters = &self.inner.settings.own_requests;
        TransportRequestCounts {
            retries: counters.retries.load(Ordering::Relaxed),
            followed_redirects: counters.followed_redirects.load(Ordering::Relaxed),
        }
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> NativeEventStream {
        NativeEventStream::open(self.inner.clone(), base.to_string(), stream.clone())
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        self.limits
    }

    fn sends_websocket_headers(&self) -> bool {
        true
    }

    fn allows_only_plan_origins(&self) -> bool {
        true
    }

    fn may_resend_writes(&self) -> bool {
        false
    }

    fn request_log(&self) -> Option<&dyn RequestLog> {
        Some(&**self.request_log.as_ref()?)
    }

    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        Some(&**self.fault_injector.as_ref()?)
    }
}
