//! Warns about settings that expose the key or the gateway.

use crate::flags::{GatewayFlags, NodeConfig};
use crate::key::GatewayApiKey;

pub(super) fn security_warnings(
    flags: &GatewayFlags,
    nodes: &[NodeConfig],
    key: Option<&GatewayApiKey>,
) -> Vec<String> {
    let mut warnings = Vec::new();
    if flags.insecure {
        warnings.push(
            "--insecure: no certificate is checked; anyone on the network path to the nodes can \
             read the key and change what is sent"
                .to_owned(),
        );
    }
    if flags.listen_all {
        warnings.push(
            "--listen-all: every machine that reaches this one and knows the token may use the \
             gateway; token and requests are not encrypted"
                .to_owned(),
        );
    }
    for node in nodes.iter().filter(|_| key.is_some()) {
        let host = node.url.host_str().unwrap_or_default();
        let is_local = is_loopback_host(host);
        if node.url.scheme() == "http" && !is_local {
            warnings.push(format!("{}: the key goes to {host} unencrypted", node.name));
        }
    }
    warnings
}

fn is_loopback_host(host: &str) -> bool {
    host == "localhost"
        || host
            .trim_matches(['[', ']'])
            .parse::<std::net::IpAddr>()
            .is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_begins_like_a_loopback_address_is_not_one() {
        assert_eq!(
            ["127.0.0.2", "[::1]", "127.example.com"].map(is_loopback_host),
            [true, true, false]
        );
    }
}
