//! Builds the headers of a request.

use fwit_engine::environment::TransportError;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::RequestHeaders;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};

const USER_AGENT_VALUE: HeaderValue =
    HeaderValue::from_static(concat!("fwit/", env!("CARGO_PKG_VERSION")));
/// The content type that a browser sends with a text body.
pub(crate) const TEXT_CONTENT_TYPE: HeaderValue =
    HeaderValue::from_static("text/plain;charset=UTF-8");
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
        headers.insert(name, HeaderValue::try_from(value).map_err(|_| invalid_header())?);
    }
    Ok(headers)
}
