//! A subscriber: listens to the run's events at one node, and reopens its stream when it breaks
//! off.

use std::rc::Rc;

use super::environment::{Clock, EventStream, StreamItem, Transport};
use super::error_message::stream_error;
use super::shared::Shared;
use fwit_model::protocol::{Position, StreamKind};
use fwit_quantities::units::Micros;

/// Pause before a broken stream is opened again.
const REOPEN_PAUSE: Micros = Micros(500_000);
/// Shortest interval between long polls whose responses have nothing new. This limits the load on
/// nodes that answer immediately.
const IDLE_PAUSE: Micros = Micros(1_000_000);

impl<T: Transport, C: Clock> Shared<T, C> {
    /// The node that a subscriber listens at.
    pub fn node_of_subscriber(&self, subscriber: usize) -> usize {
        subscriber % self.plan.cluster.nodes.len().max(1)
    }

    /// Records that a node was paused or did not respond from `since` until now, so that its
    /// subscribers may lack events.
    pub(crate) fn node_was_down(&self, node: u16, since: Micros) {
        self.excuse_subscribers(node, since, self.clock.now());
    }

    pub(crate) fn excuse_subscribers(&self, node: u16, from: Micros, until: Micros) {
        for subscriber in 0..self.plan.subscribers as usize {
            if self.node_of_subscriber(subscriber) == usize::from(node) {
                self.ledger.borrow_mut().excuse(subscriber, from, until);
            }
        }
    }

    /// Excuses the subscribers of nodes that do not respond after the load. Their streams may look
    /// open, and it is not known since when these nodes are down.
    pub(crate) async fn excuse_silent_nodes(&self) {
        let responding = self.answering().await;
        for node in (0..self.plan.cluster.nodes.len() as u16).filter(|n| !responding.contains(n)) {
            self.node_was_down(node, Micros::ZERO);
        }
    }
}

/// Listens until it is dropped. Subscribers are distributed over the nodes in turn.
pub async fn listen<T: Transport, C: Clock>(
    shared: Rc<Shared<T, C>>,
    subscriber: usize,
    api_key: Option<String>,
) {
    let Some(stream) = shared.protocol.stream(&shared.topic, api_key.as_deref()) else { return };
    // The stream's URL can contain the API key, so only the plan's own nodes are used.
    let nodes = &shared.plan.cluster.nodes;
    let place = shared.node_of_subscriber(subscriber);
    let Some(node) = nodes.get(place) else { return };
    let addresses = shared.topology.borrow().nodes.get(place).map(|n| n.addresses.clone());
    let address = addresses.filter(|_| shared.protocol.stream_takes_a_connection());
    let address = address.and_then(|l| l.get(subscriber / nodes.len() % l.len().max(1)).copied());
    let mut position = None;
    loop {
        // A stream that is not a WebSocket uses one of the address's connections while it is open.
        let mut url = node.url.clone();
        let mut permit = None;
        if let Some(address) = address {
            permit = Some(shared.slots.acquire_first(address).await);
            url.clone_from(&shared.topology.borrow().addresses[address].url);
        }
        let polls = stream.kind == StreamKind::Poll;
        let mut heard =
            Heard { shared: &shared, subscriber, polls, position, new: false, error: None };
        let why = loop {
            let after = heard
                .position
                .as_ref()
                .and_then(|p| shared.protocol.stream_after(&shared.topic, api_key.as_deref(), p));
            let asked = shared.clock.now();
            let events = shared.transport.subscribe(&url, after.as_ref().unwrap_or(&stream));
            match heard.until_it_ends(asked, events).await {
                Ended::Broke(why) => match heard.error.take() {
                    Some(error) => break format!("{why}, after the error “{error}”"),
                    None => break why,
                },
                Ended::Answered if std::mem::take(&mut heard.new) => {}
                Ended::Answered => shared.clock.sleep_until(asked + IDLE_PAUSE).await,
            }
        };
        position = heard.position;
        drop(permit);
        shared.ledger.borrow_mut().broke(subscriber, why, shared.clock.now());
        shared.clock.sleep_until(shared.clock.now() + REOPEN_PAUSE).await;
    }
}

/// How an open stream ended.
enum Ended {
    /// It broke, and why.
    Broke(String),
    /// A long poll got its response.
    Answered,
}

/// What a subscriber has received.
struct Heard<'a, T: Transport, C: Clock> {
    shared: &'a Shared<T, C>,
    subscriber: usize,
    /// Its stream is a long poll.
    polls: bool,
    /// The position in its stream, if it can continue from there.
    position: Option<Position>,
    /// Whether there was a new event or position.
    new: bool,
    /// The error that the node reported in its last message.
    error: Option<String>,
}

impl<T: Transport, C: Clock> Heard<'_, T, C> {
    async fn until_it_ends(&mut self, asked: Micros, mut events: T::Events) -> Ended {
        let shared = self.shared;
        let resumes = self.position.is_some();
        loop {
            match events.next().await {
                Ok(StreamItem::Open) => {
                    let now = shared.clock.now();
                    // A poll listens from the time at which it was sent, because its response only
                    // comes with new events.
                    let up = if self.polls { asked } else { now };
                    shared.ledger.borrow_mut().opened(self.subscriber, up, now, resumes);
                }
                Ok(StreamItem::Message(text, at)) => {
                    let position = shared.protocol.position(self.position.clone(), &text);
                    self.is_at(position);
                    self.receive(&text, at);
                }
                Ok(StreamItem::Position(text)) if shared.protocol.position_is_beside() => {
                    self.is_at(Position::new(&text).or(self.position.clone()));
                }
                Ok(StreamItem::Position(_)) => {}
                Ok(StreamItem::Answered) => {
                    if self.position.is_none() {
                        // The next poll can't ask for the events since this one.
                        let now = shared.clock.now();
                        let until = now + IDLE_PAUSE + shared.plan.load.timeout;
                        shared.ledger.borrow_mut().excuse(self.subscriber, asked, until);
                    }
                    return Ended::Answered;
                }
                Err(why) => return Ended::Broke(why.0),
            }
        }
    }

    fn is_at(&mut self, position: Option<Position>) {
        self.new |= position != self.position;
        self.position = position;
    }

    fn receive(&mut self, text: &str, at: Micros) {
        let shared = self.shared;
        let events = shared.protocol.events(text);
        self.error = if events.is_empty() { stream_error(text) } else { None };
        for event in events.iter().filter(|e| e.run == shared.run_id) {
            let sent = Micros(event.sent_us);
            let mut ledger = shared.ledger.borrow_mut();
            // A duplicate is not new. A node that repeats events answers polls immediately.
            self.new |= ledger.received(self.subscriber, event.publisher, event.seq, sent, at);
        }
    }
}
