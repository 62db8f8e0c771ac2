//! An event stream of a simulated node, as the engine reads it.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::task::Poll;

use fwit_quantities::units::Micros;

use super::SimTransport;
use crate::environment::{Clock as _, EventStream, EventStreamItem, TransportError};
use crate::sim::subscriber_inbox::{NextEvent, SubscriberInbox};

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
    pub(super) fn new(transport: SimTransport, node: usize, inbox: Rc<SubscriberInbox>) -> Self {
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
                    return Ok(EventStreamItem::Message(event.text.to_string(), event.at));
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
