//! Forwards a client's request to the leader.

use axum::body::Body;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{ACCEPT_RANGES, CONTENT_RANGE, CONTENT_TYPE, HeaderName, RANGE};
use axum::response::{IntoResponse, Response};

use super::MAX_BODY_BYTES;
use super::blobs::{BLOB_EXISTS_HEADER, TOMBSTONE_EXISTS_HEADER};
use super::namespace::{NAMESPACE_HEADER, Namespace};
use super::responses::{self, CONTENT_TYPE_OPTIONS_HEADER};
use super::served_by::SERVED_BY;
use super::unavailable::leader_unreachable_response;
use crate::node::ClusterNode;
use crate::raft::NodeId;

const FORWARDED_BY: HeaderName = HeaderName::from_static("x-forwarded-by");

/// The headers of the client's request that the data routes read.
const FORWARDED_REQUEST_HEADERS: [HeaderName; 2] = [CONTENT_TYPE, RANGE];
/// The headers of the leader's response that the client gets.
const FORWARDED_RESPONSE_HEADERS: [HeaderName; 7] = [
    CONTENT_TYPE,
    ACCEPT_RANGES,
    CONTENT_RANGE,
    SERVED_BY,
    CONTENT_TYPE_OPTIONS_HEADER,
    BLOB_EXISTS_HEADER,
    TOMBSTONE_EXISTS_HEADER,
];

/// Forwards a request to the leader's peer port, and returns the response. A failed request is not
/// repeated, because the leader may have processed it.
pub async fn forward_to_leader(node: &ClusterNode, leader: NodeId, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let Ok(body) = axum::body::to_bytes(body, MAX_BODY_BYTES).await else {
        return responses::text_response(StatusCode::PAYLOAD_TOO_LARGE, "The body is too large");
    };
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    let url = format!("http://{}{path}", node.peers.peer_address(leader));
    let mut call = node.peers.client.request(parts.method, url).body(body);
    if let Some(id) = parts.extensions.get().and_then(Namespace::header_value) {
        call = call.header(NAMESPACE_HEADER, id);
    }
    for name in FORWARDED_REQUEST_HEADERS {
        if let Some(value) = parts.headers.get(&name) {
            call = call.header(name, value);
        }
    }
    let exchange = async {
        node.peers.wait_one_hop().await;
        let leader_response = call.send().await?;
        let status = leader_response.status();
        let headers = leader_response.headers().clone();
        let body = leader_response.bytes().await?;
        node.peers.wait_one_hop().await;
        Ok::<_, reqwest::Error>((status, headers, body))
    };
    let mut view = node.leadership_changes();
    let leader_changed = view.wait_for(|view| view.leader != Some(leader) || !view.leader_alive);
    let (status, headers, body) = tokio::select! {
        exchange = exchange => match exchange {
            Ok(exchange) => exchange,
            Err(_) => return leader_unreachable_response(),
        },
        _ = leader_changed => return leader_unreachable_response(),
    };
    let mut response = (status, Body::from(body)).into_response();
    for name in FORWARDED_RESPONSE_HEADERS {
        if let Some(value) = headers.get(&name) {
            response.headers_mut().insert(name, value.clone());
        }
    }
    response.headers_mut().insert(FORWARDED_BY, node.name_header.clone());
    response
}
