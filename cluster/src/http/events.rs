//! `/db/api/v1/events` and `/db/api/v1/events/subscribe`.
//!
//! An event is an entry of the log, so every node dispatches the same events in the same order.

use axum::body::Bytes;
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{Query, State};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use serde::Deserialize;
use serde_json::value::RawValue;

use super::event_stream::stream_events;
use super::namespace::Namespace;
use super::{MAX_VALUE_BYTES, leader_routing, responses};
use crate::node::ClusterNode;
use crate::raft::state::WriteCommand;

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
