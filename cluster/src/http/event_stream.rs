//! Writes a topic's events to a subscriber's WebSocket.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket};
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;

use super::key_value::KEY_SCOPE;
use super::namespace::Namespace;
use crate::node::ClusterNode;
use crate::raft::state_machine::PublishedEvent;

/// As in insi, the server sends pings.
const PING_INTERVAL: Duration = Duration::from_secs(54);
/// WebSocket close codes, from IANA's registry.
const CLOSE_INTERNAL_ERROR: u16 = 1011;
const CLOSE_TRY_AGAIN_LATER: u16 = 1013;

pub(super) async fn stream_events(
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
