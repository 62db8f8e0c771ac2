//! The writes that the value and the cache routes share.

use axum::http::StatusCode;
use axum::response::Response;

use super::namespace::Namespace;
use super::request::{WriteRequestBody, parse_write_body};
use super::responses;
use crate::node::ClusterNode;
use crate::raft::state::{CommandOutcome, Keyspace, WriteCommand};

/// The scope of keys in conflict messages and event topics, which have insi's form `<scope>:<key>`.
pub const KEY_SCOPE: &str = "fwit";

/// Submits a command on the values or the cache, and returns the response.
pub async fn submit_write(node: &ClusterNode, key: &str, command: WriteCommand) -> Response {
    match node.submitter.submit(command).await {
        Ok(CommandOutcome::Done) => responses::empty_response(StatusCode::OK),
        Ok(CommandOutcome::Exists) => responses::text_response(
            StatusCode::CONFLICT,
            format!("key '{KEY_SCOPE}:{key}' already exists"),
        ),
        Ok(CommandOutcome::Changed) => {
            responses::text_response(StatusCode::CONFLICT, "conflict: value has changed")
        }
        Ok(CommandOutcome::Missing) => {
            responses::text_response(StatusCode::PRECONDITION_FAILED, "key does not exist")
        }
        Ok(CommandOutcome::NotAnInteger) => {
            responses::bad_request("The existing value is not a valid integer, cannot bump.")
        }
        Err(error) => responses::submit_error_response(&error),
    }
}

/// `set` of either space.
pub async fn handle_set(
    node: &ClusterNode,
    namespace: &Namespace,
    space: Keyspace,
    bytes: &[u8],
) -> Response {
    match parse_write_body("set", bytes) {
        Ok(WriteRequestBody { key, value, .. }) => {
            let command =
                WriteCommand::Set { space, key: namespace.stored_key(&key), value: value.into() };
            submit_write(node, &key, command).await
        }
        Err(response) => *response,
    }
}

/// `delete` of either space.
pub async fn handle_delete(
    node: &ClusterNode,
    namespace: &Namespace,
    space: Keyspace,
    bytes: &[u8],
) -> Response {
    match parse_write_body("delete", bytes) {
        Ok(WriteRequestBody { key, .. }) => {
            submit_write(
                node,
                &key,
                WriteCommand::Delete { space, key: namespace.stored_key(&key) },
            )
            .await
        }
        Err(response) => *response,
    }
}

/// `setnx` of either space.
pub async fn handle_setnx(
    node: &ClusterNode,
    namespace: &Namespace,
    space: Keyspace,
    bytes: &[u8],
) -> Response {
    match parse_write_body("setnx", bytes) {
        Ok(WriteRequestBody { key, value, .. }) => {
            let command =
                WriteCommand::SetNx { space, key: namespace.stored_key(&key), value: value.into() };
            submit_write(node, &key, command).await
        }
        Err(response) => *response,
    }
}

/// `cas` of either space.
pub async fn handle_cas(
    node: &ClusterNode,
    namespace: &Namespace,
    space: Keyspace,
    bytes: &[u8],
) -> Response {
    match parse_write_body("cas", bytes) {
        Ok(WriteRequestBody { key, old_value, new_value, .. }) => {
            let old = old_value.into();
            let new = new_value.into();
            submit_write(
                node,
                &key,
                WriteCommand::Cas { space, key: namespace.stored_key(&key), old, new },
            )
            .await
        }
        Err(response) => *response,
    }
}
