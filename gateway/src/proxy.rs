//! Forwards requests to nodes, and their responses to the page.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody};
use axum::http::header::{self, CONNECTION, HeaderName, HeaderValue, UPGRADE};
use axum::http::request::Parts;
use axum::http::uri::PathAndQuery;
use axum::http::{HeaderMap, Method, Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::Version;
use hyper::body::Incoming;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;

use crate::access::{AccessDenial, AccessPolicy, PathToken};
use crate::complete_body::CompleteHttp2Body;
use crate::flags::NodeConfig;
use crate::key::GatewayApiKey;
use crate::leader::{self, RedirectTarget};
use crate::response;
use crate::upstream::{self, UpstreamClient};
use crate::url_host::{http_origin, strip_port};

/// Maximum size of a request's path and headers.
const MAX_HEADER_BYTES: usize = 32 << 10;
/// A redirect's body is read up to this size, so that the connection can be reused.
const MAX_DRAIN_BYTES: usize = 64 << 10;
/// Time limit for reading an unused body.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);

/// Headers with which a server checks a browser's request. They are not forwarded: the gateway has
/// already checked them, and it is the node's client. Many nodes reject WebSockets from other
/// origins.
const BLOCKED_REQUEST_HEADERS: [HeaderName; 11] = [
    header::HOST,
    header::ORIGIN,
    header::REFERER,
    header::COOKIE,
    header::EXPECT,
    header::ACCESS_CONTROL_REQUEST_HEADERS,
    header::ACCESS_CONTROL_REQUEST_METHOD,
    HeaderName::from_static("sec-fetch-dest"),
    HeaderName::from_static("sec-fetch-mode"),
    HeaderName::from_static("sec-fetch-site"),
    HeaderName::from_static("sec-fetch-user"),
];

/// A node and its port on the gateway.
#[derive(Debug, Clone)]
pub(crate) struct ProxiedNode {
    pub node: NodeConfig,
    /// The port at which the gateway serves it.
    pub port: u16,
}

impl ProxiedNode {
    /// The address of this node at the gateway. `host` is a name of this machine.
    pub fn gateway_url(&self, host: &str, policy: &AccessPolicy) -> String {
        http_origin(host, self.port) + policy.token.as_ref().map_or("", PathToken::as_path_prefix)
    }

    fn upstream_uri(&self, path: &PathAndQuery) -> Option<Uri> {
        let url = &self.node.url;
        let mut authority = url.host_str()?.to_owned();
        if let Some(port) = url.port() {
            authority = format!("{authority}:{port}");
        }
        let path = format!("{}{path}", leader::base_path(url));
        Uri::builder().scheme(url.scheme()).authority(authority).path_and_query(path).build().ok()
    }
}

/// The state that all requests share.
#[derive(Debug)]
pub(crate) struct GatewayState {
    /// The nodes, in the order of their flags.
    pub nodes: Vec<ProxiedNode>,
    /// Who may use it.
    pub policy: AccessPolicy,
    /// The cluster's key, if it has one.
    pub key: Option<GatewayApiKey>,
    /// Whether it is added only to requests without a key of their own.
    pub keeps_own_keys: bool,
    /// The connections to the nodes.
    pub upstream: UpstreamClient,
    pub body_limit_bytes: usize,
}

impl GatewayState {
    /// Handles a request for a node. `local_ip` is the address on which the request arrived.
    pub async fn handle_request(
        &self,
        proxied: &ProxiedNode,
        local_ip: IpAddr,
        request: Request<Incoming>,
    ) -> Response<Body> {
        let (head, body) = request.into_parts();
        let allowed_origin = self.policy.allowed_origin(&head.headers, local_ip);
        let mut upstream_time = Duration::ZERO;
        let result = match self.admit_request(&head, local_ip) {
            Ok(path) if head.method != Method::OPTIONS => {
                let request = Request::from_parts(head, body);
                self.forward_request(proxied, local_ip, &path, request, &mut upstream_time).await
            }
            early => {
                // Read the body to its end: many clients read the response only after they have
                // sent it.
                drain_body(body, self.body_limit_bytes).await;
                early.map(|_| response::preflight_response(&head.headers))
            }
        };
        let mut response = result.unwrap_or_else(|denial| {
            response::plain_text_response(denial.status, &self.redact_key(&denial.message))
        });
        if let Some(key) = &self.key {
            key.remove_headers_containing_key(response.headers_mut());
        }
        response::add_common_headers(response.headers_mut(), allowed_origin, upstream_time);
        response
    }

    fn redact_key(&self, text: &str) -> String {
        self.key.as_ref().map_or_else(|| text.to_owned(), |key| key.redact(text))
    }

    /// Checks a request, and returns the path for the node.
    fn admit_request(&self, head: &Parts, local_ip: IpAddr) -> Result<PathAndQuery, AccessDenial> {
        let path = self.policy.admit_request(head, local_ip)?;
        let lines = head.headers.iter().map(|(name, value)| name.as_str().len() + value.len());
        if lines.sum::<usize>() + path.as_str().len() > MAX_HEADER_BYTES {
            return Err(AccessDenial {
                status: StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
                message: format!("the URL and headers exceed {MAX_HEADER_BYTES} bytes"),
            });
        }
        let length = head.headers.get(header::CONTENT_LENGTH).and_then(|l| l.to_str().ok());
        if length.and_then(|l| l.parse::<usize>().ok()).is_some_and(|l| l > self.body_limit_bytes) {
            return Err(self.body_too_large_denial());
        }
        Ok(path)
    }

    fn body_too_large_denial(&self) -> AccessDenial {
        AccessDenial {
            status: StatusCode::PAYLOAD_TOO_LARGE,
            message: format!(
                "the body has more than {} MiB; start the gateway with a larger --body-limit",
                self.body_limit_bytes >> 20
            ),
        }
    }

    /// Forwards a request to the node. Sets `upstream_time` to the time until the response headers
    /// arrived.
    async fn forward_request(
        &self,
        proxied: &ProxiedNode,
        local_ip: IpAddr,
        path: &PathAndQuery,
        mut request: Request<Incoming>,
        upstream_time: &mut Duration,
    ) -> Result<Response<Body>, AccessDenial> {
        let Some(uri) = proxied.upstream_uri(path) else {
            let text = "the path can't be forwarded to the node".to_owned();
            return Err(AccessDenial { status: StatusCode::BAD_REQUEST, message: text });
        };
        let request_host = request.headers().get(header::HOST).cloned();
        let is_websocket = is_websocket_request(request.headers());
        let page = is_websocket.then(|| hyper::upgrade::on(&mut request));
        let sent = Instant::now();
        let result = self
            .upstream
            .send(self.build_upstream_request(request, uri.clone(), is_websocket), is_websocket);
        let result = result.await;
        *upstream_time = sent.elapsed();
        let mut response = result.map_err(|error| self.upstream_error_denial(proxied, &error))?;

        let status = response.status();
        if let Some(location) = leader::redirect_location(status, response.headers()).cloned() {
            drain_body(response.into_body(), MAX_DRAIN_BYTES).await;
            return self.not_leader_response(
                proxied,
                local_ip,
                request_host.as_ref(),
                &uri,
                (status, &location),
            );
        }
        let switched = status == StatusCode::SWITCHING_PROTOCOLS;
        match page {
            Some(page) if switched => spawn_tunnel(page, &mut response),
            _ if switched => {
                let text = format!("{} switched protocols unexpectedly", proxied.node.name);
                return Err(AccessDenial { status: StatusCode::BAD_GATEWAY, message: text });
            }
            _ => {}
        }
        let (head, body) = response.into_parts();
        let mut out = Response::new(match head.version {
            Version::HTTP_2 => Body::new(CompleteHttp2Body(body)),
            _ => Body::new(body),
        });
        *out.status_mut() = status;
        *out.headers_mut() = head.headers;
        strip_hop_by_hop_headers(out.headers_mut(), switched);
        response::remove_blocked_upstream_headers(out.headers_mut());
        Ok(out)
    }

    fn build_upstream_request(
        &self,
        request: Request<Incoming>,
        uri: Uri,
        is_websocket: bool,
    ) -> Request<Body> {
        let (head, body) = request.into_parts();
        let body = if body.is_end_stream() {
            Body::empty()
        } else {
            Body::new(Limited::new(body, self.body_limit_bytes))
        };
        let mut request = Request::new(body);
        *request.method_mut() = head.method;
        let key_in_query = is_websocket.then(|| authorization_from_query(&uri)).flatten();
        *request.uri_mut() = uri;
        let headers = request.headers_mut();
        *headers = head.headers;
        strip_hop_by_hop_headers(headers, is_websocket);
        for name in BLOCKED_REQUEST_HEADERS {
            headers.remove(name);
        }
        if let Some(value) = key_in_query.filter(|_| self.keeps_own_keys) {
            headers.insert(header::AUTHORIZATION, value);
        }
        let is_added =
            |key: &&GatewayApiKey| !self.keeps_own_keys || !headers.contains_key(key.header_name());
        if let Some(key) = self.key.as_ref().filter(is_added) {
            key.add_to_headers(headers);
        }
        request
    }

    /// The error response for a request to which the node did not respond.
    fn upstream_error_denial(
        &self,
        proxied: &ProxiedNode,
        error: &hyper_util::client::legacy::Error,
    ) -> AccessDenial {
        if upstream::error_chain(error).any(<dyn std::error::Error>::is::<LengthLimitError>) {
            return self.body_too_large_denial();
        }
        let failure = if error.is_connect() { "can't be reached" } else { "closed the connection" };
        let ProxiedNode { node, .. } = proxied;
        let origin = node.url.origin().ascii_serialization();
        let advice = self
            .upstream
            .certificate_advice()
            .map(|advice| format!(": {advice}. It"))
            .unwrap_or_default();
        let text = format!(
            "{} ({origin}){advice} {failure}: {}",
            node.name,
            upstream::describe_request_error(error)
        );
        AccessDenial { status: StatusCode::BAD_GATEWAY, message: text }
    }

    /// The response that replaces a redirect.
    fn not_leader_response(
        &self,
        proxied: &ProxiedNode,
        local_ip: IpAddr,
        request_host: Option<&HeaderValue>,
        request_uri: &Uri,
        (status, location): (StatusCode, &HeaderValue),
    ) -> Result<Response<Body>, AccessDenial> {
        let invalid_url = || AccessDenial {
            status: StatusCode::BAD_GATEWAY,
            message: format!("{} redirects to an invalid HTTP URL", proxied.node.name),
        };
        let location = location.to_str().map_err(|_| invalid_url())?;
        let request_url = request_uri.to_string();
        let nodes = self.nodes.iter().map(|proxied| &proxied.node.url);
        let target = leader::resolve_redirect_target(nodes, &request_url, location);

        let (leader, path) = match target.ok_or_else(invalid_url)? {
            RedirectTarget::Node(index) => {
                let target = self.nodes.get(index).ok_or_else(invalid_url)?;
                let url = target.gateway_url(own_host_name(request_host, local_ip), &self.policy);
                (url, leader::path_at_node(&target.node.url, &request_url, location))
            }
            RedirectTarget::Origin(origin) => (origin, Some(String::new())),
        };
        let leader = HeaderValue::try_from(leader).map_err(|_| invalid_url())?;

        let mut response = response::plain_text_response(response::NOT_LEADER_STATUS, "not leader");
        let redirect = path.and_then(|path| {
            HeaderValue::try_from(format!("{} {}{path}", status.as_u16(), leader.to_str().ok()?))
                .ok()
        });
        response.headers_mut().extend(redirect.map(|value| (response::REDIRECT_HEADER, value)));
        response.headers_mut().insert(response::LEADER_HEADER, leader);
        Ok(response)
    }
}

/// On loopback, the name is 127.0.0.1, as in the page's link. Otherwise it is the name that the
/// request used.
fn own_host_name(request_host: Option<&HeaderValue>, local_ip: IpAddr) -> &str {
    match request_host.and_then(|host| host.to_str().ok()) {
        Some(host) if !local_ip.is_loopback() => strip_port(host),
        _ => "127.0.0.1",
    }
}

/// A page can't set a header of a WebSocket, so it has a client's key in the parameter `key`.
fn authorization_from_query(uri: &Uri) -> Option<HeaderValue> {
    let mut pairs = url::form_urlencoded::parse(uri.query()?.as_bytes());
    let (_, key) = pairs.find(|(name, _)| name == "key")?;
    let mut value = HeaderValue::try_from(format!("Bearer {key}").into_bytes()).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// Discards the rest of a body, up to `max_bytes` and for at most [`DRAIN_TIMEOUT`].
async fn drain_body(mut body: Incoming, max_bytes: usize) {
    let read = async {
        let mut seen = 0;
        while let (true, Some(Ok(frame))) = (seen <= max_bytes, body.frame().await) {
            seen += frame.data_ref().map_or(0, |data| data.len());
        }
    };
    // A body that is too slow only costs the reuse of its connection.
    let _ = tokio::time::timeout(DRAIN_TIMEOUT, read).await;
}

/// Headers that apply to one connection, not to the request.
const HOP_BY_HOP_HEADERS: [HeaderName; 8] = [
    CONNECTION,
    UPGRADE,
    HeaderName::from_static("keep-alive"),
    HeaderName::from_static("proxy-authorization"),
    HeaderName::from_static("proxy-connection"),
    HeaderName::from_static("te"),
    HeaderName::from_static("trailer"),
    HeaderName::from_static("transfer-encoding"),
];

fn is_websocket_request(headers: &HeaderMap) -> bool {
    let websocket = headers.get(UPGRADE).map(HeaderValue::as_bytes);
    connection_header_names(headers).any(|name| name == UPGRADE)
        && websocket.is_some_and(|kind| kind.eq_ignore_ascii_case(b"websocket"))
}

/// Removes the hop-by-hop headers. For a WebSocket, the two upgrade headers are set again. They
/// apply to one connection, so a proxy must not pass them on.
fn strip_hop_by_hop_headers(headers: &mut HeaderMap, is_websocket: bool) {
    let named: Vec<HeaderName> = connection_header_names(headers).collect();
    for name in named.iter().chain(&HOP_BY_HOP_HEADERS) {
        headers.remove(name);
    }
    if is_websocket {
        headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
        headers.insert(UPGRADE, HeaderValue::from_static("websocket"));
    }
}

/// The headers that `Connection` names.
fn connection_header_names(headers: &HeaderMap) -> impl Iterator<Item = HeaderName> {
    let lists = headers.get_all(CONNECTION).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).filter_map(|name| name.trim().parse().ok())
}

/// Copies bytes between the page and the node until both have closed, or one side fails.
fn spawn_tunnel(page: OnUpgrade, response: &mut Response<Incoming>) {
    let node = hyper::upgrade::on(response);
    tokio::spawn(async move {
        if let Ok((page, node)) = tokio::try_join!(page, node) {
            let mut page = TokioIo::new(page);
            let mut node = TokioIo::new(node);
            // If one side fails, the other is closed too.
            let _ = tokio::io::copy_bidirectional(&mut page, &mut node).await;
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header_map(list: &[(&'static str, &'static str)]) -> HeaderMap {
        list.iter()
            .map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value)))
            .collect()
    }

    #[test]
    fn strips_hop_by_hop_headers() {
        let mut all = header_map(&[
            ("connection", "close, X-One"),
            ("x-one", "1"),
            ("x-two", "2"),
            ("te", "trailers"),
            ("upgrade", "h2c"),
        ]);
        assert!(!is_websocket_request(&all));
        strip_hop_by_hop_headers(&mut all, false);
        assert_eq!(all, header_map(&[("x-two", "2")]));
    }

    #[test]
    fn websocket_upgrade_needs_both_headers() {
        let mut all =
            header_map(&[("connection", "keep-alive, Upgrade"), ("upgrade", "WebSocket")]);
        assert!(is_websocket_request(&all));
        assert!(!is_websocket_request(&header_map(&[("upgrade", "websocket")])));
        assert!(!is_websocket_request(&header_map(&[
            ("connection", "upgrade"),
            ("upgrade", "h2c")
        ])));
        strip_hop_by_hop_headers(&mut all, true);
        assert_eq!(all, header_map(&[("connection", "upgrade"), ("upgrade", "websocket")]));
    }
}
