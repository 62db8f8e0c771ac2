//! The WebSocket to a page: who may open it, and the limits of its messages.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse as _;
use fwit_plan::data::MAX_DATA_FILE_BYTES;
use fwit_worker_protocol::native::{ENGINE_PATH, MAX_MESSAGE_BYTES};
use fwit_worker_protocol::{FromWorker, ToWorker, decode_message, encode_message};
use subtle::ConstantTimeEq as _;
use tokio::sync::mpsc::{Sender, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, interval, timeout};

/// A page that neither reads nor answers pings for this long is gone, as behind a broken tunnel.
/// This also bounds the messages that queue up for it.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);
const PING_INTERVAL: Duration = Duration::from_secs(15);
/// Of all data files of one load, with their names.
const MAX_UPLOAD_BYTES: u64 = 4 * MAX_DATA_FILE_BYTES;
const MAX_UPLOADED_FILES: usize = 1_000;

pub enum SessionEvent {
    Connected(PageConnection),
    Message(PageConnection, Box<ToWorker>),
    Shutdown,
}

/// Sending never waits, so a slow page does not delay the load.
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

/// The port is not checked, because a tunnel may have another one.
fn check_access(headers: &HeaderMap, token: &str) -> Result<(), &'static str> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host = text(header::HOST);
    // Any other name may be that of a site which resolves it to this machine (DNS rebinding).
    if !host
        .parse::<Authority>()
        .is_ok_and(|host| ["127.0.0.1", "localhost", "[::1]"].contains(&host.host()))
    {
        return Err("Host must be 127.0.0.1, localhost or [::1].");
    }
    if text(header::ORIGIN).strip_prefix("http://") != Some(host) {
        return Err("Origin must be that of fwit's own page.");
    }
    if text(header::SEC_WEBSOCKET_PROTOCOL).as_bytes().ct_ne(token.as_bytes()).into() {
        return Err("The token is wrong: open the address that fwit has printed.");
    }
    Ok(())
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

/// The content of data files, by their names in the protocol. It stays in memory.
#[derive(Default)]
struct Uploads {
    files: BTreeMap<String, Vec<u8>>,
    bytes: u64,
}

impl Uploads {
    /// `None` if a limit is exceeded.
    fn append(&mut self, name: String, chunk: &[u8]) -> Option<()> {
        self.bytes += (name.len() + chunk.len()) as u64;
        let fits = self.bytes <= MAX_UPLOAD_BYTES && self.files.len() < MAX_UPLOADED_FILES;
        fits.then(|| self.files.entry(name).or_default().extend_from_slice(chunk))
    }

    fn attach_to(&mut self, mut message: ToWorker) -> ToWorker {
        if let Some(inputs) = message.inputs_mut() {
            let mut files = std::mem::take(self).files;
            for file in &mut inputs.files {
                file.bytes = files.remove(&file.name).unwrap_or_default();
            }
        }
        message
    }
}
