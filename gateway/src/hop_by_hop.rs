//! The headers that apply to one connection, such as those that ask for a WebSocket. A proxy must
//! not pass them on.

use axum::http::HeaderMap;
use axum::http::header::{CONNECTION, HeaderName, HeaderValue, UPGRADE};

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

pub fn is_websocket_request(headers: &HeaderMap) -> bool {
    let websocket = headers.get(UPGRADE).map(HeaderValue::as_bytes);
    connection_header_names(headers).any(|name| name == UPGRADE)
        && websocket.is_some_and(|kind| kind.eq_ignore_ascii_case(b"websocket"))
}

/// Removes the hop-by-hop headers. For a WebSocket, the two upgrade headers are set again.
pub fn strip_hop_by_hop_headers(headers: &mut HeaderMap, is_websocket: bool) {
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
