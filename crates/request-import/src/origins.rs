//! Reads the parts of an origin such as `http://api.shop.test:8080`.

use fwit_plan::url_parts::{split_scheme, without_scheme};

pub(crate) fn origin_host(origin: &str) -> &str {
    let rest = without_scheme(origin);
    match rest.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => host,
        _ => rest,
    }
}

/// What an origin has besides its host.
#[derive(PartialEq, Eq)]
pub(crate) struct SchemeAndPort<'a> {
    pub scheme: &'a str,
    /// `None` for the scheme's default port. It is text, because it may be a variable.
    pub port: Option<&'a str>,
}

pub(crate) fn scheme_and_port(origin: &str) -> SchemeAndPort<'_> {
    let (scheme, host) = split_scheme(origin);
    let scheme = scheme.unwrap_or_default();
    let port = host.rsplit_once(':').map(|(_, port)| port).filter(|port| !port.ends_with(']'));
    let default_port = if scheme == "https" { "443" } else { "80" };
    SchemeAndPort { scheme, port: port.filter(|port| !port.is_empty() && *port != default_port) }
}

const COUNTRY_CODE_BYTES: usize = 2;
/// Some countries have two-level suffixes such as `co.uk` and `com.au`.
const MAX_SECOND_LEVEL_BYTES: usize = 3;

/// The name without subdomains: `shop.test` for `api.shop.test`.
pub(crate) fn registrable_domain(host: &str) -> &str {
    if host.parse::<std::net::IpAddr>().is_ok() {
        return host;
    }
    let suffix_labels = if has_two_level_suffix(host) { 2 } else { 1 };
    match host.rmatch_indices('.').nth(suffix_labels) {
        Some((at, dot)) => &host[at + dot.len()..],
        None => host,
    }
}

fn has_two_level_suffix(host: &str) -> bool {
    let labels = Vec::from_iter(host.split('.'));
    let [.., _, second_level, top_level] = labels[..] else { return false };
    top_level.len() == COUNTRY_CODE_BYTES && second_level.len() <= MAX_SECOND_LEVEL_BYTES
}

/// Whether an address is of this machine or of a private network.
pub(crate) fn is_local_or_private_origin(origin: &str) -> bool {
    let host = origin_host(origin);
    match host.parse::<std::net::Ipv4Addr>() {
        Ok(address) => address.is_loopback() || address.is_private(),
        Err(_) => !host.contains('.'),
    }
}

/// The origin with `127.0.0.1` in place of `localhost`, so that both spellings are equal.
pub(crate) fn server_of(origin: &str) -> String {
    origin.replace("//localhost", "//127.0.0.1")
}
