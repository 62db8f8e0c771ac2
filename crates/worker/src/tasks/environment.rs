//! The environment of the engine: the browser's network and clock, or a simulated cluster and its
//! clock.
//!
//! One type has both, so that the engine is compiled once.

use fwit_engine::environment::{
    Clock, ConcurrencyLimits, EventStream, EventStreamItem, Transport, TransportError,
    TransportRequest, TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::{SimEventStream, SimTransport};
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;

use crate::browser::clock::BrowserClock;
use crate::browser::event_stream::BrowserEventStream;
use crate::browser::transport::FetchTransport;

#[derive(Clone, Debug)]
pub(super) enum WorkerClock {
    Real(BrowserClock),
    Virtual(VirtualClock),
}

impl Clock for WorkerClock {
    fn now(&self) -> Micros {
        match self {
            WorkerClock::Real(clock) => clock.now(),
            WorkerClock::Virtual(clock) => clock.now(),
        }
    }

    fn unix_time_ms(&self) -> i64 {
        js_sys::Date::now() as i64
    }

    async fn sleep_until(&self, at: Micros) {
        match self {
            WorkerClock::Real(clock) => clock.sleep_until(at).await,
            WorkerClock::Virtual(clock) => clock.sleep_until(at).await,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum WorkerTransport {
    Fetch(FetchTransport),
    Simulated(SimTransport),
}

impl Transport for WorkerTransport {
    type Events = WorkerEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        match self {
            WorkerTransport::Fetch(transport) => transport.send(call).await,
            WorkerTransport::Simulated(transport) => transport.send(call).await,
        }
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        match self {
            WorkerTransport::Fetch(transport) => transport.drain_resource_timings(),
            WorkerTransport::Simulated(transport) => transport.drain_resource_timings(),
        }
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> WorkerEventStream {
        match self {
            WorkerTransport::Fetch(transport) => {
                WorkerEventStream::Fetch(transport.subscribe(base, stream))
            }
            WorkerTransport::Simulated(transport) => {
                WorkerEventStream::Simulated(transport.subscribe(base, stream))
            }
        }
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        match self {
            WorkerTransport::Fetch(transport) => transport.concurrency_limits(),
            WorkerTransport::Simulated(transport) => transport.concurrency_limits(),
        }
    }

    fn may_resend_writes(&self) -> bool {
        match self {
            WorkerTransport::Fetch(transport) => transport.may_resend_writes(),
            WorkerTransport::Simulated(transport) => transport.may_resend_writes(),
        }
    }
}

pub(super) enum WorkerEventStream {
    Fetch(BrowserEventStream),
    Simulated(SimEventStream),
}

impl EventStream for WorkerEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        match self {
            WorkerEventStream::Fetch(events) => events.next().await,
            WorkerEventStream::Simulated(events) => events.next().await,
        }
    }
}

impl From<SimTransport> for WorkerTransport {
    fn from(cluster: SimTransport) -> WorkerTransport {
        WorkerTransport::Simulated(cluster)
    }
}

impl From<VirtualClock> for WorkerClock {
    fn from(clock: VirtualClock) -> WorkerClock {
        WorkerClock::Virtual(clock)
    }
}
