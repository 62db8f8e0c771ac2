//! The `Clock` and `Transport` traits, through which the engine does all I/O. The browser, the
//! native transport and the simulation each implement both.

mod clock;
mod event_stream;
mod fault_injector;
mod request;
mod response;

use std::future::Future;
use std::pin::Pin;

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::{HttpVersion, NetworkTiming};

pub use self::clock::{Clock, with_timeout};
pub use self::event_stream::{EventStream, EventStreamItem};
pub use self::fault_injector::FaultInjector;
pub use self::request::{RedirectMode, TransportRequest};
pub use self::response::{MAX_BODY_BYTES, TimingAvailability, TransportError, TransportResponse};
use crate::load::request_log::RequestLog;

/// Sends requests and opens event streams.
pub trait Transport {
    /// An event stream.
    type Events: EventStream;

    /// Sends a request and reads the response to its last byte. Dropping the future aborts the
    /// request. The future always yields, even if it fails immediately: a client without think time
    /// would otherwise starve all other tasks.
    ///
    /// # Errors
    /// If there is no readable response: the connection was refused, interrupted, or blocked.
    fn send(
        &self,
        call: &TransportRequest,
    ) -> impl Future<Output = Result<TransportResponse, TransportError>>;

    /// Connects to a node without sending a request, to learn its HTTP version. A browser can't do
    /// that, and assumes success.
    fn check_connection(
        &self,
        _base: &str,
    ) -> Pin<Box<dyn Future<Output = Result<HttpVersion, TransportError>> + '_>> {
        Box::pin(async { Ok(HttpVersion::Unknown) })
    }

    /// How many requests the server accepts on one HTTP/2 connection, if that is known.
    fn stream_limit(&self, _url: &BaseUrl) -> Option<u32> {
        None
    }

    /// Whether each request opens a connection, and its latency includes that.
    fn includes_connect_time(&self) -> bool {
        false
    }

    /// The requests that it has sent by itself so far. A browser does not tell.
    fn own_requests(&self) -> TransportRequestCounts {
        TransportRequestCounts::default()
    }

    /// The timings that have arrived since the last call, by ticket. `None` for those that are not
    /// available.
    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)>;

    /// Opens an event stream at a node's base URL. Dropping it closes it.
    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> Self::Events;

    /// How many requests it can have in flight.
    fn concurrency_limits(&self) -> ConcurrencyLimits {
        ConcurrencyLimits::BROWSER
    }

    /// Whether requests may only go to the plan's own origins, even without an API key. In a
    /// browser, CORS protects other servers.
    fn allows_only_plan_origins(&self) -> bool {
        false
    }

    /// Whether it may send a write a second time without notice, as a browser does when the
    /// connection breaks off.
    fn may_resend_writes(&self) -> bool {
        true
    }

    /// Whether a WebSocket's request has the API key in a header. Browsers can't add one.
    fn sends_websocket_headers(&self) -> bool {
        false
    }

    /// Where the load's requests are logged. Their timings must not be pending.
    fn request_log(&self) -> Option<&dyn RequestLog> {
        None
    }

    /// The injector for faults that the protocol does not define. A browser has none.
    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        None
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransportRequestCounts {
    pub retries: u64,
    /// Only for requests outside the load, whose [`RedirectMode`] allows it.
    pub followed_redirects: u64,
}

/// How many requests a transport can have in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConcurrencyLimits {
    /// On an address whose HTTP version is not known yet.
    pub per_address: u32,
    /// On all addresses together.
    pub total: u32,
}

impl ConcurrencyLimits {
    /// A browser opens six HTTP/1.1 connections per origin. Chromium opens at most 256 sockets, and
    /// rejects new fetches when about 1,500 are pending.
    pub const BROWSER: ConcurrencyLimits = ConcurrencyLimits { per_address: 6, total: 256 };
    /// Without a browser, every request is sent immediately.
    pub const UNBOUNDED: ConcurrencyLimits =
        ConcurrencyLimits { per_address: 1_000_000, total: 1_000_000 };
}
