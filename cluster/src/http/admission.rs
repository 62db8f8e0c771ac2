//! Admits a client's request by its API key, within the rate limits.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Query;
use axum::http::header::{AUTHORIZATION, HeaderValue, RETRY_AFTER};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};

use super::namespace::Namespace;
use super::responses;
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;
use crate::raft::state::Keyspace;
use crate::rate_limits::{RateLimiters, Rates};
use crate::route::{DataRouteKind, PublicRoute};
use crate::secret;

/// Checks the API key and the rate limits, and returns the key's namespace.
pub async fn admit(
    node: &ClusterNode,
    route: PublicRoute,
    keys: Vec<String>,
) -> Result<Namespace, Response> {
    if matches!(route, PublicRoute::Metrics | PublicRoute::Other | PublicRoute::Fault) {
        return Ok(Namespace::default());
    }
    let is_root = |root: &String| {
        keys.iter().any(|key| secret::constant_time_eq(key.as_bytes(), root.as_bytes()))
    };
    let created_key = keys.iter().find(|key| is_created_key(key));
    let unauthorized = || {
        node.metrics.record_rejection(RejectionReason::Unauthorized);
        unauthorized_response(route)
    };
    // The root key has no record. A created key has one, and may not use the admin routes.
    let record = match (&node.flags.api_key, created_key) {
        (Some(root), _) if is_root(root) => None,
        (None, None) => None,
        (_, Some(key)) if !matches!(route, PublicRoute::Data(_, DataRouteKind::Admin)) => {
            Some(find_key(node, key).await.ok_or_else(unauthorized)?)
        }
        _ => return Err(unauthorized()),
    };
    if let PublicRoute::Data(_, kind) = route {
        let check_key_rate = || record.as_ref()?.check_rate(&node.rate_limiters, kind);
        if let Some(wait) = node.rate_limiters.check_node(kind).or_else(check_key_rate) {
            node.metrics.record_rejection(RejectionReason::RateLimited);
            return Err(rate_limited_response(wait));
        }
    }
    Ok(record.map(|record| record.namespace()).unwrap_or_default())
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ApiKeyQuery {
    key: String,
    token: String,
}

/// The texts of a request that may be its API key.
pub fn provided_keys(route: PublicRoute, headers: &HeaderMap, uri: &Uri) -> Vec<String> {
    if let Some(provided) = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()) {
        return vec![provided.strip_prefix("Bearer ").unwrap_or(provided).into()];
    }
    if route != PublicRoute::Subscribe {
        return Vec::new();
    }
    // Browsers cannot set headers on a WebSocket. The key is accepted encoded or raw, because
    // decoding replaces the `+` of base64 keys by a space.
    let decoded = Query::<ApiKeyQuery>::try_from_uri(uri).map(|query| query.0).unwrap_or_default();
    let pairs = uri.query().unwrap_or_default().split('&').filter_map(|pair| pair.split_once('='));
    let raw = pairs.filter(|(name, _)| ["key", "token"].contains(name)).map(|(_, key)| key.into());
    [decoded.key, decoded.token].into_iter().chain(raw).collect()
}

/// 429. `Retry-After` has whole seconds, at least one.
fn rate_limited_response(wait: Duration) -> Response {
    let seconds = HeaderValue::from(wait.as_secs_f64().ceil().max(1.0) as u64);
    let rejection = responses::text_response(StatusCode::TOO_MANY_REQUESTS, "Too Many Requests");
    ([(RETRY_AFTER, seconds)], rejection).into_response()
}

fn unauthorized_response(route: PublicRoute) -> Response {
    match route {
        PublicRoute::Ping => responses::json_response(
            StatusCode::UNAUTHORIZED,
            &serde_json::json!({
                "error_type": "AUTHENTICATION_FAILED",
                "message": "Authentication failed. Invalid or missing API key."
            }),
        ),
        PublicRoute::Subscribe => {
            responses::text_response(StatusCode::UNAUTHORIZED, "Invalid or missing token")
        }
        _ => responses::text_response(StatusCode::UNAUTHORIZED, "Unauthorized"),
    }
}

/// Every key that the admin API creates begins with this.
pub const KEY_PREFIX: &str = "insi_fwit_";
/// insi's limits for a new key, per second.
const DEFAULT_DATA_RATE: f64 = 25.0;
const DEFAULT_EVENT_RATE: f64 = 10.0;

/// What the cluster stores about an API key that the admin API has created. The records are
/// replicated as values that no API key can address.
#[derive(Debug, Serialize, Deserialize)]
pub struct ApiKeyRecord {
    namespace: String,
    /// Per second. 0 means no limit.
    pub data_rate: f64,
    pub event_rate: f64,
}

impl ApiKeyRecord {
    pub fn with_default_rates(namespace: String) -> Self {
        Self { namespace, data_rate: DEFAULT_DATA_RATE, event_rate: DEFAULT_EVENT_RATE }
    }

    pub fn namespace(&self) -> Namespace {
        Namespace::with_id(&self.namespace)
    }

    /// Counts a request. If it exceeds the key's limit, returns how long to wait.
    fn check_rate(&self, limiters: &RateLimiters, kind: DataRouteKind) -> Option<Duration> {
        // Rounded up, because 0 would mean no limit.
        let rates =
            Rates { data: self.data_rate.ceil() as u32, events: self.event_rate.ceil() as u32 };
        limiters.check_key(&self.namespace, rates, kind)
    }
}

/// A record as this node has applied it.
#[derive(Debug)]
pub struct StoredRecord {
    /// The stored JSON, which a compare-and-swap must name.
    pub text: Arc<str>,
    pub record: ApiKeyRecord,
}

fn is_created_key(key: &str) -> bool {
    key.starts_with(KEY_PREFIX)
}

/// The key of an API key's record in the replicated state.
pub fn record_key(api_key: &str) -> Arc<str> {
    Namespace::with_id("keys").stored_key(api_key)
}

pub fn read_record(node: &ClusterNode, api_key: &str) -> Option<StoredRecord> {
    let text =
        node.machine.with_state(|state| state.get(Keyspace::Values, &record_key(api_key)))?;
    let record = serde_json::from_str(&text).ok()?;
    Some(StoredRecord { text, record })
}

/// Looks a second time after catching up, because a key may be so new that this node has not
/// applied it yet.
async fn find_key(node: &ClusterNode, api_key: &str) -> Option<ApiKeyRecord> {
    if let Some(stored) = read_record(node, api_key) {
        return Some(stored.record);
    }
    node.wait_until_up_to_date().await;
    read_record(node, api_key).map(|stored| stored.record)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_below_one_is_still_a_limit() {
        let record = ApiKeyRecord { namespace: "a".into(), data_rate: 0.5, event_rate: 0.5 };
        let limiters = RateLimiters::new(Rates { data: 0, events: 0 });
        assert!((0..100).any(|_| record.check_rate(&limiters, DataRouteKind::Event).is_some()));
    }
}
