//! The headers of HTTP messages.

use std::time::SystemTime;

use fwit_engine::environment::{HeaderDemand, TransportError};
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::RequestHeaders;
use fwit_quantities::units::{Micros, parse_decimal};
use http::header::{self, HeaderMap, HeaderName, HeaderValue};

/// The status and the headers of a response, where they have arrived.
#[derive(Debug)]
pub(crate) struct ResponseHead<'a> {
    pub status: u16,
    pub headers: &'a [httparse::Header<'a>],
    /// Bytes, if the head states them.
    pub body_length: Option<u64>,
}

impl<'a> ResponseHead<'a> {
    pub fn values(&self, name: &str) -> impl Iterator<Item = &'a [u8]> {
        let named = self.headers.iter().filter(|header| header.name.eq_ignore_ascii_case(name));
        named.map(|header| header.value)
    }

    /// The first value, if it is ASCII.
    pub fn text(&self, name: &str) -> Option<&'a str> {
        ascii_text(self.values(name).next()?)
    }

    /// Whether its body is so short that it usually comes with the head.
    pub fn has_short_body(&self) -> bool {
        self.body_length.is_some_and(|bytes| bytes < 10_000)
    }

    /// Lines of `name:value`.
    pub fn to_lines(&self) -> String {
        let mut lines = Vec::with_capacity(512);
        for httparse::Header { name, value } in self.headers.iter().take(HeaderDemand::MAX_HEADERS)
        {
            let value = value.get(..HeaderDemand::MAX_VALUE_BYTES).unwrap_or(value);
            for part in [name.as_bytes(), b":", value, b"\n"] {
                lines.extend_from_slice(part);
            }
        }
        String::from_utf8(lines)
            .unwrap_or_else(|invalid| String::from_utf8_lossy(invalid.as_bytes()).into())
    }

    /// How long `Retry-After` asks to wait: seconds, or until a date.
    pub fn retry_after(&self) -> Option<Micros> {
        let text = self.text("retry-after")?;
        parse_decimal(text).map(Micros::from_secs).or_else(|| {
            let until = httpdate::parse_http_date(text).ok()?;
            let left = until.duration_since(SystemTime::now()).unwrap_or_default();
            Some(Micros::from_secs(left.as_secs_f64()))
        })
    }
}

pub(crate) fn ascii_text(value: &[u8]) -> Option<&str> {
    str::from_utf8(value).ok().filter(|text| text.is_ascii())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ContentCoding {
    Gzip,
    Deflate,
    Brotli,
    Zstd,
}

impl ContentCoding {
    /// Those in a value of `Content-Encoding`, in the order in which they were applied. As in a
    /// browser, an unknown name such as `UTF-8` stands for no coding.
    pub fn list(value: &[u8]) -> impl Iterator<Item = ContentCoding> {
        use ContentCoding::{Brotli, Deflate, Gzip, Zstd};
        value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii).filter_map(|name| {
            let is_named =
                |coding: &ContentCoding| name.eq_ignore_ascii_case(coding.name().as_bytes());
            let alias = || name.eq_ignore_ascii_case(b"x-gzip").then_some(Gzip);
            [Gzip, Deflate, Brotli, Zstd].into_iter().find(is_named).or_else(alias)
        })
    }

    pub fn name(self) -> &'static str {
        match self {
            ContentCoding::Gzip => "gzip",
            ContentCoding::Deflate => "deflate",
            ContentCoding::Brotli => "br",
            ContentCoding::Zstd => "zstd",
        }
    }
}

/// The headers that are read from every response. One pass over a response's few headers costs less
/// than looking up each name.
#[derive(Debug, Default)]
pub(crate) struct ResponseHeaders<'a> {
    /// How long the node keeps an idle connection open (`Keep-Alive: timeout=5`).
    pub(crate) keep_alive_timeout: Option<Micros>,
    /// The longest duration in `Server-Timing`, which is that of the whole handler.
    pub(crate) server_time: Option<Micros>,
    pub(crate) is_compressed: bool,
    pub(crate) served_by: Option<&'a str>,
    pub(crate) request_id: Option<&'a str>,
}

impl<'a> ResponseHeaders<'a> {
    pub(crate) fn read(head: &ResponseHead<'a>, request_id_header: &str) -> ResponseHeaders<'a> {
        let mut found = ResponseHeaders::default();
        for httparse::Header { name, value } in head.headers {
            let text = || ascii_text(value);
            if name.eq_ignore_ascii_case("keep-alive") {
                found.keep_alive_timeout =
                    found.keep_alive_timeout.or_else(|| parse_keep_alive_timeout(text()?));
            } else if name.eq_ignore_ascii_case("server-timing") {
                found.server_time = found.server_time.max(text().and_then(longest_server_timing));
            } else if name.eq_ignore_ascii_case("content-encoding") {
                found.is_compressed |= ContentCoding::list(value).next().is_some();
            } else if name.eq_ignore_ascii_case("x-served-by") {
                found.served_by = found.served_by.or_else(text);
            }
            if name.eq_ignore_ascii_case(request_id_header) {
                found.request_id = found.request_id.or_else(text);
            }
        }
        found
    }
}

fn parse_keep_alive_timeout(value: &str) -> Option<Micros> {
    value
        .split(',')
        .find_map(|part| parse_decimal(part.trim().strip_prefix("timeout=")?))
        .map(Micros::from_secs)
}

fn longest_server_timing(value: &str) -> Option<Micros> {
    let parts = value.split([',', ';']);
    let ms =
        parts.filter_map(|part| parse_decimal(part.trim().strip_prefix("dur=")?.trim_matches('"')));
    ms.filter(|ms| *ms > 0.0).reduce(f64::max).map(Micros::from_millis)
}

const USER_AGENT_VALUE: HeaderValue =
    HeaderValue::from_static(concat!("fwit/", env!("CARGO_PKG_VERSION")));
/// The encodings that browsers accept where no proxy can be in between.
const ALL_ENCODINGS: &str = "gzip, deflate, br, zstd";
/// Those that they accept over plain HTTP to another machine.
const PROXY_SAFE_ENCODINGS: &str = "gzip, deflate";

/// The headers of a protocol's requests, as a browser sends them.
pub(crate) fn build_request_headers(
    header_set: &RequestHeaders,
    base: &BaseUrl,
    host: &HeaderValue,
    credentials: &[(String, String)],
) -> Result<HeaderMap, TransportError> {
    let mut headers = HeaderMap::new();
    headers.insert(header::HOST, host.clone());
    headers.insert(header::USER_AGENT, USER_AGENT_VALUE);
    headers.insert(header::ACCEPT, HeaderValue::from_static("*/*"));
    let encodings =
        if base.is_secure() || base.is_loopback() { ALL_ENCODINGS } else { PROXY_SAFE_ENCODINGS };
    headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(encodings));

    // A later header replaces an earlier one of the same name.
    let is_credential = |(name, _): &&(String, String)| header_set.credentials.contains(name);
    let of_sender = header_set.list.iter().filter(is_credential);
    let of_protocol = header_set.list.iter().filter(|header| !is_credential(header));
    for (name, value) in of_protocol.chain(credentials).chain(of_sender) {
        // The value may be the API key, so it is not shown.
        let invalid_header =
            || TransportError::Network(format!("the header {name} contains an invalid character"));
        let name = HeaderName::try_from(name).map_err(|_| invalid_header())?;
        // A client's own cookies add to those of the command line.
        let fixed_cookies = credentials.iter().find(|(other, fixed)| {
            name == header::COOKIE && other.eq_ignore_ascii_case("cookie") && fixed != value
        });
        let value =
            fixed_cookies.map_or_else(|| value.clone(), |(_, fixed)| format!("{fixed}; {value}"));
        // From bytes, because curl and browsers also send characters beyond ASCII.
        let value = HeaderValue::try_from(value.into_bytes()).map_err(|_| invalid_header())?;
        headers.insert(name, value);
    }
    Ok(headers)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inspect<R>(headers: &[(&str, &str)], read: impl Fn(&ResponseHead<'_>) -> R) -> R {
        let headers = Vec::from_iter(
            headers.iter().map(|(name, value)| httparse::Header { name, value: value.as_bytes() }),
        );
        read(&ResponseHead { status: 200, headers: &headers, body_length: None })
    }

    #[test]
    fn parses_retry_after_keep_alive_and_server_timing() {
        let retry_after = |value| inspect(&[("Retry-After", value)], |head| head.retry_after());
        assert_eq!(retry_after("2"), Some(Micros(2_000_000)));
        assert_eq!(retry_after("Wed, 21 Oct 2015 07:28:00 GMT"), Some(Micros::ZERO));
        assert_eq!(retry_after("soon"), None);
        let keep_alive = |value| {
            inspect(&[("Keep-Alive", value)], |head| {
                ResponseHeaders::read(head, "id").keep_alive_timeout
            })
        };
        assert_eq!(
            (keep_alive("max=9, timeout=5"), keep_alive("max=9")),
            (Some(Micros(5_000_000)), None)
        );
        let headers = [
            ("server-timing", "db;dur=2.5, app;desc=\"all\";dur=7, cache"),
            ("Server-Timing", "disk;dur=1"),
            ("x-request-id", "r1"),
        ];
        inspect(&headers, |head| {
            let found = ResponseHeaders::read(head, "X-Request-Id");
            assert_eq!((found.server_time, found.request_id), (Some(Micros(7_000)), Some("r1")));
        });
        assert_eq!(inspect(&[], |head| ResponseHeaders::read(head, "id").server_time), None);
    }
}
