//! The middleware of the public port. Each request passes through the pause gate, host check,
//! preflight handling, API key check, rate limits, leader routing and service queue. Each response
//! gets CORS and timing headers, and is counted.

use std::time::Instant;

use axum::extract::{Request, State};
use axum::http::header::ORIGIN;
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;

use super::admission::{admit, provided_keys};
use super::leader_routing::{self, RequestDispatch, forward_to_leader};
use super::namespace::Namespace;
use super::request::{
    BODY_READ_TIMEOUT, buffer_body, host_header, host_without_port, is_allowed_host,
};
use super::responses::{self, add_served_by_and_timing};
use super::route_table::classify_path;
use super::{cors, fault};
use crate::metrics::{RejectionReason, RequestSource};
use crate::node::ClusterNode;
use crate::route::{DataRouteKind, PublicRoute};

/// The outermost layer of the public port.
pub async fn public_port_middleware(
    State(node): State<ClusterNode>,
    request: Request,
    next: Next,
) -> Response {
    let route = classify_path(request.uri().path());
    let origin = request.headers().get(ORIGIN).cloned();
    let counted = node.metrics.record_request(route, request.method(), RequestSource::client);
    let has_client_delay = !matches!(route, PublicRoute::Fault | PublicRoute::Metrics);
    if route != PublicRoute::Fault {
        node.peers.pause_gate.wait_until_open().await;
    }
    if has_client_delay {
        node.latency.wait_one_way().await;
        let stall = node.flags.rest_of_stall(node.id, node.uptime());
        if !stall.is_zero() {
            tokio::time::sleep(stall).await;
        }
    }
    let began = Instant::now();
    let mut response = check_and_dispatch(&node, route, request, next).await;
    let took = began.elapsed();
    if route != PublicRoute::Fault {
        // A pause that began during the request also delays the response.
        node.peers.pause_gate.wait_until_open().await;
        cors::allow_any_origin(response.headers_mut());
    } else if let Some(origin) =
        origin.filter(|origin| fault::is_allowed_page_origin(&node, origin))
    {
        cors::allow_origin(response.headers_mut(), &origin);
    }
    add_served_by_and_timing(response.headers_mut(), &node.name_header, took);
    node.metrics.record_response(counted, response.status(), took);
    if has_client_delay {
        node.latency.wait_one_way().await;
    }
    response
}

async fn check_and_dispatch(
    node: &ClusterNode,
    route: PublicRoute,
    request: Request,
    next: Next,
) -> Response {
    let early = reject_or_preflight(node, route, &request);
    // The body is read even if it is not used, so that the connection can be reused.
    let mut request = match (early, buffer_body(request, BODY_READ_TIMEOUT).await) {
        (None, Ok(request)) => request,
        (Some(response), _) | (None, Err(response)) => return response,
    };
    let keys = provided_keys(route, request.headers(), request.uri());
    match admit(node, route, keys).await {
        Ok(namespace) => drop(request.extensions_mut().insert(namespace)),
        Err(response) => return response,
    }
    let PublicRoute::Data(_, kind) = route else { return next.run(request).await };
    match leader_routing::route_request(node, kind, &request) {
        RequestDispatch::Local => {
            if kind == DataRouteKind::Read
                && let Err(response) = leader_routing::wait_for_fresh_read(node).await
            {
                return response;
            }
            serve_after_queueing(node, route, request, next).await
        }
        RequestDispatch::Respond(response) => {
            if response.status() == StatusCode::TEMPORARY_REDIRECT {
                node.latency.wait_for_redirect().await;
            }
            *response
        }
        RequestDispatch::Forward(leader) => forward_to_leader(node, leader, request).await,
    }
}

/// Waits in the queue of the node's server, and for the service time. Then processes the request.
async fn serve_after_queueing(
    node: &ClusterNode,
    route: PublicRoute,
    request: Request,
    next: Next,
) -> Response {
    if let PublicRoute::Data(_, kind) = route
        && let Some(served) = node.latency.enqueue(kind)
    {
        served.await;
    }
    next.run(request).await
}

/// The response to a request that is refused, or is a preflight. `None` if it is to be processed.
fn reject_or_preflight(
    node: &ClusterNode,
    route: PublicRoute,
    request: &Request,
) -> Option<Response> {
    let headers = request.headers();
    let host = host_header(headers);
    if !is_allowed_host(host_without_port(host), &node.flags.allow_host) {
        node.metrics.record_rejection(RejectionReason::Host);
        let message = format!(
            "{host:?} is not a name of this node; use localhost, or start it with --allow-host"
        );
        return Some(responses::text_response(StatusCode::MISDIRECTED_REQUEST, message));
    }
    if route == PublicRoute::Fault {
        return fault::rejection_or_preflight_response(node, request);
    }
    (request.method() == Method::OPTIONS).then(|| responses::preflight_response(headers))
}

/// The layer around data routes on the peer port: requests that other nodes forwarded. Those nodes
/// have already admitted them.
pub async fn forwarded_request_middleware(
    State(node): State<ClusterNode>,
    mut request: Request,
    next: Next,
) -> Response {
    let namespace = Namespace::from_forwarded(request.headers());
    request.extensions_mut().insert(namespace);
    let route = classify_path(request.uri().path());
    let counted = node.metrics.record_request(route, request.method(), RequestSource::peer);
    let began = Instant::now();
    let rejection = match route {
        PublicRoute::Data(_, kind) => leader_routing::reject_forwarded_if_unservable(&node, kind),
        _ => None,
    };
    let mut response = match rejection {
        Some(rejection) => rejection,
        None => serve_after_queueing(&node, route, request, next).await,
    };
    let took = began.elapsed();
    add_served_by_and_timing(response.headers_mut(), &node.name_header, took);
    node.metrics.record_response(counted, response.status(), took);
    response
}
