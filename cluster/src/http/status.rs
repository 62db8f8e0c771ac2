//! The routes with which a node reports on itself: `ping`, `limits` and `/metrics`.

use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use serde_json::json;

use super::responses;
use crate::node::{ClusterNode, node_name};

/// The node's name and state, and its leader. `leader` is the leader's peer address, as in insi.
/// The fields from `leader_url` on are not in insi. `leader`, `leader_url` and `leader_node` are
/// empty while no leader is known, or its process is gone.
pub async fn handle_ping(State(node): State<ClusterNode>) -> Response {
    let view = node.leadership();
    let leader = view.reachable_leader();
    let status = match node.consensus_stop_reason() {
        Some(reason) => format!("stopped: {reason}"),
        None if view.leading && !view.has_quorum => "no majority".to_owned(),
        None => "ok".to_owned(),
    };
    let body = json!({
        "entity": "root",
        "leader": leader.map_or_else(String::new, |id| node.peers.peer_address(id).to_string()),
        "node-badge-id": format!("00000000-0000-4000-8000-{:012}", node.id),
        "status": status,
        "uptime": format!("{:.2}s", node.uptime().as_secs_f64()),
        "leader_url": leader.map_or_else(String::new, |id| node.flags.public_url(id)),
        "leader_node": leader.map_or_else(String::new, node_name),
        "role": view.role().name(),
        "node": node.name,
        "term": view.term,
        "caught_up": node.is_caught_up(),
        "faults": node.flags.faults,
    });
    responses::json_response(StatusCode::OK, &body)
}

/// Usage and limits. 0 means no limit; only the rates can have one.
pub async fn handle_usage_and_limits(State(node): State<ClusterNode>) -> Response {
    let usage = node.machine.clone_state().storage_usage();
    let body = json!({
        "usage": {
            "bytes_on_disk": usage.bytes_on_disk,
            "bytes_in_memory": usage.bytes_in_memory,
            "events_emitted": usage.events_emitted,
            "subscribers": node.metrics.subscribers.get(),
        },
        "max_limits": {
            "bytes_on_disk": 0,
            "bytes_in_memory": 0,
            "events_emitted": 0,
            "subscribers": 0,
            "rate_per_second_data_limit": node.flags.rate,
            "rate_per_second_event_limit": node.flags.event_rate,
        },
    });
    responses::json_response(StatusCode::OK, &body)
}

/// Prometheus text (OpenMetrics 1.0).
pub async fn handle_metrics(State(node): State<ClusterNode>) -> Response {
    let applied = node.raft.metrics().borrow().last_applied.map_or(0, |id| id.index);
    match node.metrics.encode_prometheus_text(node.leadership(), applied) {
        Ok(text) => {
            ([(CONTENT_TYPE, "application/openmetrics-text; version=1.0.0; charset=utf-8")], text)
                .into_response()
        }
        Err(error) => responses::text_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            format!("cannot encode the metrics: {error}"),
        ),
    }
}
