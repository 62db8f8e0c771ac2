//! The node's two ports. The public port serves insi's protocol; the peer port serves Raft and
//! forwarded requests. Consensus itself is in `raft`.
//!
//! Every response on the public port has CORS and timing headers. Tests with real sockets are in
//! `cluster/tests`.

mod admission;
mod api_keys;
mod blobs;
mod cache;
mod cors;
mod events;
mod fault;
mod key_value;
mod leader_routing;
mod namespace;
mod peer_port;
mod request;
mod request_pipeline;
mod responses;
mod route_table;
mod status;
mod values;

use axum::{Router, middleware};

use self::route_table::{data_routes, node_routes};
use crate::node::ClusterNode;

/// Largest body in bytes: enough for 1 MiB of value with every byte escaped, and the rest.
const MAX_BODY_BYTES: usize = 8 << 20;
/// Largest key, value or blob, in bytes.
const MAX_VALUE_BYTES: usize = 1 << 20;

/// The public port.
pub(crate) fn public_router(node: &ClusterNode) -> Router {
    data_routes(node).merge(node_routes(node)).fallback(responses::handle_unknown_route).layer(
        middleware::from_fn_with_state(node.clone(), request_pipeline::public_port_middleware),
    )
}

/// The peer port: for nodes of this cluster only. No CORS, no key.
pub(crate) fn peer_router(node: &ClusterNode) -> Router {
    let forwarded = data_routes(node).layer(middleware::from_fn_with_state(
        node.clone(),
        request_pipeline::forwarded_request_middleware,
    ));
    peer_port::raft_routes(node)
        .merge(forwarded)
        .layer(middleware::from_fn_with_state(node.clone(), peer_port::peer_access_middleware))
}
