//! Reads the parts of an origin such as `http://api.shop.test:8080`.

mod domain;
mod local;

pub(crate) use self::domain::registrable_domain;
pub(crate) use self::local::{is_local_or_private_origin, server_of};

pub(crate) fn origin_host(origin: &str) -> &str {
    let rest = origin.split_once("://").map_or(origin, |(_, rest)| rest);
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
    let (scheme, host) = origin.split_once("://").unwrap_or(("", origin));
    let port = host.rsplit_once(':').map(|(_, port)| port).filter(|port| !port.ends_with(']'));
    let default_port = if scheme == "https" { "443" } else { "80" };
    SchemeAndPort { scheme, port: port.filter(|port| !port.is_empty() && *port != default_port) }
}
