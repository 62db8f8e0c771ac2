//! What one thread keeps for the requests to one address.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use fwit_engine::environment::TransportError;
use fwit_plan::protocol::RequestHeaders;
use fwit_quantities::units::Micros;
use http::HeaderMap;
use tokio::sync::Notify;
use tokio::task::{AbortHandle, spawn_local};
use tokio::time::timeout;

use crate::address::OriginAddress;
use crate::connection::HttpConnection;
use crate::connection_reuse::{IdleState, ReusePolicy, usable_idle_time};
use crate::headers::build_request_headers;
use crate::http2::Http2Connection;
use crate::settings::HttpClientSettings;

/// An address with its connections.
#[derive(Debug)]
pub(crate) struct OriginEndpoint {
    pub(crate) address: OriginAddress,
    pub(crate) idle: IdleConnections,
    pub(crate) reuse_policy: Arc<ReusePolicy>,
    shared: SharedConnections,
    headers: HeaderCache,
    last_connect_time: Cell<Micros>,
    has_responded: Cell<bool>,
    /// What this thread has last told the others. It saves a lock for each response.
    published_stream_limit: Cell<Option<u32>>,
}

impl OriginEndpoint {
    pub(crate) fn new(
        base: &str,
        settings: Rc<HttpClientSettings>,
    ) -> Result<OriginEndpoint, TransportError> {
        let address = OriginAddress::new(base, settings)?;
        Ok(OriginEndpoint {
            reuse_policy: address.settings.reuse_policies.for_origin(&address.root),
            address,
            headers: HeaderCache::default(),
            idle: IdleConnections::default(),
            shared: SharedConnections::default(),
            last_connect_time: Cell::default(),
            has_responded: Cell::default(),
            published_stream_limit: Cell::default(),
        })
    }

    /// See [`HeaderCache::get_or_build`].
    pub(crate) fn request_headers(
        &self,
        set: &RequestHeaders,
        with_key: bool,
    ) -> Result<Rc<HeaderMap>, TransportError> {
        self.headers.get_or_build(&self.address, set, with_key)
    }

    /// Only HTTP/2 connections can be shared, and the node may have chosen HTTP/1.1.
    pub(crate) fn may_share_connections(&self) -> bool {
        self.address.may_use_http2() && !self.shared.is_http1()
    }

    /// How long the last connection took to open, which is at least a round trip.
    pub(crate) fn last_connect_time(&self) -> Micros {
        self.last_connect_time.get()
    }

    pub(crate) fn record_connect_time(&self, time: Micros) {
        self.last_connect_time.set(time);
    }

    /// Whether any request of this thread got a response.
    pub(crate) fn has_responded(&self) -> bool {
        self.has_responded.get()
    }

    /// A response shows that the connection has received the server's settings.
    pub(crate) fn record_response(&self, connection: &HttpConnection) {
        self.has_responded.set(true);
        self.publish_stream_limit(connection);
    }

    /// Requests beyond the server's limit must wait in the engine, before their timeout begins.
    pub(crate) fn publish_stream_limit(&self, connection: &HttpConnection) {
        let (HttpConnection::Http2(connection), Some(_)) =
            (connection, self.address.settings.connection_limit)
        else {
            return;
        };
        let limit = connection.stream_limit();
        if self.published_stream_limit.replace(Some(limit)) != Some(limit) {
            self.address.settings.stream_limits.set(&self.address.root, limit);
        }
    }
}

/// An open connection without a request.
#[derive(Debug)]
pub(crate) struct IdleConnection {
    pub(crate) connection: HttpConnection,
    since: Micros,
    last_status: u16,
    /// [`Micros::MAX`] unless the node has said when it will close it.
    expires_at: Micros,
}

impl IdleConnection {
    pub(crate) fn is_expired(&self, now: Micros) -> bool {
        now >= self.expires_at
    }

    pub(crate) fn state_at(&self, now: Micros) -> IdleState {
        IdleState { idle_time: now.since(self.since), status: self.last_status }
    }
}

/// The connection that was used last is taken first, because it is the least likely to be closed.
#[derive(Debug, Default)]
pub(crate) struct IdleConnections(RefCell<Vec<IdleConnection>>);

impl IdleConnections {
    /// Keeps a connection for later requests. The node closes it after `keep_alive_timeout`.
    pub(crate) fn push(
        &self,
        connection: HttpConnection,
        since: Micros,
        last_status: u16,
        keep_alive_timeout: Option<Micros>,
    ) {
        let expires_at =
            keep_alive_timeout.map_or(Micros::MAX, |timeout| since + usable_idle_time(timeout));
        self.0.borrow_mut().push(IdleConnection { connection, since, last_status, expires_at });
    }

    pub(crate) fn pop(&self) -> Option<IdleConnection> {
        self.0.borrow_mut().pop()
    }

    /// Returns how many were closed.
    pub(crate) fn close_all(&self) -> usize {
        self.0.take().len()
    }
}

/// After a failed connection, the others carry the load for this long.
const REOPEN_DELAY: Duration = Duration::from_secs(1);
/// A silent connection is replaced unless it responds to a PING within the time that the request
/// has waited, and within these bounds.
const MIN_PING_TIMEOUT: Duration = Duration::from_millis(500);
const MAX_PING_TIMEOUT: Duration = Duration::from_secs(2);

/// The HTTP/2 connections that the requests to one address share, if their number is limited.
///
/// Requests wait in one queue for a free stream on any connection. Connections are opened and
/// probed in the background, so that a slow one holds up no request that another can carry.
#[derive(Debug, Default)]
struct SharedConnections {
    slots: RefCell<Vec<Rc<Slot>>>,
    /// By ticket. Older requests are sent first. Otherwise a server that closes its connections
    /// after a few requests could refuse the same ones every time.
    waiting: RefCell<BTreeMap<u64, Rc<Notify>>>,
    next_ticket: Cell<u64>,
    last_failure: RefCell<Option<(Instant, TransportError)>>,
    /// Whether the server has chosen HTTP/1.1, whose connections can't be shared.
    is_http1: Cell<bool>,
    /// Such connections, for the requests that were waiting.
    unshared: RefCell<Vec<HttpConnection>>,
}

/// One connection, from its handshake on.
#[derive(Debug)]
struct Slot {
    created: Instant,
    handshake: OnceCell<AbortHandle>,
    connection: OnceCell<Http2Connection>,
    liveness: Cell<Liveness>,
    in_flight: Cell<u32>,
    /// The requests that the server has ended, in any way.
    ended: Cell<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Liveness {
    Alive,
    /// A request was cancelled after this long, and no other has ended in that time.
    Silent(Duration),
    Pinged,
}

/// What a request may use.
pub(crate) enum Grant {
    Stream(Http2Connection, StreamLease),
    /// A new connection of HTTP/1.1.
    Unshared(HttpConnection),
    /// The server has only HTTP/1.1, so the request must open a connection.
    Nothing,
}

/// Waits for a free stream. A request keeps its `ticket` when it is sent again.
pub(crate) async fn acquire_stream(
    origin: &Rc<OriginEndpoint>,
    limit: usize,
    ticket: &mut Option<u64>,
) -> Result<Grant, TransportError> {
    let shared = &origin.shared;
    let mut place = QueuePlace::new(shared, ticket);
    loop {
        if let Some(outcome) = place.try_leave(origin) {
            place.is_served = true;
            // A request that has to share shows that another connection would be used.
            if matches!(&outcome, Ok(Grant::Stream(_, lease)) if lease.is_sharing()) {
                open_connections(origin, limit);
            }
            return outcome;
        }
        open_connections(origin, limit);
        place.wake.notified().await;
    }
}

impl SharedConnections {
    fn is_http1(&self) -> bool {
        self.is_http1.get()
    }

    fn wake_first(&self) {
        if let Some((_, wake)) = self.waiting.borrow().first_key_value() {
            wake.notify_one();
        }
    }

    /// Its requests in flight continue.
    fn remove(&self, slot: &Rc<Slot>) {
        self.slots.borrow_mut().retain(|other| !Rc::ptr_eq(other, slot));
    }

    /// The open connection with the fewest requests, if it has a free stream.
    fn least_busy(&self) -> Option<(Rc<Slot>, Http2Connection)> {
        loop {
            let slots = self.slots.borrow();
            let usable = slots.iter().filter(|slot| slot.is_usable());
            let slot = usable.min_by_key(|slot| slot.in_flight.get())?.clone();
            drop(slots);
            let connection = slot.connection.get()?.clone();
            if !connection.is_closed() {
                return (slot.in_flight.get() < connection.stream_limit().max(1))
                    .then_some((slot, connection));
            }
            self.remove(&slot);
        }
    }

    /// The error of a connection that has failed since then, unless another one remains.
    fn failure_since(&self, since: Instant) -> Option<TransportError> {
        let failure = self.last_failure.borrow();
        let (failed_at, error) = failure.as_ref()?;
        (*failed_at >= since && self.slots.borrow().is_empty()).then(|| error.clone())
    }

    fn needs_another_connection(&self, limit: usize) -> bool {
        let slots = self.slots.borrow();
        if self.is_http1.get() || slots.len() >= limit {
            return false;
        }
        if slots.is_empty() {
            return true;
        }
        let failure = self.last_failure.borrow();
        let has_just_failed = failure.as_ref().is_some_and(|(at, _)| at.elapsed() < REOPEN_DELAY);
        let unused = slots.iter().filter(|slot| slot.is_unused());
        !has_just_failed && unused.count() < self.waiting.borrow().len()
    }
}

impl Slot {
    /// Also true during the handshake.
    fn is_unused(&self) -> bool {
        self.in_flight.get() == 0 && self.liveness.get() == Liveness::Alive
    }

    fn is_usable(&self) -> bool {
        self.connection.get().is_some() && self.liveness.get() == Liveness::Alive
    }
}

/// Opens a connection for each waiting request that has no unused one, up to the limit.
fn open_connections(origin: &Rc<OriginEndpoint>, limit: usize) {
    while origin.shared.needs_another_connection(limit) {
        let slot = Rc::new(Slot {
            created: Instant::now(),
            handshake: OnceCell::new(),
            connection: OnceCell::new(),
            liveness: Cell::new(Liveness::Alive),
            in_flight: Cell::new(0),
            ended: Cell::new(0),
        });
        origin.shared.slots.borrow_mut().push(slot.clone());
        let task = spawn_local(open_slot(origin.clone(), slot.clone()));
        slot.handshake.get_or_init(|| task.abort_handle());
    }
}

async fn open_slot(origin: Rc<OriginEndpoint>, slot: Rc<Slot>) {
    let shared = &origin.shared;
    match HttpConnection::open(&origin.address).await {
        Ok(HttpConnection::Http2(connection)) => drop(slot.connection.set(*connection)),
        Ok(connection) => {
            shared.remove(&slot);
            shared.is_http1.set(true);
            shared.unshared.borrow_mut().push(connection);
        }
        Err(error) => {
            shared.remove(&slot);
            shared.last_failure.replace(Some((Instant::now(), error)));
        }
    }
    shared.wake_first();
}

fn ping_silent_connections(origin: &Rc<OriginEndpoint>) {
    for slot in origin.shared.slots.borrow().iter() {
        if let Liveness::Silent(waited) = slot.liveness.get() {
            slot.liveness.set(Liveness::Pinged);
            let limit = waited.clamp(MIN_PING_TIMEOUT, MAX_PING_TIMEOUT);
            spawn_local(ping_slot(origin.clone(), slot.clone(), limit));
        }
    }
}

async fn ping_slot(origin: Rc<OriginEndpoint>, slot: Rc<Slot>, limit: Duration) {
    let Some(connection) = slot.connection.get() else { return };
    match timeout(limit, connection.ping()).await {
        Ok(true) => slot.liveness.set(Liveness::Alive),
        _ => origin.shared.remove(&slot),
    }
    origin.shared.wake_first();
}

/// A request's place in the queue.
struct QueuePlace<'a> {
    queue: &'a SharedConnections,
    ticket: u64,
    since: Instant,
    wake: Rc<Notify>,
    is_served: bool,
}

impl<'a> QueuePlace<'a> {
    fn new(queue: &'a SharedConnections, ticket: &mut Option<u64>) -> QueuePlace<'a> {
        let ticket =
            *ticket.get_or_insert_with(|| queue.next_ticket.replace(queue.next_ticket.get() + 1));
        let wake = Rc::new(Notify::new());
        queue.waiting.borrow_mut().insert(ticket, wake.clone());
        QueuePlace { queue, ticket, since: Instant::now(), wake, is_served: false }
    }

    /// `None` if the request must wait.
    fn try_leave(&self, origin: &Rc<OriginEndpoint>) -> Option<Result<Grant, TransportError>> {
        let queue = self.queue;
        if *queue.waiting.borrow().first_key_value()?.0 != self.ticket {
            return None;
        }
        if let Some(connection) = queue.unshared.borrow_mut().pop() {
            return Some(Ok(Grant::Unshared(connection)));
        }
        ping_silent_connections(origin);
        if let Some((slot, connection)) = queue.least_busy() {
            return Some(Ok(Grant::Stream(connection, StreamLease::new(origin.clone(), slot))));
        }
        if queue.is_http1.get() && queue.slots.borrow().is_empty() {
            return Some(Ok(Grant::Nothing));
        }
        queue.failure_since(self.since).map(Err)
    }

    /// A handshake that has used up most of a request's timeout is given up.
    fn abort_stalled_handshakes(&self) {
        let waited = self.since.elapsed();
        let is_stalled = |slot: &mut Rc<Slot>| {
            slot.connection.get().is_none() && slot.created.elapsed() >= waited / 2
        };
        let stalled = Vec::from_iter(self.queue.slots.borrow_mut().extract_if(.., is_stalled));
        stalled.iter().filter_map(|slot| slot.handshake.get()).for_each(AbortHandle::abort);
    }
}

impl Drop for QueuePlace<'_> {
    fn drop(&mut self) {
        if !self.is_served {
            self.abort_stalled_handshakes();
        }
        self.queue.waiting.borrow_mut().remove(&self.ticket);
        self.queue.wake_first();
    }
}

/// One stream of a shared connection. It is free again when this is dropped.
pub(crate) struct StreamLease {
    origin: Rc<OriginEndpoint>,
    slot: Rc<Slot>,
    since: Instant,
    ended_before: u64,
    /// Whether it is the connection's first.
    pub is_first: bool,
}

impl StreamLease {
    fn new(origin: Rc<OriginEndpoint>, slot: Rc<Slot>) -> StreamLease {
        let others = slot.in_flight.replace(slot.in_flight.get() + 1);
        let ended_before = slot.ended.get();
        let is_first = others == 0 && ended_before == 0;
        StreamLease { origin, slot, since: Instant::now(), ended_before, is_first }
    }

    /// Whether an earlier request has ended on the connection.
    pub fn is_reused(&self) -> bool {
        self.ended_before > 0
    }

    fn is_sharing(&self) -> bool {
        self.slot.in_flight.get() > 1
    }

    /// Call it unless the request is cancelled.
    pub fn record_end(&self) {
        self.slot.ended.update(|count| count + 1);
    }
}

impl Drop for StreamLease {
    fn drop(&mut self) {
        let slot = &self.slot;
        slot.in_flight.update(|count| count - 1);
        if slot.ended.get() == self.ended_before && slot.liveness.get() == Liveness::Alive {
            slot.liveness.set(Liveness::Silent(self.since.elapsed()));
        }
        self.origin.shared.wake_first();
    }
}

/// Builds each of a protocol's sets of headers only once for an address.
#[derive(Debug, Default)]
struct HeaderCache(RefCell<BTreeMap<CacheKey, Rc<HeaderMap>>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct CacheKey {
    set_index: u16,
    with_key: bool,
}

impl HeaderCache {
    /// The headers of a set, and the credentials if `with_key`. A set without an index is built
    /// each time.
    fn get_or_build(
        &self,
        address: &OriginAddress,
        set: &RequestHeaders,
        with_key: bool,
    ) -> Result<Rc<HeaderMap>, TransportError> {
        let cache_key = set.index.map(|set_index| CacheKey { set_index, with_key });
        if let Some(key) = cache_key
            && let Some(known) = self.0.borrow().get(&key)
        {
            return Ok(known.clone());
        }
        let credentials = if with_key { &address.settings.credentials[..] } else { &[] };
        let new =
            Rc::new(build_request_headers(set, &address.base, &address.authority, credentials)?);
        self.0.borrow_mut().extend(cache_key.map(|key| (key, new.clone())));
        Ok(new)
    }
}
