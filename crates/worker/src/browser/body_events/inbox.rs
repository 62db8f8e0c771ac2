//! Holds the items of an event stream until the engine reads them.

use std::collections::VecDeque;
use std::task::{Context, Poll, Waker};

use fwit_engine::environment::{EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::MessageOrResumePosition;
use fwit_quantities::units::Micros;

/// Maximum number of unread events. A page that is further behind has lost the stream.
const MAX_QUEUED_ITEMS: usize = 100_000;

/// Events that have arrived and were not read yet.
#[derive(Default)]
pub(super) struct StreamInbox {
    items: VecDeque<Result<EventStreamItem, TransportError>>,
    waker: Option<Waker>,
}

impl StreamInbox {
    pub(super) fn push_item(&mut self, item: Result<EventStreamItem, TransportError>) {
        self.items.push_back(item);
    }

    /// Tells a waiting reader that items were added.
    pub(super) fn wake_reader(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    pub(super) fn poll_next(
        &mut self,
        cx: &Context<'_>,
    ) -> Poll<Result<EventStreamItem, TransportError>> {
        match self.items.pop_front() {
            Some(item) => Poll::Ready(item),
            None => {
                self.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        }
    }

    pub(super) fn push_error(&mut self, reason: String) {
        self.items.push_back(Err(TransportError::Network(reason)));
    }

    /// Adds the parts of a chunk. An error follows the first part that exceeds the limit.
    pub(super) fn push_parts(&mut self, parts: Vec<MessageOrResumePosition>, now: Micros) {
        let items = parts.into_iter().map(|part| match part {
            MessageOrResumePosition::Message(text) => Ok(EventStreamItem::Message(text, now)),
            MessageOrResumePosition::Position(text) => Ok(EventStreamItem::Position(text)),
        });
        let count_before = self.items.len();
        let capacity = MAX_QUEUED_ITEMS.saturating_sub(count_before);
        self.items.extend(items.take(capacity + 1));
        if count_before <= MAX_QUEUED_ITEMS && self.items.len() > MAX_QUEUED_ITEMS {
            self.push_error(format!("more than {MAX_QUEUED_ITEMS} events wait to be counted"));
        }
    }

    /// Adds the response to a long poll. `position` is empty if the response names none.
    pub(super) fn push_completed_poll(
        &mut self,
        message: Option<String>,
        position: String,
        now: Micros,
    ) {
        if let Some(message) = message {
            self.items.push_back(Ok(EventStreamItem::Message(message, now)));
        }
        if !position.is_empty() {
            self.items.push_back(Ok(EventStreamItem::Position(position)));
        }
        self.items.push_back(Ok(EventStreamItem::PollCompleted));
    }
}
