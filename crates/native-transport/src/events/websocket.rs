//! Reads events from a WebSocket.

use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use fwit_engine::environment::{EventStreamItem, TransportError};
use fwit_process::format_error_chain;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;

use super::{EventStreamReader, stream_ended};
use crate::socket::{SocketUse, connect_socket};

/// How long to wait for a node's response to the first message.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(2);

impl EventStreamReader {
    pub(super) async fn read_websocket(&self) -> Result<(), TransportError> {
        let stream = &self.stream;
        let origin = self.client.get_allowed_origin(&self.base)?;
        let failed =
            |error: tokio_tungstenite::tungstenite::Error| stream_ended(format_error_chain(&error));
        let (stream_socket, _) = connect_socket(&origin.address, SocketUse::WebSocket).await?;
        let url = format!("{}{}", origin.address.base.to_websocket_url(), stream.path);
        let mut request = url.into_client_request().map_err(failed)?;
        let headers = self.client.cached_request_headers(&origin, &stream.headers, true)?;
        for (name, value) in &headers {
            request.headers_mut().entry(name).or_insert_with(|| value.clone());
        }
        let (mut socket, _) =
            tokio_tungstenite::client_async(request, stream_socket).await.map_err(failed)?;

        let mut first = None;
        if !stream.send.is_empty() {
            socket.send(Message::text(stream.send.clone())).await.map_err(failed)?;
            // The subscription is active once the node has processed this message. Most nodes
            // confirm that.
            if let Ok(Some(message)) =
                tokio::time::timeout(CONFIRMATION_TIMEOUT, socket.next()).await
            {
                first = Some(message);
            }
        }
        self.forward_item(EventStreamItem::Open).await?;

        loop {
            let next = match first.take() {
                Some(message) => Some(message),
                None => socket.next().await,
            };
            match next {
                Some(Ok(Message::Text(text))) => self.forward_message(text.to_string()).await?,
                Some(Ok(Message::Close(error))) => {
                    let error = error.map_or_else(String::new, |error| format!(" ({error})"));
                    return Err(TransportError::Network(format!("the event stream closed{error}")));
                }
                Some(Ok(_)) => {}
                Some(Err(error)) => return Err(failed(error)),
                None => {
                    return Err(TransportError::Network("the node closed the event stream".into()));
                }
            }
        }
    }
}
