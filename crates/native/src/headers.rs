//! Headers of requests and responses.

use std::time::SystemTime;

use fwit_engine::environment::NoAnswer;
use fwit_model::plan::BaseUrl;
use fwit_model::protocol::HeaderSet;
use fwit_quantities::units::{Micros, decimal};
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};

const AGENT: HeaderValue = HeaderValue::from_static(concat!("fwit/", env!("CARGO_PKG_VERSION")));
/// The content type that a browser sends with a text body.
pub(crate) const TEXT: HeaderValue = HeaderValue::from_static("text/plain;charset=UTF-8");

/// The encodings that browsers accept: all where no proxy can be in between, and fewer otherwise.
const ENCODINGS: [&str; 2] = ["gzip, deflate", "gzip, deflate, br, zstd"];

/// The headers of a protocol's requests, as a browser sends them.
pub(crate) fn for_request(
    set: &HeaderSet,
    base: &BaseUrl,
    host: &HeaderValue,
    auth: Option<&(String, String)>,
) -> Result<HeaderMap, NoAnswer> {
    let mut all = HeaderMap::new();
    all.insert(header::HOST, host.clone());
    all.insert(header::USER_AGENT, AGENT);
    all.insert(header::ACCEPT, HeaderValue::from_static("*/*"));
    let encodings = ENCODINGS[usize::from(base.is_secure() || base.is_loopback())];
    all.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(encodings));
    let auth = auth.map(|(name, value)| (name, value));
    for (name, value) in set.list.iter().map(|(name, value)| (name, value)).chain(auth) {
        // The value may be the API key, so it is not shown.
        let wrong = || NoAnswer(format!("the header {name} holds a character that headers can't"));
        let name = HeaderName::try_from(name).map_err(|_| wrong())?;
        all.insert(name, HeaderValue::try_from(value).map_err(|_| wrong())?);
    }
    Ok(all)
}

/// A header's text.
pub(crate) fn text(headers: &HeaderMap, name: &str) -> Option<String> {
    Some(headers.get(name)?.to_str().ok()?.to_owned())
}

/// How long `Retry-After` asks to wait: seconds, or until a date.
pub(crate) fn retry_after(headers: &HeaderMap) -> Option<Micros> {
    let text = headers.get(header::RETRY_AFTER)?.to_str().ok()?;
    decimal(text).map(Micros::from_secs).or_else(|| {
        let until = httpdate::parse_http_date(text).ok()?;
        let left = until.duration_since(SystemTime::now()).unwrap_or_default();
        Some(Micros::from_secs(left.as_secs_f64()))
    })
}

/// How long a node keeps an idle connection open (`Keep-Alive: timeout=5`).
pub(crate) fn kept_open(headers: &HeaderMap) -> Option<Micros> {
    let mut parts = headers.get("keep-alive")?.to_str().ok()?.split(',');
    parts.find_map(|part| decimal(part.trim().strip_prefix("timeout=")?)).map(Micros::from_secs)
}

/// The longest duration of `Server-Timing`: that of the whole handler.
pub(crate) fn server_time(headers: &HeaderMap) -> Option<Micros> {
    let entries = headers.get_all("server-timing").iter().filter_map(|value| value.to_str().ok());
    let parts = entries.flat_map(|entry| entry.split([',', ';']));
    let ms = parts.filter_map(|part| decimal(part.trim().strip_prefix("dur=")?.trim_matches('"')));
    ms.filter(|ms| *ms > 0.0).reduce(f64::max).map(Micros::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(name: &'static str, value: &str) -> HeaderMap {
        HeaderMap::from_iter([(
            HeaderName::from_static(name),
            HeaderValue::from_str(value).unwrap(),
        )])
    }

    #[test]
    fn waits_and_times_are_read() {
        assert_eq!(retry_after(&with("retry-after", "2")), Some(Micros(2_000_000)));
        let past = with("retry-after", "Wed, 21 Oct 2015 07:28:00 GMT");
        assert_eq!(retry_after(&past), Some(Micros::ZERO));
        assert_eq!(retry_after(&with("retry-after", "soon")), None);
        assert_eq!(kept_open(&with("keep-alive", "max=9, timeout=5")), Some(Micros(5_000_000)));
        assert_eq!(kept_open(&with("keep-alive", "max=9")), None);
        let timing = with("server-timing", "db;dur=2.5, app;desc=\"all\";dur=7, cache");
        assert_eq!(server_time(&timing), Some(Micros(7_000)));
        assert_eq!(server_time(&HeaderMap::new()), None);
    }
}
