//! The responses to a request that the cluster can't process at the moment. The 503s are counted as
//! rejections.

use axum::http::StatusCode;
use axum::response::Response;

use super::responses;
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;

/// 503: no node leads.
pub fn no_leader_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::NoLeader);
    let message = "Failed to determine cluster leader for forwarding: no current leader";
    responses::text_response(StatusCode::SERVICE_UNAVAILABLE, message)
}

/// 503: this node leads, but can't reach a majority.
pub fn no_majority_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::NoMajority);
    responses::text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        "This node is the leader, but no majority of the nodes responds to it; nothing was changed",
    )
}

/// 503: this node no longer processes requests, and does not know the leader.
pub fn consensus_stopped_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::Stopped);
    let reason = node.consensus_stop_reason().unwrap_or_default();
    responses::text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        format!("This node's consensus has stopped ({reason}); fix the cause and restart it"),
    )
}

/// 503: this node has just started, and has not yet applied everything that was acknowledged.
pub fn catching_up_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::CatchingUp);
    responses::text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        "This node is catching up with the cluster; try again",
    )
}

/// 502: the leader is gone, or was replaced before it responded.
pub fn leader_unreachable_response() -> Response {
    responses::text_response(StatusCode::BAD_GATEWAY, "Failed to forward request to leader")
}
