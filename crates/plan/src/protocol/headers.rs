//! Checks the headers of a protocol, and knows those whose values fwit completes.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer};

use crate::secret::{has_placeholder, is_mask};

/// Headers that a browser does not let pages set (Fetch standard: forbidden request-headers), in
/// addition to those that begin with `proxy-` and `sec-`.
const FORBIDDEN_HEADERS: [&str; 21] = [
    "accept-charset",
    "accept-encoding",
    "access-control-request-headers",
    "access-control-request-method",
    "connection",
    "content-length",
    "cookie",
    "cookie2",
    "date",
    "dnt",
    "expect",
    "host",
    "keep-alive",
    "origin",
    "referer",
    "set-cookie",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "via",
];

/// Whether a browser forbids pages to set this header. `name` is in lower case.
pub fn is_forbidden_header(name: &str) -> bool {
    FORBIDDEN_HEADERS.contains(&name) || name.starts_with("proxy-") || name.starts_with("sec-")
}

/// Headers that describe the framing of a request, which the HTTP client chooses.
const FRAMING_HEADERS: [&str; 6] =
    ["content-length", "expect", "te", "trailer", "transfer-encoding", "upgrade"];

/// Checks that a header is valid in HTTP, and that fwit can send it. Returns one message per
/// problem.
pub fn header_problems(name: &str, value: &str) -> Vec<String> {
    let mut problems = Vec::new();
    let token = |b: u8| b.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&b);
    if name.is_empty() || !name.bytes().all(token) {
        problems.push(format!("“{name}” is not a valid header name"));
    }
    if value.chars().any(|c| c.is_control() || u32::from(c) > 0xff) {
        problems.push(
            "contains a character that is not allowed in a header: a line break, or one \
             outside Latin-1"
                .into(),
        );
    }
    if FRAMING_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
        problems.push(format!("“{name}” is for the HTTP client to set: leave it out"));
    }
    problems
}

/// The `user:password` of an `Authorization` header that is not yet encoded. Base64 has no colon.
pub(crate) fn plain_basic_credentials<'a>(name: &str, value: &'a str) -> Option<&'a str> {
    let pair = value.strip_prefix(BASIC_SCHEME)?;
    (name.eq_ignore_ascii_case("authorization") && pair.contains(':')).then_some(pair)
}

pub const BASIC_SCHEME: &str = "Basic ";

/// The value of `Authorization` for `user:password` (RFC 7617).
pub(super) fn encode_basic_credentials(pair: &str) -> String {
    format!("{BASIC_SCHEME}{}", STANDARD.encode(pair))
}

/// Reads a map of headers, and encodes Basic credentials that have no placeholder and no mask.
pub(super) fn deserialize_headers<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, String>, D::Error> {
    const DOLLAR: &str = "${$}";
    let mut headers = BTreeMap::<String, String>::deserialize(deserializer)?;
    for (name, value) in &mut headers {
        let pair = plain_basic_credentials(name, value);
        let is_complete = |pair: &&str| !has_placeholder(pair) && !pair.splitn(2, ':').any(is_mask);
        if let Some(pair) = pair.filter(is_complete) {
            *value = encode_basic_credentials(&pair.replace(DOLLAR, "$"));
        }
    }
    Ok(headers)
}

/// At the start of `Origin` or `Referer`, it stands for the origin of the node that gets the request.
pub const NODE_PLACEHOLDER: &str = "${node}";

/// What follows [`NODE_PLACEHOLDER`] in such a header. A browser sends its own header instead.
pub(super) fn path_on_node<'a>(name: &str, value: &'a str) -> Option<&'a str> {
    let names_page = ["origin", "referer"].iter().any(|known| name.eq_ignore_ascii_case(known));
    value.strip_prefix(NODE_PLACEHOLDER).filter(|_| names_page)
}

pub(super) fn find_header<'a>(headers: &'a [(String, String)], name: &str) -> Option<&'a str> {
    let (_, value) = headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name))?;
    Some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_invalid_and_forbidden_headers() {
        assert_eq!(header_problems("X-Consul-Token", "a b"), [""; 0]);
        for (name, value, expected) in [
            ("", "a", "not a valid header name"),
            ("a b", "a", "not a valid header name"),
            ("X", "a\nb", "line break"),
            ("X", "ключ", "Latin-1"),
            ("Content-Length", "1", "leave it out"),
        ] {
            let found = header_problems(name, value);
            assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
        }
    }
}
