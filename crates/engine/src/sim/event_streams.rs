//! Delivers the events of the simulated cluster to its open streams.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;
use std::task::Waker;

use fwit_plan::plan::SimEventDelivery;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::network_delay::sample_full_delay;
use super::request_parser::published_topic;

/// All open streams.
#[derive(Debug)]
pub struct SimEventStreams {
    events: SimEventDelivery,
    random: RandomStream,
    streams: Vec<Rc<SubscriberInbox>>,
    /// The number of the last event that was sent.
    order: u64,
}

/// An open stream. It is valid until a stream is removed.
#[derive(Clone, Copy, Debug)]
pub struct Subscriber {
    stream_index: usize,
    pub node: usize,
}

impl SimEventStreams {
    pub fn new(events: SimEventDelivery, seed: u64) -> SimEventStreams {
        SimEventStreams {
            events,
            random: RandomStream::new(seed, "sim events", 0),
            streams: Vec::new(),
            order: 0,
        }
    }

    pub fn add_stream(&mut self, inbox: &Rc<SubscriberInbox>) {
        self.streams.push(inbox.clone());
    }

    pub fn remove_stream(&mut self, inbox: &Rc<SubscriberInbox>) {
        self.streams.retain(|s| !Rc::ptr_eq(s, inbox));
    }

    /// The streams with the topic of an event.
    pub fn subscribers_of(&self, text: &str) -> Vec<Subscriber> {
        let topic = published_topic(text);
        let matching = self.streams.iter().enumerate().filter(|(_, inbox)| inbox.topic() == topic);
        matching
            .map(|(stream_index, inbox)| Subscriber { stream_index, node: inbox.node() })
            .collect()
    }

    /// Sends an event to a stream. It arrives at `at`, plus the simulated delay, and can be lost or
    /// duplicated.
    pub fn schedule_event_delivery(&mut self, subscriber: Subscriber, text: &str, at: Micros) {
        let Some(stream) = self.streams.get(subscriber.stream_index) else { return };
        let SimEventDelivery { delay, loss, duplication } = self.events;
        if loss > 0.0 && self.random.bernoulli(loss) {
            return;
        }
        let copies = 1 + u32::from(duplication > 0.0 && self.random.bernoulli(duplication));
        for _ in 0..copies {
            let at = at + sample_full_delay(delay, &mut self.random);
            self.order += 1;
            stream.push(EventInTransit { at, number: self.order, text: text.into() });
        }
        stream.wake_reader();
    }
}

/// The order of the fields is the order of arrival: by time, and then by number.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EventInTransit {
    /// When it arrives.
    pub at: Micros,
    pub number: u64,
    pub text: Rc<str>,
}

#[derive(Debug)]
pub enum NextEvent {
    Arrived(EventInTransit),
    /// `arrives_at` is `None` if no event is in transit.
    Pending {
        arrives_at: Option<Micros>,
    },
}

/// The events of one simulated stream that its reader has not yet taken.
#[derive(Debug)]
pub struct SubscriberInbox {
    node: usize,
    topic: String,
    events: RefCell<BinaryHeap<Reverse<EventInTransit>>>,
    waker: RefCell<Option<Waker>>,
}

impl SubscriberInbox {
    /// The inbox of a subscriber at a node.
    pub fn new(node: usize, topic: &str) -> SubscriberInbox {
        SubscriberInbox {
            node,
            topic: topic.into(),
            events: RefCell::default(),
            waker: RefCell::default(),
        }
    }

    fn node(&self) -> usize {
        self.node
    }

    fn topic(&self) -> &str {
        &self.topic
    }

    fn push(&self, event: EventInTransit) {
        self.events.borrow_mut().push(Reverse(event));
    }

    /// Removes the next event if it has arrived.
    pub fn pop_arrived_event(&self, now: Micros) -> NextEvent {
        let mut events = self.events.borrow_mut();
        let arrives_at = events.peek().map(|Reverse(event)| event.at);
        if arrives_at.is_some_and(|at| at <= now)
            && let Some(Reverse(event)) = events.pop()
        {
            return NextEvent::Arrived(event);
        }
        NextEvent::Pending { arrives_at }
    }

    /// Sets the task that is woken when another event is sent.
    pub fn set_waker(&self, waker: &Waker) {
        self.waker.replace(Some(waker.clone()));
    }

    fn wake_reader(&self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}
