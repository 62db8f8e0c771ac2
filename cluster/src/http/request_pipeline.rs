//! The middleware of the public port. Each request passes through the pause gate, host check,
//! preflight handling, API key check, rate limits, leader routing and service queue. Each response
//! gets CORS and timing headers, and is counted.

use std::time::{Duration, Instant};

use axum::body::Body;
use axum::extract::{Query, Request, State};
use axum::http::header::{AUTHORIZATION, HeaderValue, ORIGIN, RETRY_AFTER};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use governor::clock::{Clock, DefaultClock};
use serde::Deserialize;

use super::api_keys;
use super::leader_routing::{self, RequestDispatch};
use super::namespace::Namespace;
use super::route::{DataRouteKind, PublicRoute};
use super::{MAX_BODY_BYTES, cors, fault, responses};
use crate::metrics::RequestSource;
use crate::node::ClusterNode;
use crate::secret;

/// Time limit for receiving the body of a request.
const BODY_READ_TIMEOUT: Duration = Duration::from_secs(30);

/// The outermost layer of the public port.
pub async fn public_port_middleware(
    State(node): State<ClusterNode>,
    request: Request,
    next: Next,
) -> Response {
    let route = PublicRoute::from_path(request.uri().path());
    let method = method_metric_label(request.method());
    let origin = request.headers().get(ORIGIN).cloned();
    node.metrics.record_request(route, RequestSource::client);
    let has_client_delay = !matches!(route, PublicRoute::Fault | PublicRoute::Metrics);
    if route != PublicRoute::Fault {
        node.peers.pause_gate.wait_until_open().await;
    }
    if has_client_delay {
        node.timer.sleep(node.client_one_way_delay).await;
    }
    let began = Instant::now();
    let mut response = check_and_dispatch(&node, route, request, next).await;
    let took = began.elapsed();
    if route != PublicRoute::Fault {
        // A pause that began during the request also delays the response.
        node.peers.pause_gate.wait_until_open().await;
        cors::allow_any_origin(response.headers_mut());
    } else if let Some(origin) =
        origin.filter(|origin| fault::is_allowed_page_origin(&node, origin))
    {
        cors::allow_origin(response.headers_mut(), &origin);
    }
    cors::add_served_by_and_timing(response.headers_mut(), &node.name_header, took);
    node.metrics.record_response(
        route,
        method,
        response.status().as_u16(),
        RequestSource::client,
        took,
    );
    if has_client_delay {
        node.timer.sleep(node.client_one_way_delay).await;
    }
    response
}

/// The layer around data routes on the peer port: requests that other nodes forwarded.
pub async fn forwarded_request_middleware(
    State(node): State<ClusterNode>,
    mut request: Request,
    next: Next,
) -> Response {
    let namespace = Namespace::from_forwarded(request.headers());
    request.extensions_mut().insert(namespace);
    let route = PublicRoute::from_path(request.uri().path());
    let method = method_metric_label(request.method());
    node.metrics.record_request(route, RequestSource::peer);
    let began = Instant::now();
    let rejection = match route {
        PublicRoute::Data(_, kind) => leader_routing::reject_forwarded_if_unservable(&node, kind),
        _ => None,
    };
    let mut response = match rejection {
        Some(rejection) => rejection,
        None => serve_after_queueing(&node, route, request, next).await,
    };
    let took = began.elapsed();
    cors::add_served_by_and_timing(response.headers_mut(), &node.name_header, took);
    node.metrics.record_response(
        route,
        method,
        response.status().as_u16(),
        RequestSource::peer,
        took,
    );
    response
}

async fn check_and_dispatch(
    node: &ClusterNode,
    route: PublicRoute,
    request: Request,
    next: Next,
) -> Response {
    let early = reject_or_preflight(node, route, &request);
    // The body is read even if it is not used, so that the connection can be reused.
    let mut request = match (early, buffer_body(request, BODY_READ_TIMEOUT).await) {
        (None, Ok(request)) => request,
        (Some(response), _) | (None, Err(response)) => return response,
    };
    let keys = provided_keys(route, request.headers(), request.uri());
    match admit(node, route, keys).await {
        Ok(namespace) => drop(request.extensions_mut().insert(namespace)),
        Err(response) => return response,
    }
    let PublicRoute::Data(_, kind) = route else { return next.run(request).await };
    match leader_routing::route_request(node, kind, &request) {
        RequestDispatch::Local => {
            if kind == DataRouteKind::Read
                && let Err(response) = leader_routing::wait_for_fresh_read(node).await
            {
                return response;
            }
            serve_after_queueing(node, route, request, next).await
        }
        RequestDispatch::Respond(response) => {
            if response.status() == StatusCode::TEMPORARY_REDIRECT {
                node.timer.sleep(node.redirect_delay).await;
            }
            *response
        }
        RequestDispatch::Forward(leader) => {
            leader_routing::forward_to_leader(node, leader, request).await
        }
    }
}

/// Reads the whole body of a request. The error is the response to one that is too large or too
/// slow.
async fn buffer_body(request: Request, time_limit: Duration) -> Result<Request, Response> {
    let (parts, body) = request.into_parts();
    match tokio::time::timeout(time_limit, axum::body::to_bytes(body, MAX_BODY_BYTES)).await {
        Ok(Ok(bytes)) => Ok(Request::from_parts(parts, Body::from(bytes))),
        Ok(Err(_)) => Err(responses::text_response(
            StatusCode::PAYLOAD_TOO_LARGE,
            "The body is too large, or incomplete",
        )),
        Err(_) => {
            let message = format!("The body did not arrive within {} s", time_limit.as_secs());
            Err(responses::text_response(StatusCode::REQUEST_TIMEOUT, message))
        }
    }
}

/// Waits in the queue of the node's server, and for the service time. Then processes the request.
async fn serve_after_queueing(
    node: &ClusterNode,
    route: PublicRoute,
    request: Request,
    next: Next,
) -> Response {
    if let PublicRoute::Data(_, kind) = route {
        let service = if kind == DataRouteKind::Read {
            node.read_service_time
        } else {
            node.write_service_time
        };
        if let Some(finishes_at) = node.service_queue.enqueue(Instant::now(), service) {
            node.timer.sleep_until(finishes_at).await;
        }
    }
    next.run(request).await
}

/// The response to a request that is refused, or is a preflight. `None` if it is to be processed.
fn reject_or_preflight(
    node: &ClusterNode,
    route: PublicRoute,
    request: &Request,
) -> Option<Response> {
    let headers = request.headers();
    let host = cors::host_header(headers);
    if !cors::is_allowed_host(cors::host_without_port(host), &node.flags.allow_host) {
        node.metrics.record_rejection("host");
        let message = format!(
            "{host:?} is not a name of this node; use localhost, or start it with --allow-host"
        );
        return Some(responses::text_response(StatusCode::MISDIRECTED_REQUEST, message));
    }
    if route == PublicRoute::Fault {
        return fault::rejection_or_preflight_response(node, request);
    }
    (request.method() == Method::OPTIONS).then(|| responses::preflight_response(headers))
}

/// Checks the API key and the rate limits, and returns the key's namespace.
async fn admit(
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
    let created_key = keys.iter().find(|key| api_keys::is_created_key(key));
    let unauthorized = || {
        node.metrics.record_rejection("unauthorized");
        unauthorized_response(route)
    };
    // The root key has no record. A created key has one, and may not use the admin routes.
    let record = match (&node.flags.api_key, created_key) {
        (Some(root), _) if is_root(root) => None,
        (None, None) => None,
        (_, Some(key)) if !matches!(route, PublicRoute::Data(_, DataRouteKind::Admin)) => {
            Some(api_keys::find_key(node, key).await.ok_or_else(unauthorized)?)
        }
        _ => return Err(unauthorized()),
    };
    if let PublicRoute::Data(_, kind) = route {
        let check_key_rate = || record.as_ref()?.check_rate(&node.key_limiters, kind);
        if let Some(wait) = check_node_rate(node, kind).or_else(check_key_rate) {
            node.metrics.record_rejection("ratelimited");
            return Err(rate_limited_response(wait));
        }
    }
    Ok(record.map(|record| record.namespace()).unwrap_or_default())
}

/// Counts a request. If it exceeds the node's limit, returns how long to wait.
fn check_node_rate(node: &ClusterNode, kind: DataRouteKind) -> Option<Duration> {
    let limit = if kind == DataRouteKind::Event { &node.event_limit } else { &node.data_limit };
    Some(limit.as_ref()?.check().err()?.wait_time_from(DefaultClock::default().now()))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ApiKeyQuery {
    key: String,
    token: String,
}

/// The texts of a request that may be its API key.
fn provided_keys(route: PublicRoute, headers: &HeaderMap, uri: &Uri) -> Vec<String> {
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

/// The method as a label. Unknown methods share one label, so that they can't add time series.
fn method_metric_label(method: &Method) -> &'static str {
    match method.as_str() {
        "GET" => "GET",
        "POST" => "POST",
        "PUT" => "PUT",
        "DELETE" => "DELETE",
        "PATCH" => "PATCH",
        "HEAD" => "HEAD",
        "OPTIONS" => "OPTIONS",
        _ => "OTHER",
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Bytes;
    use futures_util::{StreamExt, stream};

    use super::*;

    type BodyChunk = Result<Bytes, std::io::Error>;

    #[tokio::test]
    async fn buffers_complete_bodies_and_rejects_slow_or_large_ones() {
        let read = async |body: Body, time_limit| {
            let reading = buffer_body(Request::new(body), time_limit);
            tokio::time::timeout(BODY_READ_TIMEOUT, reading).await.expect("it comes to an end")
        };
        let first = || stream::once(async { BodyChunk::Ok(Bytes::from_static(b"ab")) });

        let buffered = read(Body::from_stream(first()), BODY_READ_TIMEOUT).await.unwrap();
        let bytes = axum::body::to_bytes(buffered.into_body(), MAX_BODY_BYTES).await.unwrap();
        assert_eq!(bytes, "ab");

        let stalled = first().chain(stream::pending());
        let slow = read(Body::from_stream(stalled), Duration::from_millis(1)).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);
        // The limit also applies if chunks keep trickling in.
        let trickle = stream::repeat(()).then(|()| async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            BodyChunk::Ok(Bytes::from_static(b"a"))
        });
        let time_limit = Duration::from_millis(50);
        let slow = read(Body::from_stream(trickle), time_limit).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);

        let large =
            read(Body::from(vec![0; MAX_BODY_BYTES + 1]), BODY_READ_TIMEOUT).await.unwrap_err();
        assert_eq!(large.status(), StatusCode::PAYLOAD_TOO_LARGE);
        let broken = first().chain(stream::once(async { Err(std::io::Error::other("gone")) }));
        assert!(read(Body::from_stream(broken), BODY_READ_TIMEOUT).await.is_err());
    }
}
