//! How connections are made. The options have the meaning of curl's.

use std::net::IpAddr;
use std::str::FromStr;

pub use crate::proxy::Proxy;

#[derive(Clone, Debug, Default)]
pub struct ConnectionOptions {
    pub http_version: HttpVersionChoice,
    /// Each timed request opens a connection with a full handshake, which is part of its latency.
    pub disable_keepalive: bool,
    /// Of several rules for one name and port, the last applies.
    pub resolve: Vec<ResolveRule>,
    pub proxy: Option<Proxy>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HttpVersionChoice {
    /// HTTP/2 if an https server offers it.
    #[default]
    Negotiated,
    Http1Only,
    /// HTTP/2 without TLS too.
    Http2PriorKnowledge,
}

/// The addresses of a name, in place of those from DNS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResolveRule {
    /// In lower case. `*` stands for every name that has no rule of its own.
    host: String,
    port: u16,
    addresses: Vec<IpAddr>,
}

const ANY_HOST: &str = "*";

impl ConnectionOptions {
    /// The rule for a host, which has no brackets.
    pub fn resolve_rule(&self, host: &str, port: u16) -> Option<&ResolveRule> {
        let rule_for = |name: &str| {
            self.resolve
                .iter()
                .rfind(|rule| rule.port == port && rule.host.eq_ignore_ascii_case(name))
        };
        rule_for(host).or_else(|| rule_for(ANY_HOST))
    }
}

impl ResolveRule {
    pub(crate) fn addresses(&self) -> &[IpAddr] {
        &self.addresses
    }
}

impl FromStr for ResolveRule {
    type Err = String;

    fn from_str(text: &str) -> Result<ResolveRule, String> {
        const FORM: &str = "write HOST:PORT:ADDRESS, such as example.com:443:10.0.0.5";
        // In curl, a rule with `+` expires. A run keeps its addresses.
        let mut parts = text.strip_prefix('+').unwrap_or(text).splitn(3, ':');
        let (Some(host), Some(port), Some(addresses)) = (parts.next(), parts.next(), parts.next())
        else {
            return Err(FORM.into());
        };
        if host.is_empty() {
            return Err(FORM.into());
        }
        let port = port.parse().map_err(|_| format!("“{port}” is not a port: {FORM}"))?;
        let parse_address = |address: &str| {
            let bare = address.trim_matches(['[', ']']);
            bare.parse().map_err(|_| format!("“{address}” is not an IP address: {FORM}"))
        };
        let addresses = addresses.split(',').map(parse_address).collect::<Result<_, _>>()?;
        Ok(ResolveRule { host: host.to_ascii_lowercase(), port, addresses })
    }
}

impl std::fmt::Display for ResolveRule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let addresses = Vec::from_iter(self.addresses.iter().map(|address| match address {
            IpAddr::V4(address) => address.to_string(),
            IpAddr::V6(address) => format!("[{address}]"),
        }));
        write!(f, "{}:{}:{}", self.host, self.port, addresses.join(","))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_last_rule_of_a_name_comes_before_the_wildcard() {
        let rules = ["A.test:443:10.0.0.1", "+a.test:443:[::1],10.0.0.2", "*:443:10.0.0.3"];
        let resolve = rules.map(|rule| rule.parse().unwrap()).into();
        let options = ConnectionOptions { resolve, ..ConnectionOptions::default() };
        let rule = |host, port| options.resolve_rule(host, port).map(ToString::to_string);
        assert_eq!(rule("a.TEST", 443).as_deref(), Some("a.test:443:[::1],10.0.0.2"));
        assert_eq!(rule("b.test", 443).as_deref(), Some("*:443:10.0.0.3"));
        assert_eq!(rule("a.test", 80), None);
    }

    proptest! {
        #[test]
        fn a_rule_reads_back_or_names_its_form(text in r"[a+*]{0,2}:?[0-9]{0,6}:?(10\.0\.0\.1|\[::1\]|,|x){0,3}") {
            match text.parse::<ResolveRule>() {
                Ok(rule) if rule.host.starts_with('+') => {}
                Ok(rule) => prop_assert_eq!(rule.to_string().parse(), Ok(rule)),
                Err(error) => prop_assert!(error.contains("HOST:PORT:ADDRESS")),
            }
        }
    }
}
