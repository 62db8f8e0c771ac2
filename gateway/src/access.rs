//! Access control. The gateway adds the API key, so every request that it forwards acts with that
//! key.
//!
//! A request's host must be a name of this machine. Otherwise another site could point its own name
//! here (DNS rebinding). The request must also come from an allowed page: browsers send the page's
//! origin with every request whose response a script can read, and with every POST. A request
//! without an origin needs the token, and must not come from a page. A local program can forge an
//! origin, so a gateway with a key or a certificate always has a token.

use std::net::IpAddr;

use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::request::Parts;
use axum::http::uri::PathAndQuery;
use axum::http::{Method, StatusCode};

use fwit_plan::secret::GATEWAY_TOKEN_PREFIX;

use crate::url_host::{http_origin, ip_as_url_host, strip_port};

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Why a request is not forwarded.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AccessDenial {
    /// The status of the response.
    pub status: StatusCode,
    /// The body of the response.
    pub message: String,
}

/// Who may use the gateway.
#[derive(Debug, Clone, Default)]
pub(crate) struct AccessPolicy {
    /// Origins of pages, in the form that browsers send.
    pub origins: Vec<String>,
    /// The port of the page that the gateway serves.
    pub page_port: Option<u16>,
    /// Allowed host names besides those of loopback.
    pub hosts: Vec<String>,
    pub token: Option<PathToken>,
}

impl AccessPolicy {
    /// The origin of the requesting page, if it may use the gateway. That page may read the
    /// response.
    pub fn allowed_origin(&self, headers: &HeaderMap, local_ip: IpAddr) -> Option<HeaderValue> {
        let mut values = headers.get_all(header::ORIGIN).iter();
        let (origin, None) = (values.next()?, values.next()) else { return None };
        self.is_allowed_origin(origin.to_str().ok()?, local_ip).then(|| origin.clone())
    }

    /// Checks a request, and returns the path and query for the node, without the token.
    pub fn admit_request(
        &self,
        head: &Parts,
        local_ip: IpAddr,
    ) -> Result<PathAndQuery, AccessDenial> {
        self.check_host(head, local_ip)?;
        let headers = &head.headers;
        let has_origin = headers.contains_key(header::ORIGIN);
        if has_origin && self.allowed_origin(headers, local_ip).is_none() {
            let origin = headers.get(header::ORIGIN).and_then(|o| o.to_str().ok()).unwrap_or("");
            return Err(forbidden_denial(format!(
                "pages of {origin:?} may not use this gateway; if they should, start it with \
                 --allow-origin"
            )));
        }
        let path = request_path(head)?;
        let Some(token) = &self.token else {
            return if has_origin {
                Ok(path)
            } else {
                Err(forbidden_denial(
                    "the request has no Origin header; programs such as curl may use the gateway \
                     when it is started with --token",
                ))
            };
        };
        let Some(path) = token.strip_from(&path) else {
            return Err(forbidden_denial(
                "the token at the beginning of the path is missing or wrong; use the link or the \
                 addresses that the gateway has printed",
            ));
        };
        let site = headers.get(FETCH_SITE).map(HeaderValue::as_bytes);
        if !has_origin && site.is_some_and(|site| site != b"none") {
            return Err(forbidden_denial("the browser's request has no Origin header"));
        }
        Ok(path)
    }

    fn is_allowed_origin(&self, origin: &str, local_ip: IpAddr) -> bool {
        let served = self.page_port.is_some_and(|port| is_own_page(origin, port, local_ip));
        served || self.origins.iter().any(|allowed| allowed == origin)
    }

    /// Checks that the request's host is a name of this machine, which a foreign site can't have.
    fn check_host(&self, head: &Parts, local_ip: IpAddr) -> Result<(), AccessDenial> {
        let mut values = head.headers.get_all(header::HOST).iter();
        let host = values.next().and_then(|host| host.to_str().ok()).unwrap_or("");
        // If the request line has a whole URL, its host is checked too.
        let of_uri = head.uri.authority().map(|authority| authority.as_str());
        let is_allowed = values.next().is_none()
            && self.is_allowed_host(strip_port(host), local_ip)
            && of_uri.is_none_or(|name| self.is_allowed_host(strip_port(name), local_ip));
        if is_allowed {
            return Ok(());
        }
        Err(AccessDenial {
            status: StatusCode::MISDIRECTED_REQUEST,
            message: format!(
                "{host:?} is not a name of this gateway; use 127.0.0.1, or start it with \
                 --allow-host"
            ),
        })
    }

    fn is_allowed_host(&self, name: &str, local_ip: IpAddr) -> bool {
        let lower = name.to_ascii_lowercase();
        let lower = lower.strip_suffix('.').unwrap_or(&lower);
        names_local_address(lower, local_ip)
            || self.hosts.iter().any(|allowed| allowed.eq_ignore_ascii_case(lower))
    }
}

/// `OPTIONS *` has no path, and counts as a request for `/`.
fn request_path(head: &Parts) -> Result<PathAndQuery, AccessDenial> {
    match head.uri.path_and_query().filter(|path| path.as_str().starts_with('/')) {
        Some(path) => Ok(path.clone()),
        None if head.method == Method::OPTIONS => Ok(PathAndQuery::from_static("/")),
        None => Err(AccessDenial {
            status: StatusCode::BAD_REQUEST,
            message: "the request has no path".to_owned(),
        }),
    }
}

/// Whether a page at `origin` is the one that the gateway serves on `port`.
fn is_own_page(origin: &str, port: u16, local_ip: IpAddr) -> bool {
    let is_at = |host: &str| origin == http_origin(host, port);
    let is_at_local_address = || !local_ip.is_loopback() && is_at(&ip_as_url_host(local_ip));
    ["127.0.0.1", "localhost", "[::1]"].into_iter().any(is_at) || is_at_local_address()
}

fn forbidden_denial(text: impl Into<String>) -> AccessDenial {
    AccessDenial { status: StatusCode::FORBIDDEN, message: text.into() }
}

/// A path segment with the token. Every path must begin with it.
#[derive(Debug, Clone)]
pub(crate) struct PathToken(String);

impl PathToken {
    /// A token of 128 random bits.
    pub fn generate() -> anyhow::Result<Self> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes)
            .map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
        Ok(Self(
            bytes
                .iter()
                .fold(GATEWAY_TOKEN_PREFIX.to_owned(), |text, byte| format!("{text}{byte:02x}")),
        ))
    }

    pub fn as_path_prefix(&self) -> &str {
        &self.0
    }

    /// The path without the token, or `None` if it does not begin with the token.
    fn strip_from(&self, path: &PathAndQuery) -> Option<PathAndQuery> {
        let token = self.as_path_prefix();
        let (prefix, rest) = path.as_str().split_at_checked(token.len())?;
        // Constant time, so that the duration reveals nothing about the token.
        let differs = prefix.bytes().zip(token.bytes()).fold(0, |sum, (a, b)| sum | (a ^ b));
        if differs != 0 {
            return None;
        }
        match rest.bytes().next() {
            Some(b'/') => rest.parse().ok(),
            None | Some(b'?') => format!("/{rest}").parse().ok(),
            Some(_) => None,
        }
    }
}

/// Whether a name in lower case means the address on which a request arrived, independent of DNS.
/// On loopback, every name of loopback counts.
fn names_local_address(name: &str, local_ip: IpAddr) -> bool {
    let bare = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(name);
    let address: Option<IpAddr> = bare.parse().ok();
    if !local_ip.is_loopback() {
        return address == Some(local_ip);
    }
    address.is_some_and(|ip| ip.is_loopback())
        || name == "localhost"
        || name.ends_with(".localhost")
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use axum::http::Request;

    use super::*;

    const LOOPBACK_IP: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
    const LAN_IP: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 0, 0, 5));

    /// Returns the path to forward, or the status of the denial.
    fn admit_test_request(
        policy: &AccessPolicy,
        local_ip: IpAddr,
        path: &str,
        headers: &[(&str, &str)],
    ) -> Result<String, u16> {
        let mut request = Request::builder().uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let (head, ()) = request.body(()).unwrap().into_parts();
        let admitted = policy.admit_request(&head, local_ip);
        admitted.map(|path| path.to_string()).map_err(|denial| denial.status.as_u16())
    }

    fn policy_with_page_port() -> AccessPolicy {
        let origins = vec!["https://fwit.example".to_owned()];
        AccessPolicy {
            origins,
            page_port: Some(7200),
            hosts: vec!["box.lan".to_owned()],
            token: None,
        }
    }

    #[test]
    fn admits_only_local_host_names() {
        let admit_host = |local_ip, host: &str| {
            admit_test_request(
                &policy_with_page_port(),
                local_ip,
                "/a",
                &[("host", host), ("origin", "https://fwit.example")],
            )
        };
        for host in [
            "127.0.0.1:7201",
            "127.0.0.9",
            "localhost:1",
            "LOCALHOST.",
            "l3.localhost:7201",
            "[::1]:7201",
            "Box.lan",
        ] {
            assert_eq!(admit_host(LOOPBACK_IP, host), Ok("/a".to_owned()), "{host}");
        }
        for host in [
            "",
            "evil.test",
            "evil.test:7201",
            "localhost.evil.test",
            "xlocalhost",
            "127.0.0.1.evil.test",
            "10.0.0.5",
            "[::2]",
            "0.0.0.0",
        ] {
            assert_eq!(admit_host(LOOPBACK_IP, host), Err(421), "{host}");
        }
        assert_eq!(admit_host(LAN_IP, "10.0.0.5:7201"), Ok("/a".to_owned()));
        assert_eq!(admit_host(LAN_IP, "10.0.0.6"), Err(421));
        assert_eq!(admit_host(LAN_IP, "localhost"), Err(421));
        let origin = ("origin", "https://fwit.example");
        let both = [("host", "127.0.0.1"), ("host", "evil.test"), origin];
        assert_eq!(
            admit_test_request(&policy_with_page_port(), LOOPBACK_IP, "/a", &both),
            Err(421)
        );
        let whole = |url: &str| {
            admit_test_request(
                &policy_with_page_port(),
                LOOPBACK_IP,
                url,
                &[("host", "127.0.0.1"), origin],
            )
        };
        assert_eq!(whole("http://evil.test/a"), Err(421));
        assert_eq!(whole("http://127.0.0.1/a?b"), Ok("/a?b".to_owned()));
    }

    #[test]
    fn admits_only_allowed_origins() {
        let admit_origin = |local_ip, host: &str, origin: &str| {
            admit_test_request(
                &policy_with_page_port(),
                local_ip,
                "/a?b",
                &[("host", host), ("origin", origin)],
            )
        };
        for origin in [
            "https://fwit.example",
            "http://127.0.0.1:7200",
            "http://localhost:7200",
            "http://[::1]:7200",
        ] {
            assert_eq!(
                admit_origin(LOOPBACK_IP, "localhost", origin),
                Ok("/a?b".to_owned()),
                "{origin}"
            );
        }
        for origin in [
            "",
            "null",
            "http://evil.test",
            "http://fwit.example",
            "https://fwit.example:444",
            "http://127.0.0.1:7201",
            "http://127.0.0.1:72001",
            "http://127.0.0.1",
            "http://evil.test:7200",
            "http://10.0.0.5:7200",
            "http://127.0.0.2:7200",
            "https://fwit.example.evil.test",
        ] {
            assert_eq!(admit_origin(LOOPBACK_IP, "localhost", origin), Err(403), "{origin}");
        }
        assert_eq!(admit_origin(LAN_IP, "10.0.0.5", "http://10.0.0.5:7200"), Ok("/a?b".to_owned()));
        assert_eq!(admit_origin(LAN_IP, "10.0.0.5", "http://10.0.0.6:7200"), Err(403));
        let two =
            [("host", "localhost"), ("origin", "https://fwit.example"), ("origin", "http://evil")];
        assert_eq!(admit_test_request(&policy_with_page_port(), LOOPBACK_IP, "/a", &two), Err(403));
        let unserved = AccessPolicy { page_port: None, ..policy_with_page_port() };
        let page = [("host", "localhost"), ("origin", "http://127.0.0.1:7200")];
        assert_eq!(admit_test_request(&unserved, LOOPBACK_IP, "/a", &page), Err(403));
    }

    #[test]
    fn without_an_origin_the_token_is_needed() {
        let host = ("host", "localhost");
        for site in ["none", "same-origin", "same-site", "cross-site"] {
            assert_eq!(
                admit_test_request(
                    &policy_with_page_port(),
                    LOOPBACK_IP,
                    "/a",
                    &[host, ("sec-fetch-site", site)]
                ),
                Err(403)
            );
        }
        assert_eq!(
            admit_test_request(&policy_with_page_port(), LOOPBACK_IP, "/a", &[host]),
            Err(403)
        );

        let policy =
            AccessPolicy { token: Some(PathToken("/abc".to_owned())), ..policy_with_page_port() };
        let admit_path = |path: &str, headers: &[(&str, &str)]| {
            admit_test_request(&policy, LOOPBACK_IP, path, &[&[host], headers].concat())
        };
        for (path, forwarded) in [
            ("/abc/a?b=/x", "/a?b=/x"),
            ("/abc", "/"),
            ("/abc/", "/"),
            ("/abc?x", "/?x"),
            ("/abc//a", "//a"),
        ] {
            assert_eq!(admit_path(path, &[]), Ok(forwarded.to_owned()), "{path}");
        }
        for path in ["/", "/a", "/ab", "/abcd/a", "/abd/a", "/x/abc/a", "/%61bc/a", "/?/abc/"] {
            assert_eq!(admit_path(path, &[]), Err(403), "{path}");
            assert_eq!(admit_path(path, &[("origin", "https://fwit.example")]), Err(403), "{path}");
        }
        assert_eq!(admit_path("/abc/a", &[("sec-fetch-site", "none")]), Ok("/a".to_owned()));
        for site in ["same-origin", "same-site", "cross-site", "Cross-Site", "", "x"] {
            assert_eq!(admit_path("/abc/a", &[("sec-fetch-site", site)]), Err(403), "{site}");
        }
        assert_eq!(admit_path("/abc/a", &[("origin", "https://evil.test")]), Err(403));
        let page = [("origin", "https://fwit.example"), ("sec-fetch-site", "cross-site")];
        assert_eq!(admit_path("/abc/a", &page), Ok("/a".to_owned()));
    }
}
