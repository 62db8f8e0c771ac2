//! The WebSocket that relays messages between a page and the engine.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse as _;
use fwit_worker_protocol::native::{ENGINE_PATH, MAX_MESSAGE_BYTES};
use fwit_worker_protocol::{FromWorker, ToWorker, decode_message, encode_message};
use tokio::sync::mpsc::{Sender, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, interval, timeout};

use super::access::check_access;
use super::uploads::Uploads;

/// A page that neither reads nor answers pings for this long is gone, as behind a broken tunnel.
/// This also bounds the messages that queue up for it.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);
const PING_INTERVAL: Duration = Duration::from_secs(15);

pub enum SessionEvent {
    Connected(PageConnection),
    Message(PageConnection, Box<ToWorker>),
    Shutdown,
}

/// Sending never waits, so a slow page does not delay the load. Messages to a page that has left
/// are dropped.
#[derive(Clone)]
pub struct PageConnection(UnboundedSender<Message>);

impl PartialEq for PageConnection {
    fn eq(&self, other: &Self) -> bool {
        self.0.same_channel(&other.0)
    }
}

impl PageConnection {
    pub fn send(&self, message: &FromWorker) {
        let _ = self.0.send(encode_message(message).map_or(Message::Close(None), Message::binary));
    }

    /// Closes the socket after the messages that are queued.
    pub fn close(&self) {
        let _ = self.0.send(Message::Close(None));
    }

    pub fn is_open(&self) -> bool {
        !self.0.is_closed()
    }

    pub async fn wait_until_closed(&self) {
        self.0.closed().await;
    }
}

pub fn engine_router(token: &str, events: Sender<SessionEvent>) -> Router {
    let token: Arc<str> = token.into();
    let open = async move |headers: HeaderMap, upgrade: WebSocketUpgrade| {
        if let Err(reason) = check_access(&headers, &token) {
            return (StatusCode::FORBIDDEN, reason).into_response();
        }
        upgrade
            .protocols([token.to_string()])
            .max_message_size(MAX_MESSAGE_BYTES)
            .max_frame_size(MAX_MESSAGE_BYTES)
            .on_upgrade(async move |socket| {
                relay_messages(socket, events).await;
            })
    };
    Router::new().route(ENGINE_PATH, axum::routing::get(open))
}

/// Ends with the connection, or with the first message that is invalid or too large.
async fn relay_messages(mut socket: WebSocket, events: Sender<SessionEvent>) -> Option<()> {
    let (sender, mut outgoing) = unbounded_channel();
    let page = PageConnection(sender);
    events.send(SessionEvent::Connected(page.clone())).await.ok()?;
    let mut uploads = Uploads::default();
    let mut pings = interval(PING_INTERVAL);
    let mut last_heard = Instant::now();
    loop {
        tokio::select! {
            biased;
            message = outgoing.recv() => timeout(PAGE_TIMEOUT, socket.send(message?)).await.ok()?.ok()?,
            received = socket.recv() => {
                last_heard = Instant::now();
                let Message::Binary(bytes) = received?.ok()? else { continue };
                match decode_message(&bytes).ok()? {
                    ToWorker::FileChunk { name, bytes } => uploads.append(name, &bytes)?,
                    message => {
                        let message = Box::new(uploads.attach_to(message));
                        events.send(SessionEvent::Message(page.clone(), message)).await.ok()?;
                    }
                }
            }
            _ = pings.tick() => {
                if last_heard.elapsed() > PAGE_TIMEOUT {
                    return None;
                }
                page.0.send(Message::Ping(Vec::new().into())).ok()?;
            }
        }
    }
}
