//! Recognizes the origins of nearby servers.

use super::origin_host;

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
