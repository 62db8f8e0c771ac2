//! Delivers the events of the simulated cluster to its open streams.

use std::rc::Rc;

use fwit_plan::plan::SimEventDelivery;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::network_delay::sample_full_delay;
use super::request_parser::published_topic;
use super::subscriber_inbox::{EventInTransit, SubscriberInbox};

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
