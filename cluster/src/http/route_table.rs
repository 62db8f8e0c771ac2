//! The paths of the node's HTTP API. Both the router and the classification of a request come from
//! here, so that they agree.

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::routing::{MethodRouter, any};

use super::{MAX_BODY_BYTES, api_keys, blobs, cache, events, fault, status, values};
use crate::node::ClusterNode;
use crate::route::DataRouteKind::{self, Admin, Event, Read, Write};
use crate::route::PublicRoute;

const API_PREFIX: &str = "/db/api/v1/";

/// A route that reads or changes the replicated state.
struct DataRoute {
    /// After [`API_PREFIX`].
    path: &'static str,
    metric_label: &'static str,
    kind: DataRouteKind,
    handler: fn() -> MethodRouter<ClusterNode>,
}

impl DataRoute {
    const fn new(
        path: &'static str,
        metric_label: &'static str,
        kind: DataRouteKind,
        handler: fn() -> MethodRouter<ClusterNode>,
    ) -> Self {
        Self { path, metric_label, kind, handler }
    }
}

/// As in insi, the method is not checked, except for `events`.
const DATA_ROUTES: [DataRoute; 21] = [
    DataRoute::new("set", "set", Write, || any(values::handle_set)),
    DataRoute::new("get", "get", Read, || any(values::handle_get)),
    DataRoute::new("delete", "delete", Write, || any(values::handle_delete)),
    DataRoute::new("setnx", "setnx", Write, || any(values::handle_setnx)),
    DataRoute::new("cas", "cas", Write, || any(values::handle_cas)),
    DataRoute::new("bump", "bump", Write, || any(values::handle_increment)),
    DataRoute::new("iterate/prefix", "iterate", Read, || any(values::handle_list_keys)),
    DataRoute::new("cache/set", "cache_set", Write, || any(cache::handle_set)),
    DataRoute::new("cache/get", "cache_get", Read, || any(cache::handle_get)),
    DataRoute::new("cache/delete", "cache_delete", Write, || any(cache::handle_delete)),
    DataRoute::new("cache/setnx", "cache_setnx", Write, || any(cache::handle_setnx)),
    DataRoute::new("cache/cas", "cache_cas", Write, || any(cache::handle_cas)),
    DataRoute::new("cache/iterate/prefix", "cache_iterate", Read, || any(cache::handle_list_keys)),
    DataRoute::new("blob/set", "blob_set", Write, || any(blobs::handle_set)),
    DataRoute::new("blob/get", "blob_get", Read, || any(blobs::handle_get)),
    DataRoute::new("blob/delete", "blob_delete", Write, || any(blobs::handle_delete)),
    DataRoute::new("blob/iterate/prefix", "blob_iterate", Read, || any(blobs::handle_list_keys)),
    DataRoute::new("events", "publish", Event, || any(events::handle_publish)),
    DataRoute::new("admin/api/create", "key_create", Admin, || any(api_keys::handle_create)),
    DataRoute::new("admin/limits/set", "key_limits", Admin, || any(api_keys::handle_set_limits)),
    DataRoute::new("admin/api/delete", "key_delete", Admin, || any(api_keys::handle_delete)),
];

/// The data routes, without middleware. Both ports serve them.
pub fn data_routes(node: &ClusterNode) -> Router {
    let mut router = Router::new();
    for route in &DATA_ROUTES {
        router = router.route(&format!("{API_PREFIX}{}", route.path), (route.handler)());
    }
    router.layer(DefaultBodyLimit::max(MAX_BODY_BYTES)).with_state(node.clone())
}

/// The routes that only the public port has. [`classify_path`] has a case for each.
pub fn node_routes(node: &ClusterNode) -> Router {
    Router::new()
        .route("/db/api/v1/events/subscribe", any(events::handle_subscribe))
        .route("/db/api/v1/ping", any(status::handle_ping))
        .route("/ping", any(status::handle_ping))
        .route("/db/api/v1/limits", any(status::handle_usage_and_limits))
        .route("/metrics", any(status::handle_metrics))
        .route("/fault/{what}", any(fault::handle_fault))
        .with_state(node.clone())
}

/// The route of a path.
pub fn classify_path(path: &str) -> PublicRoute {
    let Some(rest) = path.strip_prefix(API_PREFIX) else {
        return match path {
            "/metrics" => PublicRoute::Metrics,
            "/ping" => PublicRoute::Ping,
            _ if path.starts_with("/fault/") => PublicRoute::Fault,
            _ => PublicRoute::Other,
        };
    };
    match rest {
        "events/subscribe" => PublicRoute::Subscribe,
        "ping" => PublicRoute::Ping,
        "limits" => PublicRoute::Limits,
        _ => DATA_ROUTES
            .iter()
            .find(|route| route.path == rest)
            .map_or(PublicRoute::Other, |route| PublicRoute::Data(route.metric_label, route.kind)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_paths_to_routes() {
        assert_eq!(classify_path("/db/api/v1/set"), PublicRoute::Data("set", DataRouteKind::Write));
        assert_eq!(
            classify_path("/db/api/v1/cache/get"),
            PublicRoute::Data("cache_get", DataRouteKind::Read)
        );
        assert_eq!(
            classify_path("/db/api/v1/events"),
            PublicRoute::Data("publish", DataRouteKind::Event)
        );
        assert_eq!(classify_path("/db/api/v1/events/subscribe"), PublicRoute::Subscribe);
        assert_eq!(classify_path("/fault/crash"), PublicRoute::Fault);
        assert_eq!(classify_path("/set"), PublicRoute::Other);
        assert_eq!(classify_path("/db/api/v1/set/"), PublicRoute::Other);
    }
}
