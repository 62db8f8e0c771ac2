//! The transport to a simulated cluster, in place of the browser's.
//!
//! There is one connection to each node, with many requests at a time, as in HTTP/2. It is opened
//! at its first use and after a crash, which takes one round trip. The number of requests in flight
//! is not limited, because there is no browser, unless the plan sets a limit.

use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::task::Poll;

use fwit_plan::plan::{BaseUrl, SimCluster, sim_node_index, sim_node_url};
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;

use super::clock::VirtualClock;
use super::cluster::{NO_LEADER_MESSAGE, RequestDisposition, SimClusterState, SimResponseBody};
use super::event_streams::{NextEvent, SubscriberInbox};
use super::request_parser::{self, ParsedRequest};
use crate::environment::{
    Clock as _, ConcurrencyLimits, EventStream, EventStreamItem, TimingAvailability, Transport,
    TransportError, TransportRequest, TransportResponse,
};

/// Maximum number of hops of one request.
const MAX_HOPS: usize = 5;

/// A simulated cluster and the connections to it. Clones share the cluster, so several runs, in
/// sequence or in parallel, use the same queues, leader, drift and keys.
#[derive(Clone, Debug)]
pub struct SimTransport {
    clock: VirtualClock,
    inner: Rc<RefCell<SimTransportState>>,
}

#[derive(Debug)]
struct SimTransportState {
    cluster: SimClusterState,
    /// When each node's connection was opened, or will be.
    connections: Vec<Option<Micros>>,
}

/// A hop's connection.
#[derive(Clone, Copy)]
struct SimConnection {
    /// When the request can be sent.
    ready_at: Micros,
    connect_time: Micros,
    is_new: bool,
}

impl SimTransport {
    /// A cluster on this clock. The times of its outages and drift count from the clock's zero. The
    /// seed determines all random values.
    pub fn new(sim: &SimCluster, seed: u64, clock: VirtualClock) -> SimTransport {
        let cluster = SimClusterState::new(sim, seed);
        let connections = vec![None; cluster.node_count()];
        SimTransport {
            clock,
            inner: Rc::new(RefCell::new(SimTransportState { cluster, connections })),
        }
    }

    /// The cluster's clock.
    pub fn clock(&self) -> &VirtualClock {
        &self.clock
    }

    pub fn current_leader(&self) -> Option<usize> {
        self.inner.borrow().cluster.timeline.leader_at(self.clock.now())
    }

    /// Whether both use the same cluster.
    #[cfg(test)]
    pub(crate) fn shares_cluster_with(&self, other: &SimTransport) -> bool {
        Rc::ptr_eq(&self.inner, &other.inner)
    }

    fn is_node_up(&self, node: usize) -> bool {
        self.inner.borrow().cluster.timeline.is_up(node, self.clock.now())
    }

    /// HTTP/2, or HTTP/1.1 if the plan limits the requests in flight.
    fn http_version(&self) -> HttpVersion {
        match self.inner.borrow().cluster.connection_limit() {
            Some(_) => HttpVersion::Http1,
            None => HttpVersion::Http2,
        }
    }

    fn sample_client_network_delay(&self, node: usize) -> Micros {
        self.inner.borrow_mut().cluster.sample_client_network_delay(node)
    }

    async fn sleep_until(&self, at: Micros) {
        self.clock.sleep_until(at).await;
    }

    /// The connection to a node. Opens one if necessary.
    fn get_or_open_connection(&self, node: usize) -> SimConnection {
        let now = self.clock.now();
        let mut inner = self.inner.borrow_mut();
        let open = inner.connections.get(node).copied().flatten();
        // A crash closes the connection.
        let open =
            open.filter(|at| inner.cluster.timeline.next_outage_after(node, (*at).min(now)) > now);
        if let Some(at) = open {
            return SimConnection {
                ready_at: at.max(now),
                connect_time: Micros::ZERO,
                is_new: false,
            };
        }
        let setup_time = inner.cluster.sample_client_network_delay(node)
            + inner.cluster.sample_client_network_delay(node);
        if let Some(entry) = inner.connections.get_mut(node) {
            *entry = Some(now + setup_time);
        }
        SimConnection { ready_at: now + setup_time, connect_time: setup_time, is_new: true }
    }

    /// The error of a node that is down, after a round trip.
    async fn refuse_connection(&self, node: usize) -> TransportError {
        if let Some(entry) = self.inner.borrow_mut().connections.get_mut(node) {
            *entry = None;
        }
        let return_delay = self.sample_client_network_delay(node);
        self.sleep_until(self.clock.now() + return_delay).await;
        TransportError::Network("Failed to fetch".into())
    }

    fn deliver_request(
        &self,
        node: usize,
        request: ParsedRequest,
        text: &str,
        is_forwarded: bool,
    ) -> RequestDisposition {
        self.inner.borrow_mut().cluster.handle_request(
            node,
            request,
            text,
            self.clock.now(),
            is_forwarded,
        )
    }

    /// Forwards a request from a node to the leader, and returns what happened to it.
    async fn forward_to_leader(
        &self,
        node: usize,
        leader: usize,
        request: ParsedRequest,
        text: &str,
    ) -> RequestDisposition {
        let outbound_delay = self.inner.borrow_mut().cluster.sample_link_delay(node, leader);
        self.sleep_until(self.clock.now() + outbound_delay).await;
        let disposition = if self.is_node_up(leader) {
            self.deliver_request(leader, request, text, true)
        } else {
            RequestDisposition::Crash { at: self.clock.now() }
        };
        let return_delay = self.inner.borrow_mut().cluster.sample_link_delay(leader, node);
        let failed = SimResponseBody::Text("Failed to forward request to leader");
        match disposition {
            RequestDisposition::Respond { at, status, body } => {
                RequestDisposition::Respond { at: at + return_delay, status, body }
            }
            // The leader has changed in the meantime.
            RequestDisposition::Redirect { at, .. } | RequestDisposition::Forward { at, .. } => {
                RequestDisposition::Respond {
                    at: at + return_delay,
                    status: 503,
                    body: SimResponseBody::Text(NO_LEADER_MESSAGE),
                }
            }
            RequestDisposition::Crash { at } => {
                RequestDisposition::Respond { at: at + return_delay, status: 502, body: failed }
            }
        }
    }

    /// Builds the responses of a simulated node.
    fn build_response(
        &self,
        call: &TransportRequest<'_>,
        node: usize,
        first_node: usize,
        status: u16,
        body: SimResponseBody,
    ) -> TransportResponse {
        let mut reply = TransportResponse { status, ..TransportResponse::default() };
        let text = match body {
            SimResponseBody::Bytes(n) => {
                reply.bytes = u64::from(n);
                None
            }
            SimResponseBody::Value(value) => {
                reply.bytes = u64::from(value.bytes);
                if call.text_statuses.contains(status)
                    && let Some(text) = value.stored_text()
                {
                    let is_blob = call.request.path.starts_with("/db/api/v1/blob/");
                    reply.text = Some(match is_blob {
                        true => text.to_string().into(),
                        false => format!("{{\"data\":\"{text}\"}}").into(),
                    });
                }
                None
            }
            SimResponseBody::Count(count) => Some(format!("{{\"data\":\"{count}\"}}")),
            SimResponseBody::Text(text) => Some(text.to_string()),
            SimResponseBody::RateLimited(wait) => {
                reply.retry_after = Some(wait);
                Some("Too Many Requests".to_string())
            }
            SimResponseBody::Role => Some(self.status_json(node)),
        };
        if let Some(text) = text {
            reply.bytes = text.len() as u64;
            reply.text = call.text_statuses.contains(status).then_some(text.into());
        }
        if node != first_node {
            reply.final_url = Some(format!("{}{}", sim_node_url(node), call.request.path).into());
            reply.served_by = Some(self.inner.borrow().cluster.node_name(node).to_string().into());
        }
        reply
    }

    fn status_json(&self, node: usize) -> String {
        let leader = self.current_leader();
        let role = if leader == Some(node) { "leader" } else { "follower" };
        let url =
            leader.map(|l| format!(",\"leader_url\":\"{}\"", sim_node_url(l))).unwrap_or_default();
        format!("{{\"status\":\"ok\",\"role\":\"{role}\"{url}}}")
    }
}

impl Transport for SimTransport {
    type Events = SimEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let first =
            sim_node_index(call.base).filter(|i| *i < self.inner.borrow().connections.len());
        let Some(first) = first else {
            return Err(TransportError::Network("there is no such simulated node".into()));
        };
        let sim_request = request_parser::parse_request(call.request);
        let text = &*call.request.body;
        let mut node = first;
        for _ in 0..MAX_HOPS {
            let link = self.get_or_open_connection(node);
            let outbound_delay = self.sample_client_network_delay(node);
            self.sleep_until(link.ready_at + outbound_delay).await;
            let arrived = self.clock.now();
            if !self.is_node_up(node) {
                return Err(self.refuse_connection(node).await);
            }
            let mut disposition = self.deliver_request(node, sim_request, text, false);
            if let RequestDisposition::Forward { at, to } = disposition {
                self.sleep_until(at).await;
                disposition = self.forward_to_leader(node, to, sim_request, text).await;
            }
            let return_delay = self.sample_client_network_delay(node);
            match disposition {
                RequestDisposition::Respond { at, status, body } => {
                    let mut reply = self.build_response(call, node, first, status, body);
                    self.sleep_until(at + return_delay).await;
                    let now = self.clock.now();
                    reply.network_timing = TimingAvailability::Known(NetworkTiming {
                        request_start: link.ready_at,
                        response_start: None,
                        response_end: now,
                        connect: link.connect_time,
                        queue: Micros::ZERO,
                        new_connection: link.is_new,
                        from_cache: false,
                        server: Some(at.since(arrived)),
                        http_version: self.http_version(),
                    });
                    return Ok(reply);
                }
                RequestDisposition::Redirect { at, to } => {
                    self.sleep_until(at + return_delay).await;
                    if !call.follows_any_redirect() {
                        return Ok(TransportResponse {
                            redirect: true,
                            ..TransportResponse::default()
                        });
                    }
                    node = to;
                }
                RequestDisposition::Crash { at } | RequestDisposition::Forward { at, .. } => {
                    self.sleep_until(at).await;
                    return Err(self.refuse_connection(node).await);
                }
            }
        }
        Err(TransportError::Network("too many redirects".into()))
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> SimEventStream {
        let node = sim_node_index(&base.to_string()).unwrap_or(usize::MAX);
        let inbox =
            Rc::new(SubscriberInbox::new(node, request_parser::subscribed_topic(&stream.path)));
        SimEventStream::new(self.clone(), node, inbox)
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        let address = self.inner.borrow().cluster.connection_limit();
        address.map_or(ConcurrencyLimits::UNBOUNDED, |address| ConcurrencyLimits {
            per_address: address,
            ..ConcurrencyLimits::UNBOUNDED
        })
    }

    fn may_resend_writes(&self) -> bool {
        false
    }
}

/// An event stream of a simulated node.
#[derive(Debug)]
pub struct SimEventStream {
    transport: SimTransport,
    node: usize,
    inbox: Rc<SubscriberInbox>,
    since: Option<Micros>,
}

impl SimEventStream {
    /// It is opened when its first item is requested.
    fn new(transport: SimTransport, node: usize, inbox: Rc<SubscriberInbox>) -> Self {
        SimEventStream { transport, node, inbox, since: None }
    }
}

impl Drop for SimEventStream {
    fn drop(&mut self) {
        self.transport.inner.borrow_mut().cluster.event_streams.remove_stream(&self.inbox);
    }
}

impl EventStream for SimEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        let clock = &self.transport.clock;
        let Some(since) = self.since else {
            // One round trip for the connection, and one for the upgrade.
            let setup_time = (0..4)
                .map(|_| self.transport.sample_client_network_delay(self.node))
                .fold(Micros::ZERO, |a, b| a + b);
            clock.sleep_until(clock.now() + setup_time).await;
            if !self.transport.is_node_up(self.node) {
                return Err(TransportError::Network("the event stream was refused".into()));
            }
            self.since = Some(clock.now());
            self.transport.inner.borrow_mut().cluster.event_streams.add_stream(&self.inbox);
            return Ok(EventStreamItem::Open);
        };
        let crashes_at =
            self.transport.inner.borrow().cluster.timeline.next_outage_after(self.node, since);
        loop {
            let next = match self.inbox.pop_arrived_event(clock.now()) {
                NextEvent::Arrived(event) => {
                    return Ok(EventStreamItem::Message(event.text.to_string().into(), event.at));
                }
                NextEvent::Pending { .. } if clock.now() >= crashes_at => {
                    return Err(TransportError::Network("the event stream broke off".into()));
                }
                NextEvent::Pending { arrives_at } => arrives_at,
            };
            // Wait until the next event arrives, the node crashes, or another event is sent that
            // arrives earlier.
            let mut sleep =
                pin!(clock.sleep_until(next.map_or(crashes_at, |at| at.min(crashes_at))));
            let mut was_polled = false;
            poll_fn(|cx| {
                if std::mem::replace(&mut was_polled, true) {
                    return Poll::Ready(());
                }
                self.inbox.set_waker(cx.waker());
                sleep.as_mut().poll(cx)
            })
            .await;
        }
    }
}
