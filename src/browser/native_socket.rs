//! The WebSocket to the engine of `fwit serve --native`.

use std::pin::pin;

use futures_channel::mpsc::UnboundedReceiver;
use futures_util::StreamExt as _;
use futures_util::future::select;
use fwit_worker_protocol::native::ENGINE_PATH;
use gloo_net::websocket::Message;
use gloo_net::websocket::futures::WebSocket;

use super::location;
use super::native_token::stored_token;

/// Exchanges messages until the socket fails, or `outgoing` is closed.
pub async fn exchange_messages(outgoing: UnboundedReceiver<Vec<u8>>, on_message: impl Fn(&[u8])) {
    let url = format!("ws://{}{ENGINE_PATH}", location::page_host_and_port());
    let Ok(socket) = WebSocket::open_with_protocol(&url, &stored_token().unwrap_or_default())
    else {
        return;
    };
    let (sink, mut incoming) = socket.split();
    let receive = async {
        while let Some(Ok(Message::Bytes(bytes))) = incoming.next().await {
            on_message(&bytes);
        }
    };
    select(pin!(receive), outgoing.map(|bytes| Ok(Message::Bytes(bytes))).forward(sink)).await;
}
