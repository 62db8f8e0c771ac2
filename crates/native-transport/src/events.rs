//! Hands the items of an event stream from the task that reads it to the engine.

mod http_body;
mod websocket;

use std::rc::Rc;

use fwit_engine::environment::{Clock as _, EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::{EventStreamKind, EventSubscription};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::{JoinHandle, spawn_local};

use crate::http_client::ThreadHttpClient;

/// Maximum number of items that wait to be counted. At this limit, reading from the node pauses.
const MAX_QUEUED_ITEMS: usize = 10_000;

type StreamItemResult = Result<EventStreamItem, TransportError>;

/// An open event stream.
#[derive(Debug)]
pub struct NativeEventStream {
    items: Receiver<StreamItemResult>,
    task: JoinHandle<()>,
}

impl NativeEventStream {
    pub(crate) fn open(
        client: Rc<ThreadHttpClient>,
        base: String,
        stream: EventSubscription,
    ) -> NativeEventStream {
        let (out, items) = channel(MAX_QUEUED_ITEMS);
        let reader = EventStreamReader { client, base, stream, out };
        let task = spawn_local(async move {
            if let Err(error) = reader.read_stream().await {
                // The receiver may have been dropped.
                let _ = reader.out.send(Err(error)).await;
            }
        });
        NativeEventStream { items, task }
    }
}

impl Drop for NativeEventStream {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl EventStream for NativeEventStream {
    async fn next(&mut self) -> StreamItemResult {
        self.items.recv().await.unwrap_or_else(|| Err(stream_ended("the node closed it")))
    }
}

fn stream_ended(reason: impl std::fmt::Display) -> TransportError {
    TransportError::Network(format!("the event stream ended: {reason}"))
}

/// Reads a stream, and forwards its items.
struct EventStreamReader {
    client: Rc<ThreadHttpClient>,
    base: String,
    stream: EventSubscription,
    out: Sender<StreamItemResult>,
}

impl EventStreamReader {
    async fn read_stream(&self) -> Result<(), TransportError> {
        match self.stream.kind {
            EventStreamKind::Websocket => self.read_websocket().await,
            _ => self.read_http_stream().await,
        }
    }

    async fn forward_item(&self, item: EventStreamItem) -> Result<(), TransportError> {
        self.out.send(Ok(item)).await.map_err(|_| TransportError::Network("nobody listens".into()))
    }

    /// Forwards a message that has just arrived.
    async fn forward_message(&self, text: String) -> Result<(), TransportError> {
        self.forward_item(EventStreamItem::Message(text, self.client.settings.clock.now())).await
    }
}
