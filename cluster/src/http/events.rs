//! `/db/api/v1/events` and `/db/api/v1/events/subscribe`.
//!
//! An event is an entry of the log, so every node dispatches the same events in the same order.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket, WebSocketUpgrade};
use axum::extract::{Query, State};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use serde::Deserialize;
use serde_json::value::RawValue;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;

use super::key_value::KEY_SCOPE;
use super::namespace::Namespace;
use super::{MAX_VALUE_BYTES, leader_routing, responses};
use crate::node::ClusterNode;
use crate::raft::state::WriteCommand;
use crate::raft::state_machine::PublishedEvent;

/// As in insi, a subscriber may send only short messages.
const MAX_CLIENT_MESSAGE_BYTES: usize = 512;

#[derive(Deserialize)]
struct PublishRequest<'a> {
    #[serde(default)]
    topic: String,
    #[serde(borrow)]
    data: Option<&'a RawValue>,
}

/// Publishes an event. This is the only data route that checks the method.
pub async fn handle_publish(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    method: Method,
    bytes: Bytes,
) -> Response {
    if method != Method::POST {
        return responses::text_response(StatusCode::METHOD_NOT_ALLOWED, "Method not allowed");
    }
    let publication: PublishRequest = match serde_json::from_slice(&bytes) {
        Ok(publication) => publication,
        Err(error) => {
            return responses::bad_request(format!("Invalid JSON payload for events: {error}"));
        }
    };
    if publication.topic.is_empty() {
        return responses::bad_request("Missing topic in events request payload");
    }
    let data = publication.data.map_or("null", RawValue::get);
    if publication.topic.len() > MAX_VALUE_BYTES || data.len() > MAX_VALUE_BYTES {
        return responses::bad_request("Value is too large");
    }
    let command = WriteCommand::Publish {
        topic: namespace.stored_key(&publication.topic),
        data: data.into(),
    };
    match node.submitter.submit(command).await {
        Ok(_) => responses::empty_response(StatusCode::OK),
        Err(error) => responses::submit_error_response(&error),
    }
}

/// `?topic=`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct TopicQuery {
    topic: String,
}

/// Opens a stream of a topic's events from now on. After a start, a node first applies old and
/// missed entries. It refuses subscribers until then, so that they don't get old events.
pub async fn handle_subscribe(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<TopicQuery>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    if query.topic.is_empty() {
        return responses::bad_request("Missing topic");
    }
    let upgrade = match upgrade {
        Ok(upgrade) => upgrade,
        Err(error) => {
            return responses::text_response(
                error.status(),
                format!("Not a WebSocket handshake: {error}"),
            );
        }
    };
    if let Some(rejection) = leader_routing::reject_subscriber_if_not_ready(&node) {
        return rejection;
    }
    // Subscribe before the response to the handshake, so that no event after it is missed.
    let events = node.machine.subscribe_to_events();
    upgrade.max_message_size(MAX_CLIENT_MESSAGE_BYTES).on_upgrade(move |socket| async move {
        node.metrics.subscribers.inc();
        stream_events(&node, socket, events, &namespace, &query.topic).await;
        node.metrics.subscribers.dec();
    })
}

/// As in insi, the server sends pings.
const PING_INTERVAL: Duration = Duration::from_secs(54);
/// WebSocket close codes, from IANA's registry.
const CLOSE_INTERNAL_ERROR: u16 = 1011;
const CLOSE_TRY_AGAIN_LATER: u16 = 1013;

/// Writes a topic's events to a subscriber's WebSocket.
async fn stream_events(
    node: &ClusterNode,
    mut socket: WebSocket,
    mut events: Receiver<PublishedEvent>,
    namespace: &Namespace,
    topic: &str,
) {
    let stored_topic = namespace.stored_key(topic);
    let mut ping =
        tokio::time::interval_at(tokio::time::Instant::now() + PING_INTERVAL, PING_INTERVAL);
    let mut leader = node.leadership_changes();
    let stopped = async move { leader.wait_for(|view| view.stopped).await.map(drop) };
    tokio::pin!(stopped);
    loop {
        let message = tokio::select! {
            event = events.recv() => match event {
                Ok(event) if event.topic == stored_topic => Message::Text(format_event_json(topic, &event)),
                Ok(_) => continue,
                Err(RecvError::Lagged(missed)) => {
                    let reason = format!("too slow: {missed} events missed");
                    return close_socket(socket, CLOSE_TRY_AGAIN_LATER, reason).await;
                }
                Err(RecvError::Closed) => return,
            },
            // There would never be another event.
            _ = &mut stopped => {
                let reason = "this node's consensus has stopped".to_owned();
                return close_socket(socket, CLOSE_INTERNAL_ERROR, reason).await;
            }
            _ = ping.tick() => Message::Ping(Bytes::new()),
            received = socket.recv() => match received {
                // Messages of clients are ignored. The library handles pings and pongs.
                Some(Ok(_)) => continue,
                _ => return,
            },
        };
        node.peers.pause_gate.wait_until_open().await;
        let is_event = matches!(message, Message::Text(_));
        if socket.send(message).await.is_err() {
            return;
        }
        if is_event {
            node.metrics.events_sent.inc();
        }
    }
}

async fn close_socket(mut socket: WebSocket, code: u16, reason: String) {
    // Sending fails if the client has already disconnected.
    let _ = socket.send(Message::Close(Some(CloseFrame { code, reason: reason.into() }))).await;
}

fn format_event_json(topic: &str, event: &PublishedEvent) -> Utf8Bytes {
    let topic = serde_json::Value::from(format!("{KEY_SCOPE}:{topic}"));
    let at = event.dispatched_at.to_rfc3339_opts(chrono::SecondsFormat::Nanos, true);
    format!(r#"{{"topic":{topic},"data":{},"emitted_at":"{at}"}}"#, event.data).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_json_with_nanoseconds() {
        let at = "2026-11-21T00:14:00.5Z".parse().unwrap();
        let event =
            PublishedEvent { topic: "a\"b".into(), data: "{\"n\":1}".into(), dispatched_at: at };
        let text = format_event_json(&event.topic, &event);
        let value: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(value["topic"], "fwit:a\"b");
        assert_eq!(value["data"]["n"], 1);
        assert_eq!(value["emitted_at"], "2026-11-21T00:14:00.500000000Z");
    }
}
