//! Converts a response of `fetch.js` to the engine's type.

use fwit_engine::environment::{RedirectMode, TransportRequest, TransportResponse};
use fwit_quantities::units::{Micros, parse_decimal};

use crate::browser::fetch_bridge::FetchResponse;

/// Converts what the node has sent. The caller adds the timing and the facts about the preflight.
pub(super) fn to_transport_response(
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
        location: location.map(Into::into),
        bytes: response.text.as_ref().map_or(response.bytes, |text| text.len() as u64),
        text: response.text.filter(|_| (call.wants_text)(response.status)),
        too_long: response.too_long,
        leader: response.leader,
        leader_hint: response.leader_hint,
        id: response.id,
        headers: headers.collect(),
        retry_after: retry_after_s.map(Micros::from_secs),
        final_url: response.final_url,
        served_by: response.served_by,
        ..TransportResponse::default()
    }
}

/// Returns the seconds until an HTTP date; 0 if it is in the past.
fn seconds_until_http_date(date: &str) -> Option<f64> {
    let ms = js_sys::Date::parse(date) - js_sys::Date::now();
    ms.is_finite().then(|| (ms / 1e3).max(0.0))
}
