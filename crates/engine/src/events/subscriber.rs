//! A subscriber: keeps a stream of the run's events open at one node.

use std::rc::Rc;

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{EventStreamKind, EventSubscription, StreamPosition};
use fwit_plan::secret::ForeignText;
use fwit_quantities::units::Micros;

use super::placement::SubscriberPlacement;
use crate::environment::{Clock, EventStream as _, EventStreamItem, Transport, TransportError};
use crate::identity::authenticator::Authenticator;
use crate::request::error_message::extract_stream_error;
use crate::run_state::SharedRunState;

/// Pause before a broken stream is opened again.
const RECONNECT_DELAY: Micros = Micros(500_000);

/// Listens until it is dropped. Subscribers are distributed over the nodes in turn.
pub(crate) async fn run_subscriber<T: Transport, C: Clock>(
    shared: Rc<SharedRunState<T, C>>,
    subscriber: usize,
) {
    // Events may be private, so all subscribers listen to those of the first identity.
    let auth = shared.auth_for(shared.identities.node_of(0));
    auth.wait_until_ready().await;
    let Some(stream) =
        shared.protocol.subscription(&shared.workload.topic, auth.subscription_key().as_deref())
    else {
        return;
    };
    // The stream's URL can contain the API key, so only the plan's own nodes are used.
    let Some(node) = shared
        .plan
        .cluster
        .nodes
        .get(SubscriberPlacement::new(&shared).subscriber_node(subscriber))
    else {
        return;
    };
    // A stream that is not a WebSocket uses one of an address's connections while it is open.
    let needs_connection = shared.protocol.stream_occupies_connection() || auth.stream_needs_http();
    let address = SubscriberPlacement::new(&shared)
        .subscriber_address(subscriber)
        .filter(|_| needs_connection);

    let mut reader = SubscriptionReader::new(&shared, &auth, subscriber, stream.kind);
    loop {
        let mut url = node.url.clone();
        let mut permit = None;
        if let Some(address) = address {
            permit = Some(shared.routing.permits.acquire_with_priority(address).await);
            url.clone_from(&shared.routing.topology.borrow().addresses[address].url);
        }
        let Some(reason) = reader.listen_until_interrupted(&url).await else { return };
        reader.forget_expired_position();
        drop(permit);

        shared.recording.ledger.borrow_mut().record_stream_error(
            subscriber,
            reason,
            shared.clock.now(),
        );
        shared.clock.sleep_until(shared.clock.now() + RECONNECT_DELAY).await;
    }
}

/// Shortest interval between long polls whose responses have nothing new. This limits the load on
/// nodes that answer immediately.
const MIN_IDLE_POLL_INTERVAL: Micros = Micros(1_000_000);
/// The HTTP status for a position that the node no longer has.
const GONE: u16 = 410;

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
    auth: &'a Authenticator<'a, T, C>,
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

impl<'a, T: Transport, C: Clock> SubscriptionReader<'a, T, C> {
    fn new(
        shared: &'a SharedRunState<T, C>,
        auth: &'a Authenticator<'a, T, C>,
        subscriber: usize,
        kind: EventStreamKind,
    ) -> Self {
        SubscriptionReader {
            shared,
            auth,
            subscriber,
            is_long_poll: kind == EventStreamKind::Poll,
            position: None,
            position_time: Micros::ZERO,
            is_position_expired: false,
            has_progress: false,
            error: None,
        }
    }

    /// Opens a stream, or one long poll after another. Returns the reason for the interruption, or
    /// `None` if the protocol has no subscription.
    async fn listen_until_interrupted(&mut self, url: &BaseUrl) -> Option<String> {
        let shared = self.shared;
        self.has_progress = false;
        loop {
            let subscription = self.next_subscription()?;
            let requested_at = shared.clock.now();
            let events = shared
                .transport
                .subscribe(url, &self.auth.authorize_subscription(url, subscription));
            if let StreamEnd::Interrupted(reason) = self.read_until_end(requested_at, events).await
            {
                return Some(match self.error.take() {
                    Some(error) => format!("{reason}, after the error “{error}”"),
                    None => reason,
                });
            }
            if !std::mem::take(&mut self.has_progress) {
                shared.clock.sleep_until(requested_at + MIN_IDLE_POLL_INTERVAL).await;
            }
        }
    }

    /// Continues at the last position, if there is one and the protocol can do that.
    fn next_subscription(&self) -> Option<EventSubscription> {
        let protocol = &self.shared.protocol;
        let topic = &self.shared.workload.topic;
        let key = self.auth.subscription_key();
        let resumed = self
            .position
            .as_ref()
            .and_then(|position| protocol.resumed_subscription(topic, key.as_deref(), position));
        resumed.or_else(|| protocol.subscription(topic, key.as_deref()))
    }

    fn forget_expired_position(&mut self) {
        let shared = self.shared;
        if std::mem::take(&mut self.is_position_expired) && self.position.take().is_some() {
            // The node no longer has the events since then, including those that were in flight.
            let from = self.position_time - shared.plan.load.timeout;
            let until = shared.clock.now() + RECONNECT_DELAY;
            shared.recording.ledger.borrow_mut().excuse_losses(self.subscriber, from, until);
        }
    }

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
                    let position = shared
                        .protocol
                        .next_resume_position(self.position.clone(), text.unmasked());
                    self.update_position(position);
                    self.handle_message(&text, at);
                    if self.error.is_some() && is_gone_status(text.unmasked()) {
                        self.is_position_expired = true;
                        return StreamEnd::Interrupted("the position has expired".into());
                    }
                }
                Ok(EventStreamItem::Position(text))
                    if shared.protocol.has_out_of_band_position() =>
                {
                    self.update_position(
                        StreamPosition::new(text.unmasked()).or(self.position.clone()),
                    );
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
                    self.is_position_expired = reason == TransportError::StreamRefused(GONE);
                    return StreamEnd::Interrupted(
                        shared.session.redactor().redact(&reason.message()),
                    );
                }
            }
        }
    }

    fn update_position(&mut self, position: Option<StreamPosition>) {
        if position != self.position {
            self.has_progress = true;
            self.position_time = self.shared.clock.now();
        }
        self.position = position;
    }

    fn handle_message(&mut self, text: &ForeignText, at: Micros) {
        let shared = self.shared;
        let events = shared.protocol.extract_published_events(text.unmasked());
        self.error = if events.is_empty() {
            extract_stream_error(text, &shared.session.redactor())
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
    json["object"]["code"] == GONE || json["error"]["code"] == GONE
}
