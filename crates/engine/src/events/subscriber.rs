//! A subscriber: listens to the run's events at one node, and reopens its stream when it is
//! interrupted.

use std::rc::Rc;

use fwit_plan::protocol::{EventStreamKind, StreamPosition};
use fwit_quantities::units::Micros;

use crate::environment::{Clock, EventStream, EventStreamItem, Transport, TransportError};
use crate::request::error_message::extract_stream_error;
use crate::run_state::SharedRunState;

/// Pause before a broken stream is opened again.
const RECONNECT_DELAY: Micros = Micros(500_000);
/// Shortest interval between long polls whose responses have nothing new. This limits the load on
/// nodes that answer immediately.
const MIN_IDLE_POLL_INTERVAL: Micros = Micros(1_000_000);

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The node that a subscriber listens at.
    pub fn subscriber_node(&self, subscriber: usize) -> usize {
        subscriber % self.plan.cluster.nodes.len().max(1)
    }

    /// Records that a node was paused or did not respond from `since` until now, so its subscribers
    /// may have missed events.
    pub(crate) fn record_node_downtime(&self, node: u16, since: Micros) {
        self.excuse_event_losses_at_node(node, since, self.clock.now());
    }

    pub(crate) fn excuse_event_losses_at_node(&self, node: u16, from: Micros, until: Micros) {
        for subscriber in 0..self.plan.subscribers as usize {
            if self.subscriber_node(subscriber) == usize::from(node) {
                self.recording.ledger.borrow_mut().excuse_losses(subscriber, from, until);
            }
        }
    }

    /// Excuses the subscribers of nodes that do not respond after the load. Their streams may look
    /// open, and it is not known since when these nodes are down.
    pub(crate) async fn excuse_losses_at_unreachable_nodes(&self) {
        let responding = self.find_reachable_nodes().await;
        for node in (0..self.plan.cluster.nodes.len() as u16).filter(|n| !responding.contains(n)) {
            self.record_node_downtime(node, Micros::ZERO);
        }
    }
}

/// Listens until it is dropped. Subscribers are distributed over the nodes in turn.
pub async fn run_subscriber<T: Transport, C: Clock>(
    shared: Rc<SharedRunState<T, C>>,
    subscriber: usize,
) {
    // Events may be private, so all subscribers listen to those of the first identity.
    let auth = shared.auth_for(shared.identities.of_client(0));
    auth.wait_until_ready().await;
    let subscription =
        || shared.protocol.subscription(&shared.workload.topic, auth.subscription_key().as_deref());
    let Some(stream) = subscription() else { return };
    // The stream's URL can contain the API key, so only the plan's own nodes are used.
    let nodes = &shared.plan.cluster.nodes;
    let node_index = shared.subscriber_node(subscriber);
    let Some(node) = nodes.get(node_index) else { return };
    let addresses =
        shared.routing.topology.borrow().nodes.get(node_index).map(|n| n.addresses.clone());
    let address = addresses
        .filter(|_| shared.protocol.stream_occupies_connection() || auth.stream_needs_http());
    let address = address.and_then(|l| l.get(subscriber / nodes.len() % l.len().max(1)).copied());
    let mut position = None;
    let mut position_time = Micros::ZERO;
    loop {
        // A stream that is not a WebSocket uses one of the address's connections while it is open.
        let mut url = node.url.clone();
        let mut permit = None;
        if let Some(address) = address {
            permit = Some(shared.routing.permits.acquire_with_priority(address).await);
            url.clone_from(&shared.routing.topology.borrow().addresses[address].url);
        }
        let is_long_poll = stream.kind == EventStreamKind::Poll;
        let mut reader = SubscriptionReader {
            shared: &shared,
            subscriber,
            is_long_poll,
            position,
            position_time,
            is_position_expired: false,
            has_progress: false,
            error: None,
        };
        let reason = loop {
            let after = reader.position.as_ref().and_then(|p| {
                shared.protocol.resumed_subscription(
                    &shared.workload.topic,
                    auth.subscription_key().as_deref(),
                    p,
                )
            });
            let requested_at = shared.clock.now();
            let Some(current) = after.or_else(subscription) else { return };
            let events =
                shared.transport.subscribe(&url, &auth.authorize_subscription(&url, current));
            match reader.read_until_end(requested_at, events).await {
                StreamEnd::Interrupted(reason) => match reader.error.take() {
                    Some(error) => break format!("{reason}, after the error “{error}”"),
                    None => break reason,
                },
                StreamEnd::PollCompleted if std::mem::take(&mut reader.has_progress) => {}
                StreamEnd::PollCompleted => {
                    shared.clock.sleep_until(requested_at + MIN_IDLE_POLL_INTERVAL).await;
                }
            }
        };
        position = reader.position;
        position_time = reader.position_time;
        if reader.is_position_expired && position.take().is_some() {
            // The node no longer has the events since then, including those that were in flight.
            let from = position_time - shared.plan.load.timeout;
            shared.recording.ledger.borrow_mut().excuse_losses(
                subscriber,
                from,
                shared.clock.now() + RECONNECT_DELAY,
            );
        }
        drop(permit);
        shared.recording.ledger.borrow_mut().record_stream_error(
            subscriber,
            reason,
            shared.clock.now(),
        );
        shared.clock.sleep_until(shared.clock.now() + RECONNECT_DELAY).await;
    }
}

/// How an open stream ended.
enum StreamEnd {
    /// It was interrupted. Contains the reason.
    Interrupted(String),
    /// A long poll got its response.
    PollCompleted,
}

/// Reads a subscriber's stream, and tracks what it has received.
struct SubscriptionReader<'a, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    subscriber: usize,
    is_long_poll: bool,
    /// The position in its stream, if it can continue from there.
    position: Option<StreamPosition>,
    /// When it arrived.
    position_time: Micros,
    /// The node has responded with 410 Gone, so the stream must start again without a position.
    is_position_expired: bool,
    /// Whether there was a new event or position.
    has_progress: bool,
    /// The error that the node reported in its last message.
    error: Option<String>,
}

impl<T: Transport, C: Clock> SubscriptionReader<'_, T, C> {
    async fn read_until_end(&mut self, requested_at: Micros, mut events: T::Events) -> StreamEnd {
        let shared = self.shared;
        let resumes = self.position.is_some();
        loop {
            match events.next().await {
                Ok(EventStreamItem::Open) => {
                    let now = shared.clock.now();
                    // A poll listens from the time at which it was sent, because its response only
                    // comes with new events.
                    let up = if self.is_long_poll { requested_at } else { now };
                    shared.recording.ledger.borrow_mut().record_stream_opened(
                        self.subscriber,
                        up,
                        now,
                        resumes,
                    );
                }
                Ok(EventStreamItem::Message(text, at)) => {
                    let position =
                        shared.protocol.next_resume_position(self.position.clone(), &text);
                    self.update_position(position);
                    self.handle_message(&text, at);
                    if self.error.is_some() && is_gone_status(&text) {
                        self.is_position_expired = true;
                        return StreamEnd::Interrupted("the position has expired".into());
                    }
                }
                Ok(EventStreamItem::Position(text))
                    if shared.protocol.has_out_of_band_position() =>
                {
                    self.update_position(StreamPosition::new(&text).or(self.position.clone()));
                }
                Ok(EventStreamItem::Position(_)) => {}
                Ok(EventStreamItem::PollCompleted) => {
                    if self.position.is_none() {
                        // The next poll can't ask for the events since this one.
                        let now = shared.clock.now();
                        let until = now + MIN_IDLE_POLL_INTERVAL + shared.plan.load.timeout;
                        shared.recording.ledger.borrow_mut().excuse_losses(
                            self.subscriber,
                            requested_at,
                            until,
                        );
                    }
                    return StreamEnd::PollCompleted;
                }
                Err(reason) => {
                    self.is_position_expired = reason == TransportError::StreamRefused(410);
                    return StreamEnd::Interrupted(shared.session.mask(&reason.to_string()));
                }
            }
        }
    }

    fn update_position(&mut self, position: Option<StreamPosition>) {
        if position != self.position {
            (self.has_progress, self.position_time) = (true, self.shared.clock.now());
        }
        self.position = position;
    }

    fn handle_message(&mut self, text: &str, at: Micros) {
        let shared = self.shared;
        let events = shared.protocol.extract_published_events(text);
        self.error = if events.is_empty() {
            extract_stream_error(text, &|text| shared.session.mask(text))
        } else {
            None
        };
        for event in events.iter().filter(|e| e.run == shared.run_id) {
            let sent = Micros(event.sent_us);
            let mut ledger = shared.recording.ledger.borrow_mut();
            // A duplicate is not progress. A node that repeats events responds to polls
            // immediately.
            self.has_progress |=
                ledger.record_received(self.subscriber, event.publisher, event.seq, sent, at);
        }
    }
}

/// Kubernetes reports an expired position in a message, after status 200.
fn is_gone_status(message: &str) -> bool {
    let json: serde_json::Value =
        fwit_plan::json::parse_json(message.as_bytes()).unwrap_or_default();
    json["object"]["code"] == 410 || json["error"]["code"] == 410
}
