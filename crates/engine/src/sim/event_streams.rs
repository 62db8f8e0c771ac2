//! Event streams of the simulated cluster: open streams, events in transit, and lost events.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;
use std::task::Waker;

use fwit_plan::plan::SimEventDelivery;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::network_delay::sample_full_delay;
use super::request_parser::substring_between;

/// All open streams.
#[derive(Debug)]
pub struct SimEventStreams {
    events: SimEventDelivery,
    random: RandomStream,
    streams: Vec<Rc<SubscriberInbox>>,
    order: u64,
}

/// An event in transit: its arrival time, its number and its text. Events with the same time arrive
/// in the order of their numbers.
type EventInTransit = (Micros, u64, Rc<str>);

/// The events of one stream that are in transit or have arrived.
#[derive(Debug)]
pub struct SubscriberInbox {
    /// The node of the stream.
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

    /// The next event, if it has arrived. Otherwise, the error is the time at which the next one
    /// will.
    pub fn pop_arrived_event(&self, now: Micros) -> Result<(Micros, Rc<str>), Option<Micros>> {
        let mut events = self.events.borrow_mut();
        match events.peek().map(|Reverse((at, ..))| *at) {
            Some(at) if at <= now => {
                events.pop().map(|Reverse((at, _, text))| (at, text)).ok_or(None)
            }
            next => Err(next),
        }
    }

    /// Sets the task that is woken when another event is sent.
    pub fn set_waker(&self, waker: &Waker) {
        self.waker.replace(Some(waker.clone()));
    }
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

    /// The streams with the topic of an event: their indices and nodes.
    pub fn subscribed_stream_indices_and_nodes(&self, text: &str) -> Vec<(usize, usize)> {
        let topic = substring_between(text, "{\"topic\":\"", b'"');
        let matching = self.streams.iter().enumerate().filter(|(_, s)| s.topic == topic);
        matching.map(|(i, s)| (i, s.node)).collect()
    }

    /// Sends an event to the stream at `stream_index`. It arrives at `at`, plus the simulated
    /// delay, and can be lost or duplicated.
    pub fn schedule_event_delivery(&mut self, stream_index: usize, text: &str, at: Micros) {
        let Some(stream) = self.streams.get(stream_index) else { return };
        let SimEventDelivery { delay, loss, duplication } = self.events;
        if loss > 0.0 && self.random.bernoulli(loss) {
            return;
        }
        let copies = 1 + u32::from(duplication > 0.0 && self.random.bernoulli(duplication));
        for _ in 0..copies {
            let at = at + sample_full_delay(delay, &mut self.random);
            self.order += 1;
            stream.events.borrow_mut().push(Reverse((at, self.order, text.into())));
        }
        if let Some(waker) = stream.waker.take() {
            waker.wake();
        }
    }
}
