//! Checks that a request's host is a name of this machine, against DNS rebinding.

use std::net::IpAddr;

use axum::http::request::Parts;
use axum::http::{StatusCode, header};

use super::{AccessDenial, AccessPolicy};
use crate::url_host::strip_port;

impl AccessPolicy {
    /// Checks that the request's host is a name of this machine, which a foreign site can't have.
    pub(super) fn check_host(&self, head: &Parts, local_ip: IpAddr) -> Result<(), AccessDenial> {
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
