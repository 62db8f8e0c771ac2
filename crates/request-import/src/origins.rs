//! Reads the parts of an origin such as `http://api.shop.test:8080`.

pub(crate) fn origin_host(origin: &str) -> &str {
    let rest = origin.split_once("://").map_or(origin, |(_, rest)| rest);
    match rest.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => host,
        _ => rest,
    }
}

/// Scheme and port: `http` and 8080 for `http://a:8080`. The scheme's default port is empty.
pub(crate) fn scheme_and_port(origin: &str) -> (&str, &str) {
    let (scheme, host) = origin.split_once("://").unwrap_or(("", origin));
    let port = host.rsplit_once(':').map(|(_, port)| port).filter(|port| !port.ends_with(']'));
    let default_port = if scheme == "https" { "443" } else { "80" };
    (scheme, port.filter(|port| *port != default_port).unwrap_or_default())
}

/// The name without subdomains: `shop.test` for `api.shop.test`.
pub(crate) fn registrable_domain(host: &str) -> &str {
    if host.parse::<std::net::IpAddr>().is_ok() {
        return host;
    }
    let dots: Vec<usize> = host.rmatch_indices('.').map(|(at, _)| at).collect();
    // Some countries have two-level suffixes such as `co.uk`.
    let is_short = |from: usize, to: usize| to - from <= 4;
    let last = match dots.as_slice() {
        [end, name, ..] if host.len() - end == 3 && is_short(*name, *end) => dots.get(2),
        _ => dots.get(1),
    };
    last.and_then(|at| host.get(at + 1..)).unwrap_or(host)
}

/// Whether an address is of this machine or of a private network.
pub(crate) fn is_local_or_private_origin(origin: &str) -> bool {
    let host = origin_host(origin);
    match host.parse::<std::net::Ipv4Addr>() {
        Ok(address) => address.is_loopback() || address.is_private(),
        Err(_) => !host.contains('.'),
    }
}

/// The origin with `localhost` as its address, so that both spellings are equal.
pub(crate) fn server_of(origin: &str) -> String {
    origin.replace("//localhost", "//127.0.0.1")
}
