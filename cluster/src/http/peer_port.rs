//! The peer port, which receives Raft's messages, and only from the nodes of this cluster.

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{request, responses};
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;
use crate::raft::network::{APPEND_PATH, ELECT_PATH, READ_INDEX_PATH, SNAPSHOT_PATH, VOTE_PATH};

/// Largest message of Raft, in bytes: more than a full read of the log, or a piece of a snapshot.
const MAX_RAFT_MESSAGE_BYTES: usize = 64 << 20;

/// Raft's routes.
pub fn raft_routes(node: &ClusterNode) -> Router {
    Router::new()
        .route(APPEND_PATH, post(handle_append_entries))
        .route(VOTE_PATH, post(handle_vote))
        .route(SNAPSHOT_PATH, post(handle_install_snapshot))
        .route(ELECT_PATH, post(handle_start_election))
        .route(READ_INDEX_PATH, get(handle_read_index))
        .layer(DefaultBodyLimit::max(MAX_RAFT_MESSAGE_BYTES))
        .with_state(node.clone())
}

async fn handle_append_entries(State(node): State<ClusterNode>, body: Bytes) -> Response {
    handle_postcard_rpc(&body, |message| node.raft.append_entries(message)).await
}

async fn handle_vote(State(node): State<ClusterNode>, body: Bytes) -> Response {
    handle_postcard_rpc(&body, |message| node.raft.vote(message)).await
}

async fn handle_install_snapshot(State(node): State<ClusterNode>, body: Bytes) -> Response {
    handle_postcard_rpc(&body, |message| node.raft.install_snapshot(message)).await
}

async fn handle_postcard_rpc<M: DeserializeOwned, T: Serialize, F: Future<Output = T>>(
    body: &[u8],
    handler: impl FnOnce(M) -> F,
) -> Response {
    match postcard::from_bytes(body) {
        Ok(message) => match postcard::to_stdvec(&handler(message).await) {
            Ok(bytes) => bytes.into_response(),
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        },
        Err(error) => (StatusCode::BAD_REQUEST, error.to_string()).into_response(),
    }
}

async fn handle_start_election(State(node): State<ClusterNode>) -> Response {
    if node.is_active_leader() {
        return StatusCode::OK.into_response();
    }
    match node.raft.trigger().elect().await {
        Ok(()) => StatusCode::OK.into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

async fn handle_read_index(State(node): State<ClusterNode>) -> Response {
    match node.raft.get_read_log_id().await {
        Ok((read, _)) => read.map_or(0, |id| id.index).to_string().into_response(),
        Err(error) => (StatusCode::SERVICE_UNAVAILABLE, error.to_string()).into_response(),
    }
}

/// Delays all requests while the node is paused, and rejects those that don't come from a node of
/// the cluster. Without this check, any web page could get requests processed on this port.
pub async fn peer_access_middleware(
    State(node): State<ClusterNode>,
    request: Request,
    next: Next,
) -> Response {
    node.peers.pause_gate.wait_until_open().await;
    let response = match reject_unless_peer(&node, request.headers()) {
        Some(rejection) => rejection,
        None => next.run(request).await,
    };
    node.peers.pause_gate.wait_until_open().await;
    response
}

fn reject_unless_peer(node: &ClusterNode, headers: &HeaderMap) -> Option<Response> {
    if !request::is_allowed_host(request::host_without_port(request::host_header(headers)), &[]) {
        node.metrics.record_rejection(RejectionReason::Host);
        let message = "The peer port accepts only requests to a loopback address";
        return Some(responses::text_response(StatusCode::MISDIRECTED_REQUEST, message));
    }
    if !node.secret.matches_headers(headers) {
        node.metrics.record_rejection(RejectionReason::Secret);
        let message = "The peer port is for the nodes of this cluster only";
        return Some(responses::text_response(StatusCode::FORBIDDEN, message));
    }
    None
}
