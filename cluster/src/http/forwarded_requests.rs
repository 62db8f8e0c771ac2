//! The middleware for requests that another node has forwarded. That node has already admitted
//! them.

use std::time::Instant;

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;

use super::leader_routing;
use super::namespace::Namespace;
use super::request_pipeline::serve_after_queueing;
use super::route_table::classify_path;
use super::served_by::add_served_by_and_timing;
use crate::metrics::RequestSource;
use crate::node::ClusterNode;
use crate::route::PublicRoute;

/// The layer around data routes on the peer port: requests that other nodes forwarded.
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
