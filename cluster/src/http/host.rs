//! Reads the `Host` header, to refuse requests that were meant for another name.

use std::net::{Ipv4Addr, Ipv6Addr};

use axum::http::header::{self, HeaderMap};

/// The `Host` header as it was sent; empty when there is none.
pub fn host_header(headers: &HeaderMap) -> &str {
    headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or("")
}

/// The host name of a `Host` header, without its port; an IPv6 address keeps its brackets.
pub fn host_without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|b| b.is_ascii_digit()) && !name.is_empty() => name,
        _ => host,
    }
}

/// Whether a host name always means this machine, independent of DNS (RFC 6761, 6.3), or was
/// allowed by a flag. This refuses pages of a foreign site that points its own name to 127.0.0.1
/// (DNS rebinding).
pub fn is_allowed_host(name: &str, allowed: &[String]) -> bool {
    let lower = name.to_ascii_lowercase();
    let lower = lower.strip_suffix('.').unwrap_or(&lower);
    let bare = lower.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    lower == "localhost"
        || lower.ends_with(".localhost")
        || lower.parse::<Ipv4Addr>().is_ok_and(|ip| ip.is_loopback())
        || bare.is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok_and(|ip| ip.is_loopback()))
        || allowed.iter().any(|name| name.eq_ignore_ascii_case(lower))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_the_port_from_hosts() {
        assert_eq!(host_without_port("localhost:7101"), "localhost");
        assert_eq!(host_without_port("[::1]:7101"), "[::1]");
        assert_eq!(host_without_port("[::1]"), "[::1]");
        assert_eq!(host_without_port("127.0.0.1"), "127.0.0.1");
    }

    #[test]
    fn accepts_only_loopback_and_allowed_hosts() {
        let allowed = ["demo.test".to_owned()];
        for name in [
            "localhost",
            "L3.localhost",
            "127.0.0.1",
            "127.9.9.9",
            "[::1]",
            "demo.test",
            "localhost.",
        ] {
            assert!(is_allowed_host(name, &allowed), "{name}");
        }
        for name in [
            "",
            "evil.test",
            "localhost.evil.test",
            "xlocalhost",
            "10.0.0.1",
            "[::2]",
            "127.0.0.1.evil.test",
        ] {
            assert!(!is_allowed_host(name, &allowed), "{name}");
        }
    }
}
