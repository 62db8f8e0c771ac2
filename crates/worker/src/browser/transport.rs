//! Sends requests with the browser's `fetch`.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;

use fwit_engine::diagnostics::preflights::{
    DEFAULT_PREFLIGHT_AGE, PreflightCache, PreflightCacheLimits, is_webkit,
};
use fwit_engine::environment::{
    RedirectMode, TimingAvailability, Transport, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_plan::plan::{BaseUrl, ClusterConfig};
use fwit_plan::protocol::{EventStreamKind, EventSubscription, HttpMethod, RequestHeaders};
use fwit_plan::secret::{GatewayTokens, without_gateway_tokens};
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::{Micros, parse_decimal};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Headers, Performance};

use super::event_stream::{BrowserEventStream, HttpBodyEventStream, WebSocketEventStream};
use super::fetch_bridge::{FetchBridge, FetchRequest, FetchResponse};
use super::resource_timing::{ResourceTimingCollector, TrackedRequest};

thread_local! {
    static GATEWAY_TOKENS: RefCell<GatewayTokens> = RefCell::default();
}

/// They apply to the transports that are created afterwards.
pub fn set_gateway_tokens(tokens: GatewayTokens) {
    GATEWAY_TOKENS.set(tokens);
}

/// The browser's network. Clones share its requests and timings.
#[derive(Clone, Debug)]
pub struct FetchTransport {
    inner: Rc<FetchTransportState>,
}

#[derive(Debug)]
struct FetchTransportState {
    bridge: FetchBridge,
    performance: Performance,
    timings: Option<ResourceTimingCollector>,
    /// A query parameter that the nodes ignore. It makes equal URLs different.
    spare_parameter: Option<String>,
    /// The protocol's sets of headers, each created once.
    headers: RefCell<HashMap<u16, Headers>>,
    gateway_tokens: GatewayTokens,
    /// Base URLs in the browser's notation, with their tokens.
    bases: RefCell<HashMap<String, String>>,
    preflights: RefCell<PreflightModel>,
    /// Whether each request starts a trace. The header for that makes a preflight necessary.
    traces: bool,
}

impl FetchTransport {
    /// Creates a transport with the worker's `fetch`, for the requests of the cluster's protocol.
    pub fn new(performance: Performance, cluster: &ClusterConfig) -> FetchTransport {
        let protocol = &*cluster.protocol;
        let parameter = protocol.cache_busting_parameter().map(ToString::to_string);
        let headers = RefCell::default();
        let bases = RefCell::default();
        let navigator = js_sys::Reflect::get(&js_sys::global(), &"navigator".into());
        let browser = navigator.and_then(|n| js_sys::Reflect::get(&n, &"userAgent".into()));
        let browser = browser.ok().and_then(|name| name.as_string()).unwrap_or_default();
        let timings = ResourceTimingCollector::observe(&performance, is_webkit(&browser)).ok();
        let location = js_sys::Reflect::get(&js_sys::global(), &"origin".into());
        let origin = location.ok().and_then(|o| o.as_string()).unwrap_or_default();
        let preflights = RefCell::new(PreflightModel::new(origin, &browser));
        let bridge = FetchBridge::new(cluster);
        FetchTransport {
            inner: Rc::new(FetchTransportState {
                bridge,
                performance,
                timings,
                spare_parameter: parameter,
                headers,
                gateway_tokens: GATEWAY_TOKENS.with_borrow(Clone::clone),
                bases,
                preflights,
                traces: cluster.traceparent,
            }),
        }
    }
}

impl FetchTransportState {
    /// Returns the whole URL. Its base has the browser's notation, so that timing entries are found
    /// by name.
    fn build_url(&self, base: &str, path: &str) -> String {
        let mut bases = self.bases.borrow_mut();
        if !bases.contains_key(base) {
            let normalized =
                web_sys::Url::new(base).map_or_else(|_| base.to_string(), |u| u.href());
            bases.insert(
                base.to_string(),
                self.gateway_tokens.add_to(normalized.trim_end_matches('/')),
            );
        }
        let normalized = bases.get(base).map_or(base, String::as_str);
        let mut url = String::with_capacity(normalized.len() + path.len() + 4);
        url.push_str(normalized);
        url.push_str(path);
        url
    }

    /// Returns the headers that the browser does not set itself. It sets the content type of a text
    /// body.
    fn cached_js_headers(&self, set: &RequestHeaders) -> Result<Option<Headers>, TransportError> {
        if set.list.is_empty() {
            return Ok(None);
        }
        let mut cache = self.headers.borrow_mut();
        if let Some(headers) = set.index.and_then(|index| cache.get(&index)) {
            return Ok(Some(headers.clone()));
        }
        let headers = Headers::new().map_err(|e| transport_error_from_js(&e))?;
        for (name, value) in &set.list {
            // The browser's message may quote an API key, so it is not shown.
            let invalid = |_| {
                TransportError::Network(format!(
                    "the header {name} contains a character that is not allowed in headers"
                ))
            };
            headers.set(name, value).map_err(invalid)?;
        }
        cache.extend(set.index.map(|index| (index, headers.clone())));
        Ok(Some(headers))
    }
}

impl Transport for FetchTransport {
    type Events = BrowserEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let inner = &*self.inner;
        let headers = inner.cached_js_headers(&call.request.headers)?;
        let url = inner.build_url(call.base, &call.request.path);
        // The browser caches a preflight only in the default cache mode. In that mode, a GET needs
        // a unique URL, or it would wait for the responses to others.
        let get = call.request.method == HttpMethod::Get;
        let unique_parameter =
            inner.spare_parameter.as_deref().filter(|_| get && (headers.is_some() || inner.traces));
        let allows_caching = !get || unique_parameter.is_some();
        let now = inner.performance.now();
        let tracked =
            inner.timings.as_ref().map(|t| t.track_request(url.clone(), unique_parameter, now));
        let request = FetchRequest {
            url: tracked.as_ref().map_or(url.as_str(), |i| i.name.as_str()),
            // `fetch.js` has the methods in the same order.
            method: call.request.method as u8,
            headers: headers.as_ref(),
            body: &call.request.body,
            binary_body: call.request.binary_body.as_deref(),
            captured_headers: &call.request.headers.captured,
            min_status_needing_text: call.text_statuses.lowest().unwrap_or(u16::MAX),
            follow: call.follows_any_redirect(),
            allows_caching,
            header_demand: call.header_demand,
        };
        let preflight = (inner.traces || !call.request.is_cors_simple())
            && inner.preflights.borrow_mut().predict(call.base, request.url, now, allows_caching);
        let response = inner.bridge.send(&request, call.progress).await;
        if response.redirect {
            return Ok(TransportResponse {
                redirect: true,
                preflight,
                network_timing: timing_availability(tracked),
                ..TransportResponse::default()
            });
        }
        let max_age = response.max_age.as_deref().and_then(parse_decimal).map(Micros::from_secs);
        if let Some(max_age) = max_age {
            inner.preflights.borrow_mut().record_max_age(call.base, max_age);
        }
        if response.status == 0 {
            let message = response.text.unwrap_or_else(|| "the browser gave no reason".into());
            return Err(TransportError::Network(message));
        }
        // Resource Timing has only the last hop of a followed redirect. The page's clock covers
        // all.
        let tracked = tracked.filter(|_| response.final_url.is_none());
        Ok(TransportResponse {
            max_age,
            preflight,
            network_timing: timing_availability(tracked),
            ..to_transport_response(call, response)
        })
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        self.inner.timings.as_ref().map(ResourceTimingCollector::drain_timings).unwrap_or_default()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> BrowserEventStream {
        let inner = &self.inner;
        let performance = inner.performance.clone();
        if stream.kind == EventStreamKind::Websocket {
            let url = inner.gateway_tokens.add_to(&base.to_websocket_url()) + &stream.path;
            let socket = WebSocketEventStream::open(&url, &stream.send, performance);
            return BrowserEventStream::Socket(socket);
        }
        let url = inner.build_url(&base.to_string(), &stream.path);
        let headers = inner.cached_js_headers(&stream.headers);
        BrowserEventStream::Body(HttpBodyEventStream::open(&url, headers, stream, performance))
    }
}

/// Ends the request. Its timing entry may still come.
fn timing_availability(tracked: Option<TrackedRequest>) -> TimingAvailability {
    tracked
        .map_or(TimingAvailability::Absent, |request| TimingAvailability::Pending(request.ticket))
}

/// Returns the browser's message for a failed fetch. It has no details, because the page may not
/// know them.
fn transport_error_from_js(error: &JsValue) -> TransportError {
    let message = error.dyn_ref::<js_sys::Error>().map(|e| String::from(e.message()));
    TransportError::Network(message.unwrap_or_else(|| "the browser gave no reason".into()))
}

/// Predicts the browser's CORS preflights. It does not report them, so a model of its cache
/// decides.
#[derive(Debug)]
struct PreflightModel {
    /// The page's own origin, which needs no preflights.
    page_origin: String,
    cache: PreflightCache,
    /// How long the responses of each base URL allow a preflight to be cached.
    max_ages: HashMap<String, Micros>,
}

impl PreflightModel {
    fn new(page_origin: String, user_agent: &str) -> PreflightModel {
        let cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(user_agent));
        PreflightModel { page_origin, cache, max_ages: HashMap::new() }
    }

    /// Records a request that needs a preflight, and returns whether the browser sends one.
    fn predict(&mut self, base: &str, url: &str, now_ms: f64, allows_caching: bool) -> bool {
        if self.is_page_origin(base) {
            return false;
        }
        let max_age = self.max_ages.get(base).copied().unwrap_or(DEFAULT_PREFLIGHT_AGE);
        !allows_caching
            || self.cache.record_request_and_check_miss(url, Micros::from_millis(now_ms), max_age)
    }

    fn record_max_age(&mut self, base: &str, max_age: Micros) {
        self.max_ages.insert(base.to_string(), max_age);
    }

    fn is_page_origin(&self, base: &str) -> bool {
        let path = base.strip_prefix(self.page_origin.as_str());
        path.is_some_and(|path| path.is_empty() || path.starts_with('/'))
    }
}

/// Converts what the node has sent. The caller adds the timing and the facts about the preflight.
fn to_transport_response(
    call: &TransportRequest<'_>,
    response: FetchResponse,
) -> TransportResponse {
    let retry_after_s = response
        .retry_after
        .and_then(|text| parse_decimal(&text).or_else(|| seconds_until_http_date(&text)));
    // A page can't read a redirect, so fwit-gateway replaces it, and reports "STATUS URL".
    let replaced_redirect =
        response.replaced_redirect.as_deref().filter(|_| call.redirects == RedirectMode::Manual);
    let (redirect_status, location) =
        replaced_redirect.and_then(|text| text.split_once(' ')).unzip();
    let header_names = call.request.headers.captured.iter().cloned();
    let headers =
        header_names.zip(response.captured_headers).filter(|(_, value)| !value.is_empty());
    TransportResponse {
        status: redirect_status.and_then(|status| status.parse().ok()).unwrap_or(response.status),
        location: location.map(|url| without_gateway_tokens(url).into()),
        bytes: response.text.as_ref().map_or(response.bytes, |text| text.len() as u64),
        text: response
            .text
            .filter(|_| call.text_statuses.contains(response.status))
            .map(Into::into),
        too_long: response.too_long,
        leader: response.leader.map(|url| without_gateway_tokens(&url).into()),
        leader_hint: response.leader_hint.map(Into::into),
        id: response.id.map(Into::into),
        all_headers: response.all_headers.map(Into::into),
        headers: Vec::from_iter(headers).into(),
        retry_after: retry_after_s.map(Micros::from_secs),
        final_url: response.final_url.map(Into::into),
        served_by: response.served_by.map(Into::into),
        ..TransportResponse::default()
    }
}

/// Returns the seconds until an HTTP date; 0 if it is in the past.
fn seconds_until_http_date(date: &str) -> Option<f64> {
    let ms = js_sys::Date::parse(date) - js_sys::Date::now();
    ms.is_finite().then(|| (ms / 1e3).max(0.0))
}
