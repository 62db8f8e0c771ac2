//! The HTTP/2 connections that the requests to one address share, if their number is limited.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

use fwit_engine::environment::TransportError;
use tokio::sync::{Mutex, Notify};

use crate::connection::HttpConnection;
use crate::http2::Http2Connection;

/// The place of one connection. It is locked while its connection is opened, and each request in
/// flight holds a reference.
pub(crate) type ConnectionSlot = Rc<Mutex<Option<Http2Connection>>>;

#[derive(Debug, Default)]
pub(crate) struct SharedConnections {
    slots: RefCell<Vec<ConnectionSlot>>,
    /// Whether the server has chosen HTTP/1.1, whose connections can't be shared.
    pub is_http1: Cell<bool>,
    next_ticket: Cell<u64>,
    /// The tickets of the requests that wait for a connection.
    waiting: RefCell<BTreeSet<u64>>,
    has_advanced: Notify,
}

/// A request's place in the queue. Older requests are sent first. Otherwise a server that closes
/// its connections after a few requests could refuse the same ones every time.
pub(crate) struct QueuePlace<'a> {
    queue: &'a SharedConnections,
    ticket: u64,
}

impl QueuePlace<'_> {
    pub async fn wait_for_turn(self) {
        while self.queue.waiting.borrow().first() != Some(&self.ticket) {
            self.queue.has_advanced.notified().await;
        }
    }
}

impl Drop for QueuePlace<'_> {
    fn drop(&mut self) {
        self.queue.waiting.borrow_mut().remove(&self.ticket);
        self.queue.has_advanced.notify_waiters();
    }
}

impl SharedConnections {
    /// A request keeps its `ticket` when it is sent again.
    pub fn enqueue(&self, ticket: &mut Option<u64>) -> QueuePlace<'_> {
        let ticket =
            *ticket.get_or_insert_with(|| self.next_ticket.replace(self.next_ticket.get() + 1));
        self.waiting.borrow_mut().insert(ticket);
        QueuePlace { queue: self, ticket }
    }

    /// The slot with the fewest requests. A new one is added only if all are busy.
    pub fn least_busy_slot(&self, limit: usize) -> ConnectionSlot {
        let mut slots = self.slots.borrow_mut();
        let least_busy = slots.iter().min_by_key(|slot| Rc::strong_count(slot));
        if let Some(slot) =
            least_busy.filter(|slot| Rc::strong_count(slot) == 1 || slots.len() >= limit)
        {
            return slot.clone();
        }
        let slot = ConnectionSlot::default();
        slots.push(slot.clone());
        slot
    }

    /// The slot's connection, or the one that `open` returns. The second value is whether it is new.
    pub async fn connection_in(
        &self,
        slot: &ConnectionSlot,
        open: impl Future<Output = Result<HttpConnection, TransportError>>,
    ) -> Result<(HttpConnection, bool), TransportError> {
        let mut shared = slot.lock().await;
        if let Some(sender) = shared.as_ref().filter(|sender| !sender.is_closed()) {
            return Ok((HttpConnection::Http2(sender.clone()), false));
        }
        // The requests that have waited for the first connection to HTTP/1.1 need their own.
        if self.is_http1.get() {
            drop(shared);
            return Ok((open.await?, true));
        }
        let connection = open.await?;
        match &connection {
            HttpConnection::Http2(sender) => *shared = Some(sender.clone()),
            HttpConnection::Http1(_) => self.is_http1.set(true),
        }
        Ok((connection, true))
    }
}
