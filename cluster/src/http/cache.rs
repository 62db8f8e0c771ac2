//! `/db/api/v1/cache/{set,get,delete,setnx,cas,iterate/prefix}`: replicated like values.

use axum::body::Bytes;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;

use super::namespace::Namespace;
use super::request::{KeyQuery, PrefixQuery};
use super::{key_value, responses};
use crate::node::ClusterNode;
use crate::raft::state::Keyspace;

/// Sets a key.
pub async fn handle_set(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_set(&node, &namespace, Keyspace::Cache, &bytes).await
}

/// Removes a key.
pub async fn handle_delete(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_delete(&node, &namespace, Keyspace::Cache, &bytes).await
}

/// Sets a key only if it does not exist.
pub async fn handle_setnx(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_setnx(&node, &namespace, Keyspace::Cache, &bytes).await
}

/// Replaces the value if it is the expected one.
pub async fn handle_cas(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_cas(&node, &namespace, Keyspace::Cache, &bytes).await
}

/// Reads a key. Unlike the route for values, this returns empty values too.
pub async fn handle_get(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<KeyQuery>,
) -> Response {
    if query.key.is_empty() {
        return responses::bad_request("Missing key parameter");
    }
    match node
        .machine
        .with_state(|state| state.get(Keyspace::Cache, &namespace.stored_key(&query.key)))
    {
        Some(value) => responses::data_response(&*value),
        None => responses::not_found_response(),
    }
}

/// Lists keys as a plain array, or `null` if there are none.
pub async fn handle_list_keys(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<PrefixQuery>,
) -> Response {
    let page = query.into_page_with_defaults();
    let keys = node.machine.with_state(|s| {
        s.list_keys(Keyspace::Cache, &namespace.stored_key(&page.prefix), page.offset, page.limit)
    });
    responses::json_response(StatusCode::OK, &(!keys.is_empty()).then(|| namespace.own_keys(&keys)))
}
