//! A transport and a clock that can contain any other, so that all tests share one compiled engine.
#![allow(missing_debug_implementations, reason = "transports and clocks need not implement it")]

use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;

use fwit_engine::environment::{
    Clock, ConcurrencyLimits, EventStream, EventStreamItem, FaultInjector, Transport,
    TransportError, TransportRequest, TransportRequestCounts, TransportResponse,
};
use fwit_engine::load::request_log::RequestLog;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;

pub(crate) type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

trait DynClock {
    fn now(&self) -> Micros;
    fn sleep_until(&self, at: Micros) -> BoxFuture<'_, ()>;
    fn unix_time_ms(&self) -> i64;
}

/// Implements the `Dyn…` traits, whose methods have the same names as those of its content.
struct Adapter<T>(T);

impl<C: Clock> DynClock for Adapter<C> {
    fn now(&self) -> Micros {
        self.0.now()
    }

    fn sleep_until(&self, at: Micros) -> BoxFuture<'_, ()> {
        Box::pin(self.0.sleep_until(at))
    }

    fn unix_time_ms(&self) -> i64 {
        self.0.unix_time_ms()
    }
}

#[derive(Clone)]
pub struct AnyClock(Rc<dyn DynClock>);

impl AnyClock {
    pub fn new(clock: impl Clock + 'static) -> Self {
        Self(Rc::new(Adapter(clock)))
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the inner clock's method")]
impl Clock for AnyClock {
    fn now(&self) -> Micros {
        self.0.now()
    }

    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()> {
        self.0.sleep_until(at)
    }

    fn unix_time_ms(&self) -> i64 {
        self.0.unix_time_ms()
    }
}

trait DynEventStream {
    fn next(&mut self) -> BoxFuture<'_, Result<EventStreamItem, TransportError>>;
}

impl<E: EventStream> DynEventStream for Adapter<E> {
    fn next(&mut self) -> BoxFuture<'_, Result<EventStreamItem, TransportError>> {
        Box::pin(self.0.next())
    }
}

pub struct AnyEventStream(Box<dyn DynEventStream>);

impl EventStream for AnyEventStream {
    fn next(&mut self) -> impl Future<Output = Result<EventStreamItem, TransportError>> {
        self.0.next()
    }
}

trait DynTransport {
    fn send<'a>(
        &'a self,
        call: &'a TransportRequest<'a>,
    ) -> BoxFuture<'a, Result<TransportResponse, TransportError>>;
    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)>;
    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> AnyEventStream;
    fn concurrency_limits(&self) -> ConcurrencyLimits;
    fn allows_only_plan_origins(&self) -> bool;
    fn may_resend_writes(&self) -> bool;
    fn stream_limit(&self, url: &BaseUrl) -> Option<u32>;
    fn own_requests(&self) -> TransportRequestCounts;
    fn check_connection(&self, base: &str) -> BoxFuture<'_, Result<HttpVersion, TransportError>>;
    fn sends_websocket_headers(&self) -> bool;
    fn includes_connect_time(&self) -> bool;
    fn request_log(&self) -> Option<&dyn RequestLog>;
    fn fault_injector(&self) -> Option<&dyn FaultInjector>;
}

impl<T: Transport + 'static> DynTransport for Adapter<T> {
    fn send<'a>(
        &'a self,
        call: &'a TransportRequest<'a>,
    ) -> BoxFuture<'a, Result<TransportResponse, TransportError>> {
        Box::pin(self.0.send(call))
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        self.0.drain_resource_timings()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> AnyEventStream {
        AnyEventStream(Box::new(Adapter(self.0.subscribe(base, stream))))
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        self.0.concurrency_limits()
    }

    fn allows_only_plan_origins(&self) -> bool {
        self.0.allows_only_plan_origins()
    }

    fn may_resend_writes(&self) -> bool {
        self.0.may_resend_writes()
    }

    fn stream_limit(&self, url: &BaseUrl) -> Option<u32> {
        self.0.stream_limit(url)
    }

    fn own_requests(&self) -> TransportRequestCounts {
        self.0.own_requests()
    }

    fn check_connection(&self, base: &str) -> BoxFuture<'_, Result<HttpVersion, TransportError>> {
        self.0.check_connection(base)
    }

    fn sends_websocket_headers(&self) -> bool {
        self.0.sends_websocket_headers()
    }

    fn includes_connect_time(&self) -> bool {
        self.0.includes_connect_time()
    }

    fn request_log(&self) -> Option<&dyn RequestLog> {
        self.0.request_log()
    }

    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        self.0.fault_injector()
    }
}

pub struct AnyTransport {
    inner: Box<dyn DynTransport>,
    log: Option<Rc<dyn RequestLog>>,
}

impl AnyTransport {
    pub fn new(transport: impl Transport + 'static) -> Self {
        Self { inner: Box::new(Adapter(transport)), log: None }
    }

    /// For a transport without a log of its own.
    pub fn with_log(self, log: Rc<dyn RequestLog>) -> Self {
        Self { log: Some(log), ..self }
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the inner transport's method")]
impl Transport for AnyTransport {
    type Events = AnyEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        self.inner.send(call).await
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        self.inner.drain_resource_timings()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> AnyEventStream {
        self.inner.subscribe(base, stream)
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        self.inner.concurrency_limits()
    }

    fn allows_only_plan_origins(&self) -> bool {
        self.inner.allows_only_plan_origins()
    }

    fn may_resend_writes(&self) -> bool {
        self.inner.may_resend_writes()
    }

    fn stream_limit(&self, url: &BaseUrl) -> Option<u32> {
        self.inner.stream_limit(url)
    }

    fn own_requests(&self) -> TransportRequestCounts {
        self.inner.own_requests()
    }

    fn check_connection(&self, base: &str) -> BoxFuture<'_, Result<HttpVersion, TransportError>> {
        self.inner.check_connection(base)
    }

    fn sends_websocket_headers(&self) -> bool {
        self.inner.sends_websocket_headers()
    }

    fn includes_connect_time(&self) -> bool {
        self.inner.includes_connect_time()
    }

    fn request_log(&self) -> Option<&dyn RequestLog> {
        self.log.as_deref().or(self.inner.request_log())
    }

    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        self.inner.fault_injector()
    }
}
