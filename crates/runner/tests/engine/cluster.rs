//! A fake cluster on the virtual clock: three nodes, redirects, a leader that may crash.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use fwit_engine::environment::{
    Clock, ConcurrencyLimits, EventStream, EventStreamItem, TimingAvailability, Transport,
    TransportError, TransportRequest, TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{self, HttpMethod};
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;

#[path = "store.rs"]
pub mod store;

use store::FakeStore;

/// An address at which nothing responds, such as a container's internal one.
pub const UNREACHABLE_URL: &str = "http://3f2a5c:4001";

/// Settings and statistics of the fake cluster.
#[derive(Clone)]
pub struct FakeCluster {
    pub clock: VirtualClock,
    pub state: Rc<FakeClusterState>,
}

#[derive(Default)]
pub struct FakeClusterState {
    pub leader: Cell<usize>,
    /// The old leader crashes at this instant. Node 2 leads a second later.
    pub dies_at: Cell<Option<Micros>>,
    /// Service time of every request.
    pub service_time: Cell<Micros>,
    /// Responses are delayed between these instants.
    pub stall_window: Cell<(Micros, Micros)>,
    /// The page does not run between these instants, so responses are processed later.
    pub suspend_window: Cell<(Micros, Micros)>,
    /// When paused nodes were resumed.
    pub resumed: RefCell<Vec<Micros>>,
    /// Every n-th request gets no response; 0 for none.
    pub hang_every: Cell<u64>,
    pub request_count: Cell<u64>,
    /// All nodes accept writes. At this one, every fiftieth `set` takes 200 ms longer.
    pub slow_set_node: Cell<Option<usize>>,
    pub slow_node_set_count: Cell<u64>,
    /// If set, every request gets this status and body length; status 0 resets the connection.
    pub fixed_response: Cell<Option<(u16, u64)>>,
    /// No limit on the number of requests in flight, unlike in a browser.
    pub unbounded: Cell<bool>,
    /// How long a status request takes.
    pub status_rtt: Cell<Micros>,
    /// No node reports the leader in its status.
    pub omits_leader: Cell<bool>,
    /// Every node reports [`UNREACHABLE_URL`] as the leader.
    pub reports_unreachable_leader: Cell<bool>,
    /// Every node redirects writes, also the leader, which causes a loop.
    pub redirects_in_loop: Cell<bool>,
    /// Every node redirects writes, and reports the next node as the leader.
    pub reports_next_as_leader: Cell<bool>,
    /// There are no times from the network stack.
    pub no_timing: Cell<bool>,
    /// Times from the network stack are available only later, on request.
    pub late_timings: RefCell<Vec<(u64, Option<NetworkTiming>)>>,
    pub next_ticket: Cell<u64>,
    /// Base path of every node. Other paths are not found.
    pub base_path: Cell<&'static str>,
    /// A leader outside the plan: its base URL, when it becomes the leader, and its name.
    pub external_leader: RefCell<Option<(String, Micros, &'static str)>>,
    /// Base URLs that requests were sent to, with their number.
    pub bases: RefCell<BTreeMap<String, u64>>,
    /// URLs of event streams.
    pub streams: RefCell<BTreeSet<String>>,
    /// Number of client requests that arrived, by path.
    pub arrived: RefCell<BTreeMap<String, u64>>,
    pub redirects: Cell<u64>,
    pub in_flight: RefCell<BTreeMap<usize, u32>>,
    pub max_in_flight: Cell<u32>,
    pub events: RefCell<Vec<String>>,
    /// Every n-th event is lost on its way to subscribers; 0 for none.
    pub lose_every: Cell<usize>,
    pub has_rate_limited: Cell<bool>,
    /// A follower rejects writes, and reports the leader in a header, as fwit-gateway does instead
    /// of a redirect.
    pub sends_leader_header: Cell<bool>,
    /// Number of status requests.
    pub pings: Cell<u64>,
    /// Every n-th read returns “not found”; 0 for none.
    pub not_found_every: Cell<u64>,
    pub reads: Cell<u64>,
    /// Paused nodes.
    pub paused: RefCell<BTreeSet<usize>>,
    /// Keys, values and counters, if they are stored.
    pub store: RefCell<Option<FakeStore>>,
}

impl FakeCluster {
    pub fn new(service_ms: f64) -> FakeCluster {
        let state = FakeClusterState {
            service_time: Cell::new(Micros::from_millis(service_ms)),
            ..FakeClusterState::default()
        };
        FakeCluster { clock: VirtualClock::default(), state: Rc::new(state) }
    }

    /// Base URL and name of the leader outside the plan, once it leads.
    fn external_leader_url_and_name(&self) -> Option<(String, &'static str)> {
        let external_leader = self.state.external_leader.borrow();
        let (base, from, name) = external_leader.as_ref()?;
        (self.clock.now() >= *from).then(|| (base.clone(), *name))
    }

    fn current_leader(&self) -> Option<usize> {
        if self.external_leader_url_and_name().is_some() {
            return None;
        }
        match self.state.dies_at.get() {
            Some(at) if self.clock.now() >= at + Micros(1_000_000) => Some(2),
            Some(at) if self.clock.now() >= at => None,
            _ => Some(self.state.leader.get()),
        }
    }

    fn is_alive(&self, node: usize) -> bool {
        !(node == self.state.leader.get()
            && self.state.dies_at.get().is_some_and(|at| self.clock.now() >= at))
    }

    async fn wait_service_time(&self) {
        let until = self.clock.now() + self.state.service_time.get();
        let (from, to) = self.state.stall_window.get();
        let until =
            if until >= from && until < to { to + self.state.service_time.get() } else { until };
        self.clock.sleep_until(until).await;
    }
}

struct InFlightGuard<'a>(&'a FakeClusterState, usize);

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        if let Some(n) = self.0.in_flight.borrow_mut().get_mut(&self.1) {
            *n -= 1;
        }
    }
}

/// The node at a base URL, and its base path.
fn node_index_and_base_path(base: &str) -> (usize, &str) {
    let end = base.rsplit(':').next().unwrap_or_default();
    let (port, path) = end.split_at(end.find('/').unwrap_or(end.len()));
    (port.parse::<usize>().map_or(0, |p| p - 7101), path)
}

impl Transport for FakeCluster {
    type Events = FakeEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let state = &*self.state;
        *state.bases.borrow_mut().entry(call.base.into()).or_default() += 1;
        if call.base == UNREACHABLE_URL {
            self.clock.sleep_until(self.clock.now() + Micros(300)).await;
            return Err(TransportError::Network("Failed to fetch".into()));
        }
        let external_leader = self.external_leader_url_and_name();
        let leads_elsewhere = external_leader.as_ref().is_some_and(|(base, _)| base == call.base);
        let (node, base_path) = node_index_and_base_path(call.base);
        if !self.is_alive(node) {
            self.clock.sleep_until(self.clock.now() + Micros(300)).await;
            return Err(TransportError::Network("Failed to fetch".into()));
        }
        if !leads_elsewhere && base_path != state.base_path.get() {
            return Ok(TransportResponse {
                status: 404,
                bytes: 10,
                ..TransportResponse::default()
            });
        }
        if let Some(fault) = call.request.path.strip_prefix("/fault/") {
            let mut paused = state.paused.borrow_mut();
            match fault.split('?').next().unwrap() {
                "pause" => drop(paused.insert(node)),
                "resume" => {
                    paused.remove(&node);
                    state.resumed.borrow_mut().push(self.clock.now());
                }
                "step-down" => state.leader.set((node + 1) % 3),
                _ => {
                    return Ok(TransportResponse {
                        status: 404,
                        text: Some("no".into()),
                        ..TransportResponse::default()
                    });
                }
            }
            return Ok(TransportResponse { status: 200, ..TransportResponse::default() });
        }
        if call.request.path == "/metrics" {
            return Ok(TransportResponse { status: 404, ..TransportResponse::default() });
        }
        while state.paused.borrow().contains(&node) {
            self.clock.sleep_until(self.clock.now() + Micros(5_000)).await;
        }
        if call.request.path.ends_with("/ping") {
            state.pings.set(state.pings.get() + 1);
            let leads = leads_elsewhere || self.current_leader() == Some(node);
            self.clock.sleep_until(self.clock.now() + state.status_rtt.get()).await;
            let role = if leads { "leader" } else { "follower" };
            let text = match &external_leader {
                _ if state.reports_next_as_leader.get() => {
                    let next = 7101 + (node + 1) % 3;
                    format!(
                        r#"{{"status":"ok","role":"follower","leader_url":"http://127.0.0.1:{next}"}}"#
                    )
                }
                _ if state.reports_unreachable_leader.get() => {
                    format!(r#"{{"status":"ok","leader_url":"{UNREACHABLE_URL}"}}"#)
                }
                _ if state.omits_leader.get() => r#"{"status":"ok"}"#.to_string(),
                Some((base, _)) if !leads => {
                    format!(r#"{{"status":"ok","role":"{role}","leader_url":"{base}"}}"#)
                }
                _ => format!(r#"{{"status":"ok","node":"n{}","role":"{role}"}}"#, node + 1),
            };
            return Ok(TransportResponse {
                status: 200,
                bytes: text.len() as u64,
                text: Some(text.into()),
                ..TransportResponse::default()
            });
        }
        *state.in_flight.borrow_mut().entry(call.address).or_default() += 1;
        let guard = InFlightGuard(state, call.address);
        let now = state.in_flight.borrow()[&call.address];
        state.max_in_flight.set(state.max_in_flight.get().max(now));
        *state
            .arrived
            .borrow_mut()
            .entry(call.request.path.split('?').next().unwrap_or_default().into())
            .or_default() += 1;

        let issued = self.clock.now();
        let mut reply =
            TransportResponse { status: 200, bytes: 10, ..TransportResponse::default() };
        let write = call.request.method == HttpMethod::Post;
        let leads = self.current_leader() == Some(node)
            && !state.redirects_in_loop.get()
            && !state.reports_next_as_leader.get();
        if let Some(slow) = state.slow_set_node.get()
            && slow == node
            && call.request.path.starts_with("/db/api/v1/set")
        {
            state.slow_node_set_count.set(state.slow_node_set_count.get() + 1);
            if state.slow_node_set_count.get().is_multiple_of(50) {
                self.clock.sleep_until(issued + Micros(200_000)).await;
            }
        }
        if write && !leads_elsewhere && !leads && state.slow_set_node.get().is_none() {
            self.clock.sleep_until(issued + Micros(1_000)).await;
            let (leader, name) = match (self.external_leader_url_and_name(), self.current_leader())
            {
                (Some((base, name)), _) => (base, Some(name.to_string())),
                (None, Some(n)) => (format!("http://127.0.0.1:{}{base_path}", 7101 + n), None),
                (None, None) => {
                    let text = Some("no current leader".into());
                    return Ok(TransportResponse { status: 503, text, ..reply });
                }
            };
            state.redirects.set(state.redirects.get() + 1);
            if state.sends_leader_header.get() {
                return Ok(TransportResponse { status: 503, leader: Some(leader.into()), ..reply });
            }
            if !call.follows_any_redirect() {
                return Ok(TransportResponse {
                    status: 0,
                    redirect: true,
                    ..TransportResponse::default()
                });
            }
            let path = &call.request.path;
            reply.final_url = Some(format!("{leader}{path}").into());
            reply.served_by = name.map(Into::into);
        }
        state.request_count.set(state.request_count.get() + 1);
        let silent = state.hang_every.get();
        if silent > 0 && state.request_count.get().is_multiple_of(silent) {
            std::future::pending::<()>().await;
        }
        self.wait_service_time().await;
        match state.fixed_response.get() {
            Some((0, _)) => return Err(TransportError::Network("Failed to fetch".into())),
            Some((status, bytes)) => return Ok(TransportResponse { status, bytes, ..reply }),
            None => {}
        }
        if !self.is_alive(node) {
            return Err(TransportError::Network("Failed to fetch".into()));
        }
        if !write {
            state.reads.set(state.reads.get() + 1);
            if state.not_found_every.get() > 0
                && state.reads.get().is_multiple_of(state.not_found_every.get())
            {
                return Ok(TransportResponse {
                    status: 404,
                    text: Some("404 page not found".into()),
                    ..reply
                });
            }
        }
        if let Some(store) = state.store.borrow_mut().as_mut()
            && let Some((status, text)) = store.handle_request(call.request, self.clock.now())
        {
            reply.status = status;
            reply.bytes = text.len() as u64;
            reply.text = call.text_statuses.contains(status).then_some(text.into());
        }
        if call.request.path.ends_with("/events") && !state.has_rate_limited.replace(true) {
            let pause = Some(Micros(2_000_000));
            return Ok(TransportResponse {
                status: 429,
                retry_after: pause,
                text: Some("Too Many Requests".into()),
                ..reply
            });
        }
        if call.request.path.ends_with("/events") {
            let body = call.request.body.split_once("\"data\":").map_or("null}", |b| b.1);
            state.events.borrow_mut().push(format!(r#"{{"topic":"t","data":{body}"#));
        }
        drop(guard);
        let now = self.clock.now();
        let (from, to) = state.suspend_window.get();
        if now >= from && now < to {
            self.clock.sleep_until(to).await;
        }
        let timing = NetworkTiming {
            request_start: issued,
            response_start: None,
            response_end: now,
            connect: Micros::ZERO,
            queue: Micros::ZERO,
            new_connection: false,
            from_cache: false,
            server: None,
            http_version: HttpVersion::Http1,
        };
        let ticket = state.next_ticket.get();
        state.next_ticket.set(ticket + 1);
        reply.network_timing = match (state.no_timing.get(), ticket % 2) {
            (true, _) => TimingAvailability::Absent,
            (_, 0) => TimingAvailability::Known(timing),
            _ => {
                state.late_timings.borrow_mut().push((ticket, Some(timing)));
                TimingAvailability::Pending(ticket)
            }
        };
        Ok(reply)
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        if self.state.unbounded.get() {
            ConcurrencyLimits::UNBOUNDED
        } else {
            ConcurrencyLimits::BROWSER
        }
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        self.state.late_timings.take()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &protocol::EventSubscription) -> FakeEventStream {
        self.state.streams.borrow_mut().insert(format!(
            "{}{}",
            base.to_websocket_url(),
            stream.path
        ));
        FakeEventStream { cluster: self.clone(), open: false, next: 0 }
    }
}

pub struct FakeEventStream {
    cluster: FakeCluster,
    open: bool,
    next: usize,
}

impl EventStream for FakeEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        let clock = self.cluster.clock.clone();
        if !std::mem::replace(&mut self.open, true) {
            return Ok(EventStreamItem::Open);
        }
        loop {
            let event = self.cluster.state.events.borrow().get(self.next).cloned();
            if let Some(event) = event {
                self.next += 1;
                let lose = self.cluster.state.lose_every.get();
                if lose == 0 || !self.next.is_multiple_of(lose) {
                    return Ok(EventStreamItem::Message(event.into(), clock.now()));
                }
            } else {
                clock.sleep_until(clock.now() + Micros(5_000)).await;
            }
        }
    }
}
