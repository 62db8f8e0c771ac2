//! Headers of requests and responses.

use std::time::SystemTime;

use fwit_engine::environment::TransportError;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::RequestHeaders;
use fwit_quantities::units::{Micros, parse_decimal};
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};

const USER_AGENT_VALUE: HeaderValue =
    HeaderValue::from_static(concat!("fwit/", env!("CARGO_PKG_VERSION")));
/// The content type that a browser sends with a text body.
pub(crate) const TEXT_CONTENT_TYPE: HeaderValue =
    HeaderValue::from_static("text/plain;charset=UTF-8");

/// The encodings that browsers accept: all where no proxy can be in between, and fewer otherwise.
const ACCEPT_ENCODINGS: [&str; 2] = ["gzip, deflate", "gzip, deflate, br, zstd"];

/// The headers of a protocol's requests, as a browser sends them.
pub(crate) fn build_request_headers(
    header_set: &RequestHeaders,
    base: &BaseUrl,
    host: &HeaderValue,
    auth: Option<&(String, String)>,
) -> Result<HeaderMap, TransportError> {
    let mut headers = HeaderMap::new();
    headers.insert(header::HOST, host.clone());
    headers.insert(header::USER_AGENT, USER_AGENT_VALUE);
    headers.insert(header::ACCEPT, HeaderValue::from_static("*/*"));
    let encodings = ACCEPT_ENCODINGS[usize::from(base.is_secure() || base.is_loopback())];
    headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(encodings));
    let auth = auth.map(|(name, value)| (name, value));
    for (name, value) in header_set.list.iter().map(|(name, value)| (name, value)).chain(auth) {
        // The value may be the API key, so it is not shown.
        let invalid_header =
            || TransportError(format!("the header {name} contains an invalid character"));
        let name = HeaderName::try_from(name).map_err(|_| invalid_header())?;
        headers.insert(name, HeaderValue::try_from(value).map_err(|_| invalid_header())?);
    }
    Ok(headers)
}

pub(crate) fn header_as_string(headers: &HeaderMap, name: &str) -> Option<String> {
    Some(headers.get(name)?.to_str().ok()?.to_owned())
}

/// How long `Retry-After` asks to wait: seconds, or until a date.
pub(crate) fn parse_retry_after(headers: &HeaderMap) -> Option<Micros> {
    let text = headers.get(header::RETRY_AFTER)?.to_str().ok()?;
    parse_decimal(text).map(Micros::from_secs).or_else(|| {
        let until = httpdate::parse_http_date(text).ok()?;
        let left = until.duration_since(SystemTime::now()).unwrap_or_default();
        Some(Micros::from_secs(left.as_secs_f64()))
    })
}

/// How long a node keeps an idle connection open (`Keep-Alive: timeout=5`).
pub(crate) fn parse_keep_alive_timeout(headers: &HeaderMap) -> Option<Micros> {
    let mut parts = headers.get("keep-alive")?.to_str().ok()?.split(',');
    parts
        .find_map(|part| parse_decimal(part.trim().strip_prefix("timeout=")?))
        .map(Micros::from_secs)
}

/// The longest duration of `Server-Timing`: that of the whole handler.
pub(crate) fn longest_server_timing(headers: &HeaderMap) -> Option<Micros> {
    let entries = headers.get_all("server-timing").iter().filter_map(|value| value.to_str().ok());
    let parts = entries.flat_map(|entry| entry.split([',', ';']));
    let ms =
        parts.filter_map(|part| parse_decimal(part.trim().strip_prefix("dur=")?.trim_matches('"')));
    ms.filter(|ms| *ms > 0.0).reduce(f64::max).map(Micros::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn single_header(name: &'static str, value: &str) -> HeaderMap {
        HeaderMap::from_iter([(
            HeaderName::from_static(name),
            HeaderValue::from_str(value).unwrap(),
        )])
    }

    #[test]
    fn parses_retry_after_keep_alive_and_server_timing() {
        assert_eq!(parse_retry_after(&single_header("retry-after", "2")), Some(Micros(2_000_000)));
        let past = single_header("retry-after", "Wed, 21 Oct 2015 07:28:00 GMT");
        assert_eq!(parse_retry_after(&past), Some(Micros::ZERO));
        assert_eq!(parse_retry_after(&single_header("retry-after", "soon")), None);
        assert_eq!(
            parse_keep_alive_timeout(&single_header("keep-alive", "max=9, timeout=5")),
            Some(Micros(5_000_000))
        );
        assert_eq!(parse_keep_alive_timeout(&single_header("keep-alive", "max=9")), None);
        let timing = single_header("server-timing", "db;dur=2.5, app;desc=\"all\";dur=7, cache");
        assert_eq!(longest_server_timing(&timing), Some(Micros(7_000)));
        assert_eq!(longest_server_timing(&HeaderMap::new()), None);
    }
}
