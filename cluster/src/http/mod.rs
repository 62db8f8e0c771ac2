//! The node's two ports. The public port serves insi's protocol; the peer port serves Raft and
//! forwarded requests. Consensus itself is in `raft`.
//!
//! Every response on the public port has CORS and timing headers. Tests with real sockets are in
//! `cluster/tests`.

mod admission;
mod api_key_record;
mod api_keys;
mod blobs;
mod byte_range;
mod cache;
mod cors;
mod event_stream;
mod events;
mod fault;
mod forwarded_requests;
mod forwarding;
mod host;
mod key_queries;
mod key_value;
mod leader_routing;
mod namespace;
mod peer_access;
mod raft_routes;
mod request_body;
mod request_pipeline;
mod responses;
mod route_table;
mod served_by;
mod status;
mod unavailable;
mod values;
mod write_body;

use axum::{Router, middleware};

use self::route_table::{data_routes, node_routes};
use crate::node::ClusterNode;

/// Largest body in bytes: enough for 1 MiB of value with every byte escaped, and the rest.
pub const MAX_BODY_BYTES: usize = 8 << 20;
/// Largest key, value or blob, in bytes.
pub const MAX_VALUE_BYTES: usize = 1 << 20;

/// The public port.
pub fn public_router(node: &ClusterNode) -> Router {
    data_routes(node).merge(node_routes(node)).fallback(responses::handle_unknown_route).layer(
        middleware::from_fn_with_state(node.clone(), request_pipeline::public_port_middleware),
    )
}

/// The peer port: for nodes of this cluster only. No CORS, no key.
pub fn peer_router(node: &ClusterNode) -> Router {
    let forwarded = data_routes(node).layer(middleware::from_fn_with_state(
        node.clone(),
        forwarded_requests::forwarded_request_middleware,
    ));
    raft_routes::raft_routes(node)
        .merge(forwarded)
        .layer(middleware::from_fn_with_state(node.clone(), peer_access::peer_access_middleware))
}
