//! Admits a client's request by its API key, within the rate limits.

use std::time::Duration;

use axum::extract::Query;
use axum::http::header::{AUTHORIZATION, HeaderValue, RETRY_AFTER};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;

use super::namespace::Namespace;
use super::{api_key_record, responses};
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;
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
    let created_key = keys.iter().find(|key| api_key_record::is_created_key(key));
    let unauthorized = || {
        node.metrics.record_rejection(RejectionReason::Unauthorized);
        unauthorized_response(route)
    };
    // The root key has no record. A created key has one, and may not use the admin routes.
    let record = match (&node.flags.api_key, created_key) {
        (Some(root), _) if is_root(root) => None,
        (None, None) => None,
        (_, Some(key)) if !matches!(route, PublicRoute::Data(_, DataRouteKind::Admin)) => {
            Some(api_key_record::find_key(node, key).await.ok_or_else(unauthorized)?)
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
