//! The WebSocket to the engine of `fwit serve --native`.

use std::pin::pin;

use futures_channel::mpsc::UnboundedReceiver;
use futures_util::StreamExt as _;
use futures_util::future::select;
use fwit_worker_protocol::native::{ENGINE_PATH, TOKEN_PARAMETER};
use gloo_net::http::Request;
use gloo_net::websocket::Message;
use gloo_net::websocket::futures::WebSocket;

use super::{location, prefs};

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

const TOKEN_KEY: &str = "native-token";

/// Moves the token from the address into this tab's storage, so that no copied link has it. Returns
/// whether the address had one.
pub fn take_token_from_url() -> bool {
    let hash = location::location_hash();
    let Some((route, parameter)) = hash.rsplit_once(['?', '&']) else { return false };
    let is_local_form = hash.starts_with("#/?") && location::has_loopback_host();
    let Some(token) = parameter.strip_prefix(TOKEN_PARAMETER).filter(|_| is_local_form) else {
        return false;
    };
    prefs::set_session_value(TOKEN_KEY, token);
    location::replace_hash(route);
    true
}

pub fn stored_token() -> Option<String> {
    prefs::get_session_value(TOKEN_KEY).filter(|token| !token.is_empty())
}

/// Forgets the token if the page's server responds, but has no engine. Returns whether it did.
pub async fn forget_token_of_earlier_server() -> bool {
    let response = Request::get(ENGINE_PATH).send().await;
    // Trunk responds to every path with the page.
    let has_no_engine = response.is_ok_and(|response| matches!(response.status(), 200 | 404));
    if has_no_engine {
        prefs::set_session_value(TOKEN_KEY, "");
    }
    has_no_engine
}
