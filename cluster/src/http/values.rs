//! `/db/api/v1/{set,get,delete,setnx,cas,bump,iterate/prefix}`.

use axum::body::Bytes;
use axum::extract::{Query, State};
use axum::response::Response;

use super::namespace::Namespace;
use super::request::{KeyQuery, PrefixQuery, WriteRequestBody, parse_write_body};
use super::{key_value, responses};
use crate::node::ClusterNode;
use crate::raft::state::{Keyspace, WriteCommand};

/// Sets a key.
pub async fn handle_set(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_set(&node, &namespace, Keyspace::Values, &bytes).await
}

/// Removes a key.
pub async fn handle_delete(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_delete(&node, &namespace, Keyspace::Values, &bytes).await
}

/// Sets a key only if it does not exist.
pub async fn handle_setnx(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_setnx(&node, &namespace, Keyspace::Values, &bytes).await
}

/// Replaces the value if it is the expected one.
pub async fn handle_cas(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    key_value::handle_cas(&node, &namespace, Keyspace::Values, &bytes).await
}

/// Reads a key. As in insi, the response for an empty value is 404.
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
        .with_state(|state| state.get(Keyspace::Values, &namespace.stored_key(&query.key)))
    {
        Some(value) if !value.is_empty() => responses::data_response(&*value),
        _ => responses::not_found_response(),
    }
}

/// Adds to a number.
pub async fn handle_increment(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    match parse_write_body("bump", &bytes) {
        Ok(WriteRequestBody { key, value, .. }) => match value.parse() {
            Ok(by) => {
                key_value::submit_write(
                    &node,
                    &key,
                    WriteCommand::Bump { key: namespace.stored_key(&key), by },
                )
                .await
            }
            Err(_) => responses::bad_request("The value to bump by must be a valid integer."),
        },
        Err(response) => *response,
    }
}

/// Lists keys. Offset and limit are required. Without keys, the list is `null`.
pub async fn handle_list_keys(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<PrefixQuery>,
) -> Response {
    match query.try_into_page_request() {
        Ok(page) => {
            let keys = node.machine.with_state(|s| {
                s.list_keys(
                    Keyspace::Values,
                    &namespace.stored_key(&page.prefix),
                    page.offset,
                    page.limit,
                )
            });
            let keys = namespace.own_keys(&keys);
            responses::data_response((!keys.is_empty()).then_some(keys))
        }
        Err(response) => *response,
    }
}
