//! Finds the URL to which a response redirects.

use fwit_plan::plan::BaseUrl;
use hyper::header::{self, HeaderMap};
use url::{Origin, Position, Url};

use super::request::OutgoingRequest;

/// The absolute URL to which a response redirects, if it does.
pub(super) fn redirect_url(
    status: u16,
    headers: &HeaderMap,
    outgoing: &OutgoingRequest<'_>,
) -> Option<String> {
    if !matches!(status, 301 | 302 | 303 | 307 | 308) {
        return None;
    }
    let location = String::from_utf8_lossy(headers.get(header::LOCATION)?.as_bytes());
    let mut sent_headers = outgoing.request.headers.list.iter();
    let host = sent_headers.find(|(name, _)| name.eq_ignore_ascii_case("host"));
    let host = host.map(|(_, host)| host.as_str());
    Some(resolve_redirect_url(&location, &outgoing.origin.address.base, outgoing.path, host))
}

/// The absolute URL for the `Location` header of a response, without credentials and fragment. An
/// invalid one is returned as it is. `host` is the request's own `Host` header, from which servers
/// build their URLs.
fn resolve_redirect_url(location: &str, from: &BaseUrl, path: &str, host: Option<&str>) -> String {
    let requested = Url::parse(&format!("{}{path}", from.origin()));
    let Ok(url) = requested.and_then(|requested| requested.join(location)) else {
        return location.into();
    };
    let scheme = if from.is_secure() { "https" } else { "http" };
    let named = host.and_then(|host| Url::parse(&format!("{scheme}://{host}")).ok());
    let is_named_host = named.is_some_and(|named| {
        let ports = [named.port_or_known_default(), Some(from.port())];
        (url.scheme(), url.host()) == (scheme, named.host())
            && ports.contains(&url.port_or_known_default())
    });
    match url.origin() {
        Origin::Opaque(_) => url[..Position::AfterQuery].into(),
        _ if is_named_host => {
            format!("{}{}", from.origin(), &url[Position::BeforePath..Position::AfterQuery])
        }
        origin => origin.ascii_serialization() + &url[Position::BeforePath..Position::AfterQuery],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_with_the_host_header_stays_at_the_node() {
        let from = BaseUrl::parse("http://a:81").unwrap();
        for (location, resolved) in [
            ("http://shop.test/x?y#z", "http://a:81/x?y"),
            ("http://shop.test:81/x", "http://a:81/x"),
            ("http://shop.test:82/x", "http://shop.test:82/x"),
            ("https://me:pw@shop.test/x", "https://shop.test/x"),
            ("app:done", "app:done"),
            ("http://", "http://"),
        ] {
            assert_eq!(resolve_redirect_url(location, &from, "/k", Some("shop.test")), resolved);
        }
    }
}
