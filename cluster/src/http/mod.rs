//! The node's two ports. The public port serves insi's protocol; the peer port serves Raft and
//! forwarded requests. Consensus itself is in `raft`.
//!
//! Every response on the public port has CORS and timing headers. Tests with real sockets are in
//! `cluster/tests`.

pub mod api_keys;
pub mod blobs;
pub mod cache;
pub mod cors;
pub mod events;
pub mod fault;
pub mod key_rate_limiters;
pub mod key_value;
pub mod leader_routing;
pub mod namespace;
pub mod peer;
pub mod request_pipeline;
pub mod responses;
pub mod route;
pub mod status;
pub mod values;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::middleware;
use axum::routing::any;

use crate::node::ClusterNode;

/// Largest body in bytes: enough for 1 MiB of value with every byte escaped, and the rest.
pub const MAX_BODY_BYTES: usize = 8 << 20;
/// Largest key, value or blob, in bytes.
pub const MAX_VALUE_BYTES: usize = 1 << 20;

/// The data routes, without middleware. Both ports serve them. As in insi, the method is not
/// checked, except for `events`.
fn data_routes(node: &ClusterNode) -> Router {
    let api_path = |path: &str| format!("/db/api/v1/{path}");
    Router::new()
        .route(&api_path("set"), any(values::handle_set))
        .route(&api_path("get"), any(values::handle_get))
        .route(&api_path("delete"), any(values::handle_delete))
        .route(&api_path("setnx"), any(values::handle_setnx))
        .route(&api_path("cas"), any(values::handle_cas))
        .route(&api_path("bump"), any(values::handle_increment))
        .route(&api_path("iterate/prefix"), any(values::handle_list_keys))
        .route(&api_path("cache/set"), any(cache::handle_set))
        .route(&api_path("cache/get"), any(cache::handle_get))
        .route(&api_path("cache/delete"), any(cache::handle_delete))
        .route(&api_path("cache/setnx"), any(cache::handle_setnx))
        .route(&api_path("cache/cas"), any(cache::handle_cas))
        .route(&api_path("cache/iterate/prefix"), any(cache::handle_list_keys))
        .route(&api_path("blob/set"), any(blobs::handle_set))
        .route(&api_path("blob/get"), any(blobs::handle_get))
        .route(&api_path("blob/delete"), any(blobs::handle_delete))
        .route(&api_path("blob/iterate/prefix"), any(blobs::handle_list_keys))
        .route(&api_path("events"), any(events::handle_publish))
        .route(&api_path("admin/api/create"), any(api_keys::handle_create))
        .route(&api_path("admin/limits/set"), any(api_keys::handle_set_limits))
        .route(&api_path("admin/api/delete"), any(api_keys::handle_delete))
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
        .with_state(node.clone())
}

/// The public port.
pub fn public_router(node: &ClusterNode) -> Router {
    let node_routes = Router::new()
        .route("/db/api/v1/events/subscribe", any(events::handle_subscribe))
        .route("/db/api/v1/ping", any(status::handle_ping))
        .route("/ping", any(status::handle_ping))
        .route("/db/api/v1/limits", any(status::handle_usage_and_limits))
        .route("/metrics", any(status::handle_metrics))
        .route("/fault/{what}", any(fault::handle_fault))
        .with_state(node.clone());
    data_routes(node).merge(node_routes).fallback(responses::handle_unknown_route).layer(
        middleware::from_fn_with_state(node.clone(), request_pipeline::public_port_middleware),
    )
}

/// The peer port: for nodes of this cluster only. No CORS, no key.
pub fn peer_router(node: &ClusterNode) -> Router {
    let forwarded = data_routes(node).layer(middleware::from_fn_with_state(
        node.clone(),
        request_pipeline::forwarded_request_middleware,
    ));
    peer::raft_routes(node)
        .merge(forwarded)
        .layer(middleware::from_fn_with_state(node.clone(), peer::peer_access_middleware))
}
