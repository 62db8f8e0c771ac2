//! `/fault/{pause,resume,step-down,crash}`: only with `--faults` and POST. Pages may use it only
//! from `--page-origin`.

use std::time::Duration;

use axum::extract::{Path, Query, Request, State};
use axum::http::header::{HeaderValue, ORIGIN};
use axum::http::{Method, StatusCode};
use axum::response::Response;

use super::responses;
use crate::fault::Fault;
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;

/// Time limit for `step-down`. After that, the response is 504.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Whether an origin is the one given with `--page-origin`.
pub fn is_allowed_page_origin(node: &ClusterNode, origin: &HeaderValue) -> bool {
    node.flags.page_origin.as_deref().is_some_and(|page| page.as_bytes() == origin.as_bytes())
}

/// The response to a request that is refused, or is a preflight.
pub fn rejection_or_preflight_response(node: &ClusterNode, request: &Request) -> Option<Response> {
    if !node.flags.faults {
        return Some(responses::text_response(
            StatusCode::NOT_FOUND,
            "This node was started without --faults",
        ));
    }
    if request.headers().get(ORIGIN).is_some_and(|origin| !is_allowed_page_origin(node, origin)) {
        node.metrics.record_rejection(RejectionReason::Origin);
        return Some(responses::text_response(
            StatusCode::FORBIDDEN,
            "Pages of this origin may not use /fault",
        ));
    }
    if request.method() == Method::OPTIONS {
        return Some(responses::preflight_response(request.headers()));
    }
    (request.method() != Method::POST)
        .then(|| responses::text_response(StatusCode::METHOD_NOT_ALLOWED, "Use POST"))
}

#[derive(Debug, serde::Deserialize)]
pub struct FaultQuery {
    /// How long a pause lasts. Without it, the node waits for `resume`.
    for_ms: Option<u64>,
}

/// Injects a fault.
pub async fn handle_fault(
    State(node): State<ClusterNode>,
    Path(fault_name): Path<String>,
    Query(query): Query<FaultQuery>,
) -> Response {
    match Fault::from_name(&fault_name) {
        Some(Fault::Pause) => {
            node.pause(query.for_ms.map(Duration::from_millis)).await;
            responses::empty_response(StatusCode::OK)
        }
        Some(Fault::Resume) => {
            node.resume().await;
            responses::empty_response(StatusCode::OK)
        }
        Some(Fault::StepDown) => step_down(&node).await,
        Some(Fault::Crash) => std::process::abort(),
        None => responses::text_response(
            StatusCode::NOT_FOUND,
            "Faults are pause, resume, step-down and crash",
        ),
    }
}

async fn step_down(node: &ClusterNode) -> Response {
    if !node.is_active_leader() {
        return responses::text_response(StatusCode::CONFLICT, "This node is not the leader");
    }
    if node.flags.nodes == 1 {
        return responses::text_response(StatusCode::CONFLICT, "There is no other node to lead");
    }
    match tokio::time::timeout(STEP_DOWN_TIMEOUT, node.transfer_leadership()).await {
        Ok(()) => responses::empty_response(StatusCode::OK),
        Err(_) => {
            let message = format!(
                "Leadership did not move within {} s; this node is still the leader",
                STEP_DOWN_TIMEOUT.as_secs()
            );
            responses::text_response(StatusCode::GATEWAY_TIMEOUT, message)
        }
    }
}
