//! The events of one simulated stream that its reader has not yet taken.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;
use std::task::Waker;

use fwit_quantities::units::Micros;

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

    pub fn node(&self) -> usize {
        self.node
    }

    pub fn topic(&self) -> &str {
        &self.topic
    }

    pub fn push(&self, event: EventInTransit) {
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

    pub fn wake_reader(&self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}
