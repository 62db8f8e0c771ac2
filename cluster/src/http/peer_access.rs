//! Keeps everyone but the nodes of this cluster from the peer port.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::Response;

use super::{host, responses};
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;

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
    if !host::is_allowed_host(host::host_without_port(host::host_header(headers)), &[]) {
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
