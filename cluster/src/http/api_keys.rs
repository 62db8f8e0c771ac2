//! `/db/api/v1/admin/{api/create,limits/set,api/delete}`: API keys with a namespace and rate limits
//! of their own. They are replicated as values that no API key can address.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::key_rate_limiters::{KeyLimit, KeyRateLimiters};
use super::namespace::Namespace;
use super::responses;
use super::route::DataRouteKind;
use crate::node::ClusterNode;
use crate::raft::state::{CommandOutcome, Keyspace, WriteCommand};

/// Every key that the admin API creates begins with this.
const KEY_PREFIX: &str = "insi_fwit_";
/// insi's limits for a new key, per second.
const DEFAULT_DATA_RATE: f64 = 25.0;
const DEFAULT_EVENT_RATE: f64 = 10.0;

#[derive(Debug, Serialize, Deserialize)]
pub struct ApiKeyRecord {
    namespace: String,
    data_rate: f64,
    event_rate: f64,
}

impl ApiKeyRecord {
    pub fn namespace(&self) -> Namespace {
        Namespace::with_id(&self.namespace)
    }

    /// Counts a request. If it exceeds the key's limit, returns how long to wait.
    pub fn check_rate(&self, limiters: &KeyRateLimiters, kind: DataRouteKind) -> Option<Duration> {
        let is_for_events = kind == DataRouteKind::Event;
        let rate = if is_for_events { self.event_rate } else { self.data_rate };
        // A rate of 0 means no limit.
        let per_second = NonZeroU32::new(rate as u32)?;
        limiters.check(KeyLimit { namespace: self.namespace.clone(), is_for_events, per_second })
    }
}

pub fn is_created_key(key: &str) -> bool {
    key.starts_with(KEY_PREFIX)
}

fn record_key(api_key: &str) -> Arc<str> {
    Namespace::with_id("keys").stored_key(api_key)
}

fn read_record(node: &ClusterNode, api_key: &str) -> Option<(Arc<str>, ApiKeyRecord)> {
    let text =
        node.machine.with_state(|state| state.get(Keyspace::Values, &record_key(api_key)))?;
    let record = serde_json::from_str(&text).ok()?;
    Some((text, record))
}

/// A key may be so new that this node has not applied it yet.
pub async fn find_key(node: &ClusterNode, api_key: &str) -> Option<ApiKeyRecord> {
    if let Some((_, record)) = read_record(node, api_key) {
        return Some(record);
    }
    node.wait_until_up_to_date().await;
    read_record(node, api_key).map(|(_, record)| record)
}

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
    let record =
        ApiKeyRecord { namespace, data_rate: DEFAULT_DATA_RATE, event_rate: DEFAULT_EVENT_RATE };
    let value = json!(record).to_string().into();
    submit(&node, WriteCommand::SetNx { space: Keyspace::Values, key: record_key(&key), value })
        .await?;
    Ok(responses::json_response(StatusCode::OK, &json!({ "key_name": key_name, "key": key })))
}

/// Limits that are left out stay as they are.
pub async fn handle_set_limits(State(node): State<ClusterNode>, bytes: Bytes) -> AdminResult {
    let AdminRequest { key, limits, .. } = parse_request(&bytes).map_err(|response| *response)?;
    let (old, mut record) = read_record(&node, &key).ok_or_else(unknown_key_response)?;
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
    let (_, record) = read_record(&node, &key).ok_or_else(unknown_key_response)?;
    submit(&node, WriteCommand::Delete { space: Keyspace::Values, key: record_key(&key) }).await?;
    submit(&node, WriteCommand::DeletePrefix { prefix: record.namespace().stored_key("") }).await?;
    Ok(responses::json_response(StatusCode::OK, &json!({ "success": "true" })))
}
