//! The forms in which browsers write a host, in `Host` and `Origin` headers.

use std::net::IpAddr;

/// The host name of a `Host` header, without its port; an IPv6 address keeps its brackets.
pub fn strip_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|b| b.is_ascii_digit()) && !name.is_empty() => name,
        _ => host,
    }
}

/// The origin of a page at this host and port, in the form that browsers send.
pub fn http_origin(host: &str, port: u16) -> String {
    if port == 80 { format!("http://{host}") } else { format!("http://{host}:{port}") }
}

pub fn ip_as_url_host(address: IpAddr) -> String {
    match address {
        IpAddr::V4(v4) => v4.to_string(),
        IpAddr::V6(v6) => format!("[{v6}]"),
    }
}
