//! Shared by the value and the cache routes: bodies, queries and writes.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use serde::{Deserialize, Serialize};

use super::namespace::Namespace;
use super::{MAX_VALUE_BYTES, responses};
use crate::node::ClusterNode;
use crate::raft::state::{CommandOutcome, Keyspace, WriteCommand};

/// The scope of keys in conflict messages and event topics, which have insi's form `<scope>:<key>`.
pub const KEY_SCOPE: &str = "fwit";

/// The fields in the bodies of writes. As in Go, a missing field is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct WriteRequestBody {
    pub key: String,
    /// The value, or the step of a bump.
    pub value: String,
    /// The value that a cas expects.
    pub old_value: String,
    /// The value that a cas sets.
    pub new_value: String,
}

/// Reads the body of `route`, whatever its content type says, and checks its sizes.
pub fn parse_write_body(route: &str, bytes: &[u8]) -> Result<WriteRequestBody, Box<Response>> {
    let body: WriteRequestBody = serde_json::from_slice(bytes).map_err(|e| {
        Box::new(responses::bad_request(format!("Invalid JSON payload for {route}: {e}")))
    })?;
    if body.key.is_empty() {
        return Err(Box::new(responses::bad_request(format!(
            "Missing key in {route} request payload"
        ))));
    }
    if body.key.len() > MAX_VALUE_BYTES {
        return Err(Box::new(responses::bad_request("Key is too large")));
    }
    if [&body.value, &body.old_value, &body.new_value]
        .iter()
        .any(|value| value.len() > MAX_VALUE_BYTES)
    {
        return Err(Box::new(responses::bad_request("Value is too large")));
    }
    Ok(body)
}

/// `?key=`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct KeyQuery {
    pub key: String,
}

/// `?prefix=&offset=&limit=`. The numbers are text, so that an error can name the wrong parameter.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct PrefixQuery {
    prefix: String,
    offset: String,
    limit: String,
}

/// Selects a page of keys.
#[derive(Debug, PartialEq, Eq)]
pub struct KeyPageRequest {
    /// The prefix of the keys, without a `*` at its end.
    pub prefix: String,
    /// How many keys are skipped.
    pub offset: usize,
    /// Maximum number of keys in the result.
    pub limit: usize,
}

const DEFAULT_PAGE_SIZE: usize = 100;
const MAX_PAGE_SIZE: usize = 1000;

impl PrefixQuery {
    /// The page. Both numbers are required.
    pub fn try_into_page_request(self) -> Result<KeyPageRequest, Box<Response>> {
        let offset: i64 = self
            .offset
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid offset parameter")))?;
        let limit: i64 = self
            .limit
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid limit parameter")))?;
        Ok(clamped_page_request(self.prefix, offset, limit))
    }

    /// The page. A missing or invalid number gives the default.
    pub fn into_page_with_defaults(self) -> KeyPageRequest {
        clamped_page_request(
            self.prefix,
            self.offset.parse().unwrap_or(0),
            self.limit.parse().unwrap_or(0),
        )
    }
}

fn clamped_page_request(mut prefix: String, offset: i64, limit: i64) -> KeyPageRequest {
    if prefix.ends_with('*') {
        prefix.pop();
    }
    let limit = usize::try_from(limit)
        .ok()
        .filter(|limit| *limit > 0)
        .unwrap_or(DEFAULT_PAGE_SIZE)
        .min(MAX_PAGE_SIZE);
    KeyPageRequest { prefix, offset: usize::try_from(offset).unwrap_or(0), limit }
}

#[derive(Serialize)]
struct ValueResponseBody<'a> {
    data: &'a str,
}

/// `{"data":"v"}`.
pub fn value_response(value: &str) -> Response {
    responses::json_response(StatusCode::OK, &ValueResponseBody { data: value })
}

/// `{"data":[…]}`, or `{"data":null}` if there are no keys and `null_if_empty` is set.
pub fn key_list_response(keys: &[Arc<str>], null_if_empty: bool) -> Response {
    let data = if keys.is_empty() && null_if_empty {
        serde_json::Value::Null
    } else {
        serde_json::json!(keys)
    };
    responses::json_response(StatusCode::OK, &serde_json::json!({ "data": data }))
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_have_defaults_and_bounds() {
        let page = |offset, limit| clamped_page_request("p*".to_owned(), offset, limit);
        assert_eq!(
            page(-1, 0),
            KeyPageRequest { prefix: "p".to_owned(), offset: 0, limit: DEFAULT_PAGE_SIZE }
        );
        assert_eq!(page(2, 5000).limit, MAX_PAGE_SIZE);
    }

    #[test]
    fn invalid_bodies_get_bad_request() {
        assert!(parse_write_body("set", br#"{"key":"k"}"#).is_ok());
        for bad in [&b"{"[..], b"[]", br#"{"value":"v"}"#, br#"{"key":5}"#] {
            assert_eq!(parse_write_body("set", bad).unwrap_err().status(), StatusCode::BAD_REQUEST);
        }
    }
}
