//! The command line.

mod api_key;
mod nodes;
mod origins;
mod validation;

use std::path::PathBuf;

use axum::http::HeaderName;
use clap::Parser;

use crate::client_certificate::ClientCertificateFlags;

pub use self::nodes::NodeConfig;

/// Connects fwit's page to a cluster that a page can't reach by itself: one that sends no CORS or
/// timing headers, needs an API key, or has its own certificate.
#[derive(Debug, Parser)]
#[command(version, about)]
pub struct GatewayFlags {
    /// A node's name and address, such as n1=https://node1.example:8443. Once for each node.
    #[arg(long = "node", required = true, value_name = "NAME=URL")]
    pub nodes: Vec<String>,
    /// The environment variable with the cluster's API key. There is no flag for the key itself,
    /// because everyone on this machine can read the arguments of a program.
    #[arg(long, value_name = "VARIABLE")]
    pub key_env: Option<String>,
    /// The header for the key [default: the protocol's, otherwise Authorization].
    #[arg(long, value_name = "NAME")]
    pub key_header: Option<HeaderName>,
    /// The text before the key in its header [default: the protocol's; otherwise "Bearer " in
    /// Authorization].
    #[arg(long, value_name = "TEXT")]
    pub key_prefix: Option<String>,
    /// A PEM file with certificates to trust besides the system's: an authority's, or a node's own.
    /// May be repeated.
    #[arg(long, value_name = "FILE")]
    pub ca: Vec<PathBuf>,
    /// Accept any certificate. Anyone on the network path to the nodes can then read the key.
    #[arg(long, conflicts_with = "ca")]
    pub insecure: bool,
    #[command(flatten)]
    pub certificate: ClientCertificateFlags,
    /// The nodes' protocol, for the key's header and the printed link: etcd, consul, rqlite and so
    /// on.
    #[arg(long, value_name = "NAME", value_parser = parse_protocol_name)]
    pub protocol: Option<String>,
    /// The nodes' Raft addresses, in their order, by which insi and Consul name the leader. Needed
    /// only if nodes share a host.
    #[arg(long, value_name = "HOST:PORT,…", value_delimiter = ',')]
    pub raft: Vec<String>,
    /// A node's admin address, such as n1=https://node1.example:8446, for an API key per client.
    /// With it, a request that has a key of its own keeps that.
    #[arg(long, value_name = "NAME=URL")]
    pub admin: Vec<String>,
    /// Port of the first node; the others follow. 0 chooses free ports.
    #[arg(long, default_value_t = 7201)]
    pub port: u16,
    /// How many addresses each port has: 127.0.0.1, 127.0.0.2 ..., if the system has them. A
    /// browser opens six connections to each.
    #[arg(
        long = "lanes",
        value_name = "LANES",
        default_value_t = 9,
        value_parser = clap::value_parser!(u8).range(1..=64)
    )]
    pub addresses: u8,
    /// Serve the built page in this folder, and print its address with the nodes filled in.
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
    /// Port of the page; 0 chooses a free one.
    #[arg(long, default_value_t = 7200)]
    pub page_port: u16,
    /// The page that is embedded in the calling program. It is served if `page` is not set.
    #[arg(skip)]
    pub own_page: Option<axum::Router>,
    /// The origin of another page that may use the gateway, such as https://fwit.example. May be
    /// repeated.
    #[arg(long, value_name = "ORIGIN")]
    pub allow_origin: Vec<String>,
    /// Require a token at the beginning of every path. It is new at each start. Programs such as
    /// curl can then use the gateway too.
    #[arg(long)]
    pub token: bool,
    /// Listen on all IPv4 addresses of this machine instead of loopback only; needs --token.
    #[arg(long, requires = "token")]
    pub listen_all: bool,
    /// Another name or address of this machine that requests may use. Loopback names are always
    /// allowed.
    #[arg(long, value_name = "NAME")]
    pub allow_host: Vec<String>,
    /// Largest body of a request, in MiB.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..))]
    pub body_limit: u16,
    /// Stop when standard input ends.
    #[arg(long)]
    pub exit_on_stdin_eof: bool,
}

impl GatewayFlags {
    pub fn body_limit_bytes(&self) -> usize {
        usize::from(self.body_limit) << 20
    }
}

/// Reads a protocol's name, as in links.
fn parse_protocol_name(name: &str) -> Result<String, String> {
    let is_name = !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
    if is_name { Ok(name.to_owned()) } else { Err("letters, digits and - only".into()) }
}

#[cfg(test)]
fn parse_flags_with_token(args: &[&str]) -> GatewayFlags {
    GatewayFlags::parse_from(["fwit-gateway", "--token"].iter().chain(args))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listen_all_requires_token() {
        let all = ["fwit-gateway", "--node=a=http://h", "--allow-origin=http://p", "--listen-all"];
        assert!(GatewayFlags::try_parse_from(all).unwrap_err().to_string().contains("--token"));
    }
}
