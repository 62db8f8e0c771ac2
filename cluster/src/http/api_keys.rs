//! `/db/api/v1/admin/{api/create,limits/set,api/delete}`: manages API keys with a namespace and
//! rate limits of their own.

use axum::body::Bytes;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use serde_json::json;

use super::admission::{ApiKeyRecord, KEY_PREFIX, StoredRecord, read_record, record_key};
use super::responses;
use crate::node::ClusterNode;
use crate::raft::state::{CommandOutcome, Keyspace, WriteCommand};

/// The fields in the bodies of all three routes.
#[derive(Default, Deserialize)]
#[serde(default)]
struct AdminRequest {
    key_name: String,
    #[serde(alias = "api_key")]
    key: String,
    limits: Limits,
}

/// insi's other limits are accepted, and have no effect.
#[derive(Default, Deserialize)]
struct Limits {
    rate_per_second_data_limit: Option<f64>,
    rate_per_second_event_limit: Option<f64>,
}

type AdminResult = Result<Response, Response>;

fn parse_request(bytes: &[u8]) -> Result<AdminRequest, Box<Response>> {
    serde_json::from_slice(bytes)
        .map_err(|error| Box::new(responses::bad_request(format!("Invalid JSON payload: {error}"))))
}

fn unknown_key_response() -> Response {
    responses::text_response(StatusCode::NOT_FOUND, "There is no such API key")
}

async fn submit(node: &ClusterNode, command: WriteCommand) -> Result<(), Response> {
    match node.submitter.submit(command).await {
        Ok(CommandOutcome::Done) => Ok(()),
        Ok(_) => {
            Err(responses::text_response(StatusCode::CONFLICT, "The API key has just been changed"))
        }
        Err(error) => Err(responses::submit_error_response(&error)),
    }
}

fn random_hex() -> Option<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).ok()?;
    Some(format!("{:032x}", u128::from_le_bytes(bytes)))
}

pub async fn handle_create(State(node): State<ClusterNode>, bytes: Bytes) -> AdminResult {
    let AdminRequest { key_name, .. } = parse_request(&bytes).map_err(|response| *response)?;
    if key_name.is_empty() {
        return Err(responses::bad_request("Missing key_name"));
    }
    let Some((secret, namespace)) = random_hex().zip(random_hex()) else {
        return Err(responses::text_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            "No random numbers",
        ));
    };
    let key = format!("{KEY_PREFIX}{secret}");
    let record = ApiKeyRecord::with_default_rates(namespace);
    let value = json!(record).to_string().into();
    submit(&node, WriteCommand::SetNx { space: Keyspace::Values, key: record_key(&key), value })
        .await?;
    Ok(responses::json_response(StatusCode::OK, &json!({ "key_name": key_name, "key": key })))
}

/// Limits that are left out stay as they are.
pub async fn handle_set_limits(State(node): State<ClusterNode>, bytes: Bytes) -> AdminResult {
    let AdminRequest { key, limits, .. } = parse_request(&bytes).map_err(|response| *response)?;
    let StoredRecord { text: old, mut record } =
        read_record(&node, &key).ok_or_else(unknown_key_response)?;
    record.data_rate = limits.rate_per_second_data_limit.unwrap_or(record.data_rate);
    record.event_rate = limits.rate_per_second_event_limit.unwrap_or(record.event_rate);
    let new = json!(record).to_string().into();
    submit(&node, WriteCommand::Cas { space: Keyspace::Values, key: record_key(&key), old, new })
        .await?;
    Ok(responses::json_response(StatusCode::OK, &json!({ "status": "ok" })))
}

/// Also deletes the key's data.
pub async fn handle_delete(State(node): State<ClusterNode>, bytes: Bytes) -> AdminResult {
    let AdminRequest { key, .. } = parse_request(&bytes).map_err(|response| *response)?;
    let StoredRecord { record, .. } = read_record(&node, &key).ok_or_else(unknown_key_response)?;
    submit(&node, WriteCommand::Delete { space: Keyspace::Values, key: record_key(&key) }).await?;
    submit(&node, WriteCommand::DeletePrefix { prefix: record.namespace().stored_key("") }).await?;
    Ok(responses::json_response(StatusCode::OK, &json!({ "success": "true" })))
}
