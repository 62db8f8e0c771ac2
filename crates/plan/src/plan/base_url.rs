//! The base URL of a node or an extra address: parses and normalises what a user types.

use std::fmt;
use std::net::{Ipv4Addr, Ipv6Addr};

use crate::protocol::encode_query_value;
use crate::url_parts::{split_scheme, without_query};

/// Scheme, host, optional port and optional base path of a node, without credentials, query,
/// fragment, or a slash at the end. The host is in lower case and the scheme's default port is left
/// out, as browsers print origins. So two notations of one address are equal.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BaseUrl {
    secure: bool,
    host: String,
    port: u16,
    path: String,
}

impl BaseUrl {
    /// Parses `http://127.0.0.1:7101`, `https://node.example/base/`, `http://[::1]:7101`. White
    /// space around it is ignored. `host:port` without a scheme is read as `http`.
    ///
    /// # Errors
    /// A message that says what is wrong and what to write instead.
    pub fn parse(text: &str) -> Result<BaseUrl, String> {
        let text = text.trim();
        if text.is_empty() {
            return Err("is empty: write an address such as http://127.0.0.1:7101".into());
        }
        let (secure, rest) = match split_scheme(text) {
            (Some(scheme), rest) if scheme.eq_ignore_ascii_case("http") => (false, rest),
            (Some(scheme), rest) if scheme.eq_ignore_ascii_case("https") => (true, rest),
            (Some(scheme), _) => {
                return Err(format!(
                    "has the scheme “{scheme}”: a browser can load http:// and https:// only"
                ));
            }
            (None, rest) => (false, rest),
        };
        let (authority, path) = rest.find('/').map_or((rest, ""), |at| rest.split_at(at));
        if rest.contains(['?', '#']) {
            return Err("has a query or a fragment: give the address of the node only".into());
        }
        // A password with a slash looks like a port that is not a number.
        let has_bad_port = || {
            split_host_and_port(authority)
                .map_or(true, |(_, port)| port.is_some_and(|port| parse_port(port).is_err()))
        };
        if authority.contains('@') || path.contains('@') && has_bad_port() {
            return Err(
                "contains credentials: put the key into the API key field; it is never saved"
                    .into(),
            );
        }
        let (host, port) = split_host_and_port(authority)?;
        let host = parse_host(host)?;
        let port = port.map_or(Ok(default_port(secure)), parse_port)?;
        Ok(BaseUrl { secure, host, port, path: parse_base_path(path)? })
    }

    /// The base URL of the node that responded: the response URL (after redirects) without the
    /// request path at its end. Queries are ignored, because a redirect may drop them. `None` if
    /// the URL does not end with that path.
    pub fn from_response_url(
        response_url: &str,
        request_path: &str,
    ) -> Result<Option<BaseUrl>, String> {
        let base = without_query(response_url).strip_suffix(without_query(request_path));
        base.map(BaseUrl::parse).transpose()
    }

    /// Whether it equals `base`, or has the same origin and a path below that of `base`.
    pub fn is_same_or_subpath_of(&self, base: &BaseUrl) -> bool {
        let rest = self.path.strip_prefix(base.path.as_str());
        self.without_path() == base.without_path()
            && rest.is_some_and(|r| r.is_empty() || r.starts_with('/'))
    }

    /// The same origin without a base path.
    pub fn without_path(&self) -> BaseUrl {
        BaseUrl { path: String::new(), ..self.clone() }
    }

    /// The origin, as a browser's `URL.origin` prints it.
    pub fn origin(&self) -> String {
        let scheme = if self.secure { "https" } else { "http" };
        if self.port == default_port(self.secure) {
            format!("{scheme}://{}", self.host)
        } else {
            format!("{scheme}://{}:{}", self.host, self.port)
        }
    }

    /// Host name or IP address. An IPv6 address is in brackets.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The port, also if it is the scheme's default.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The base path: empty, or beginning with a slash.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Whether it is `https`.
    pub fn is_secure(&self) -> bool {
        self.secure
    }

    /// Whether the host is this machine: `127.x.x.x`, `[::1]`, `localhost` or a subdomain of it.
    pub fn is_loopback(&self) -> bool {
        self.host == "localhost"
            || self.host.ends_with(".localhost")
            || self.host == "[::1]"
            || (self.host.starts_with("127.")
                && self.host.bytes().all(|b| b == b'.' || b.is_ascii_digit()))
    }

    /// Replaces `127.0.0.1` and `[::1]` by `localhost`.
    pub fn with_localhost_name(&self) -> BaseUrl {
        if matches!(self.host.as_str(), "127.0.0.1" | "[::1]") {
            self.with_host("localhost")
        } else {
            self.clone()
        }
    }

    /// The same address with another host name.
    pub fn with_host(&self, host: &str) -> BaseUrl {
        BaseUrl { host: host.to_ascii_lowercase(), ..self.clone() }
    }

    /// The same URL with another port.
    pub fn with_port(&self, port: u16) -> BaseUrl {
        BaseUrl { port, ..self.clone() }
    }

    /// The URL with the scheme `ws` or `wss`.
    pub fn to_websocket_url(&self) -> String {
        self.to_string().replacen("http", "ws", 1)
    }
}

impl fmt::Display for BaseUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.origin(), self.path)
    }
}

fn default_port(secure: bool) -> u16 {
    if secure { 443 } else { 80 }
}

fn split_host_and_port(authority: &str) -> Result<(&str, Option<&str>), String> {
    if let Some(end) = authority.find(']') {
        let (host, rest) = authority.split_at(end + 1);
        return match rest.strip_prefix(':') {
            Some(port) => Ok((host, Some(port))),
            None if rest.is_empty() => Ok((host, None)),
            None => Err(format!("has “{rest}” after its IPv6 address")),
        };
    }
    match authority.split_once(':') {
        Some((_, more)) if more.contains(':') => {
            Err("looks like an IPv6 address: write it in brackets, http://[::1]:7101".into())
        }
        Some((host, port)) => Ok((host, Some(port))),
        None => Ok((authority, None)),
    }
}

fn parse_port(text: &str) -> Result<u16, String> {
    // Rust's parser accepts a sign, which is not allowed here.
    let digits = text.bytes().all(|b| b.is_ascii_digit());
    text.parse().ok().filter(|port| digits && *port > 0).ok_or_else(|| {
        format!("has the port “{text}”: write a number from 1 to 65535, in digits only")
    })
}

/// A host as browsers write it, without the dot that may end a fully qualified name.
fn parse_host(host: &str) -> Result<String, String> {
    let invalid_host = || format!("has the host “{host}”, which is not a host name or address");
    if let Some(v6) = host.strip_prefix('[') {
        if v6.contains('%') {
            return Err(format!("has the host “{host}”: IPv6 zones are not supported"));
        }
        let address = v6.strip_suffix(']').and_then(|v6| v6.parse::<Ipv6Addr>().ok());
        return address.map(|a| format!("[{}]", format_ipv6(a))).ok_or_else(invalid_host);
    }
    let name = host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase();
    if name.is_empty() {
        return Err("has no host: write an address such as http://127.0.0.1:7101".into());
    }
    let is_allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_');
    if name.len() > 253 || name.split('.').any(|l| l.is_empty() || !l.bytes().all(is_allowed)) {
        return Err(invalid_host());
    }
    if ends_in_number(&name) && name.parse::<Ipv4Addr>().is_err() {
        return Err(format!(
            "has the host “{host}”, which browsers take for a number: write an IPv4 address as \
             four numbers from 0 to 255, such as 127.0.0.1"
        ));
    }
    Ok(name)
}

fn format_ipv6(address: Ipv6Addr) -> String {
    if address.to_ipv4_mapped().is_some() {
        // Rust prints the end of such an address like IPv4, browsers don't.
        let [.., high, low] = address.segments();
        format!("::ffff:{high:x}:{low:x}")
    } else {
        address.to_string()
    }
}

/// Whether browsers read a host as an IPv4 address: its last part is a decimal or hexadecimal
/// number.
fn ends_in_number(name: &str) -> bool {
    let last = name.rsplit('.').next().unwrap_or(name);
    let hex = last.strip_prefix("0x").is_some_and(|h| h.bytes().all(|b| b.is_ascii_hexdigit()));
    hex || last.bytes().all(|b| b.is_ascii_digit())
}

/// Checks that a base path has only characters that browsers send unchanged. Removes slashes at its
/// end.
fn parse_base_path(path: &str) -> Result<String, String> {
    let path = path.trim_end_matches('/');
    if path.chars().any(|c| c.is_whitespace() || c.is_control()) {
        return Err("has white space in its path".into());
    }
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "/-._~!$&'()*+,;=:@%".contains(c);
    if let Some(c) = path.chars().find(|c| !is_allowed(*c)) {
        let encoded = encode_query_value(c.encode_utf8(&mut [0; 4]));
        return Err(format!("has “{c}” in its path: write “{encoded}” for it"));
    }
    for part in path.split('/').skip(1) {
        if part.is_empty() {
            return Err("has “//” in its path: write one slash between two parts".into());
        }
        if matches!(part.to_ascii_lowercase().replace("%2e", ".").as_str(), "." | "..") {
            return Err(format!("has “{part}” in its path: write the path without it"));
        }
    }
    Ok(path.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_normalised_as_browsers_print_origins() {
        for (text, origin, whole) in [
            ("http://127.0.0.1:7101", "http://127.0.0.1:7101", "http://127.0.0.1:7101"),
            (
                " HTTPS://Node.Example:443/base/ ",
                "https://node.example",
                "https://node.example/base",
            ),
            ("localhost:80", "http://localhost", "http://localhost"),
            ("http://[::1]:7101/", "http://[::1]:7101", "http://[::1]:7101"),
            ("http://[0:0:0:0:0:0:0:1]:1", "http://[::1]:1", "http://[::1]:1"),
            ("http://[2001:DB8::00a]", "http://[2001:db8::a]", "http://[2001:db8::a]"),
            ("http://[::ffff:127.0.0.1]", "http://[::ffff:7f00:1]", "http://[::ffff:7f00:1]"),
            ("LOCALHOST.:1/", "http://localhost:1", "http://localhost:1"),
            ("http://127.0.0.1.:07101", "http://127.0.0.1:7101", "http://127.0.0.1:7101"),
            ("http://7.example/a//", "http://7.example", "http://7.example/a"),
            ("http://a/%C3%A9/..x", "http://a", "http://a/%C3%A9/..x"),
        ] {
            let url = BaseUrl::parse(text).unwrap();
            assert_eq!(url.origin(), origin);
            assert_eq!(url.to_string(), whole);
            assert_eq!(BaseUrl::parse(whole), Ok(url));
        }
    }

    #[test]
    fn invalid_addresses_have_specific_errors() {
        for (text, word) in [
            ("", "empty"),
            ("ftp://a", "scheme"),
            ("http://", "no host"),
            ("http://a b", "not a host name"),
            ("http://a:0", "port"),
            ("http://a:99999", "port"),
            ("http://user:pw@a", "credentials"),
            ("http://a?x=1", "query"),
            ("http://::1:80", "brackets"),
            ("http://[::1]x", "after its IPv6"),
            ("http://[zz]", "not a host name"),
            ("http://[::1%25lo]", "zones are not supported"),
            ("http://[::1", "brackets"),
            ("http://a:+7101", "digits only"),
            ("http://a:", "port"),
            ("http://.", "no host"),
            ("http://a..b", "not a host name"),
            ("http://127.1", "such as 127.0.0.1"),
            ("http://0x7f.0.0.1", "such as 127.0.0.1"),
            ("http://127.0.0.0X1", "such as 127.0.0.1"),
            ("http://2130706433", "such as 127.0.0.1"),
            ("http://127.0.0.01", "such as 127.0.0.1"),
            ("http://127.0.0.256", "such as 127.0.0.1"),
            ("http://node.1", "such as 127.0.0.1"),
            ("http://a/b c", "white space"),
            ("http://a//b", "one slash"),
            ("http://a/./b", "“.” in its path"),
            ("http://a/b/..", "“..” in its path"),
            ("http://a/%2E%2e/b", "“%2E%2e” in its path"),
            ("http://a/é", "write “%C3%A9”"),
            ("http://a/b\\c", "write “%5C”"),
        ] {
            let error = BaseUrl::parse(text).unwrap_err();
            assert!(error.contains(word), "{text}: {error}");
        }
    }

    #[test]
    fn recognizes_loopback_hosts() {
        let loopback = |t: &str| BaseUrl::parse(t).unwrap().is_loopback();
        assert!(
            loopback("http://127.0.0.2:1")
                && loopback("http://l1.localhost")
                && loopback("http://[::1]")
        );
        assert!(!loopback("http://127.example.com") && !loopback("http://localhost.example.com"));
    }

    #[test]
    fn derives_base_url_from_response_url() {
        let base = |url: &str, path: &str| {
            BaseUrl::from_response_url(url, path).map(|base| base.map(|base| base.to_string()))
        };
        for (url, path, expected) in [
            ("http://l:1/db/set", "/db/set", Some("http://l:1")),
            ("http://l:1/insi/db/set", "/db/set", Some("http://l:1/insi")),
            ("http://l:1/insi//db/set", "/db/set", Some("http://l:1/insi")),
            ("http://l:1/a/b/db/get?key=x", "/db/get?key=x", Some("http://l:1/a/b")),
            ("http://l:1/insi/db/get", "/db/get?key=x", Some("http://l:1/insi")),
            ("http://l:1/insi/db/get?key=a+b#1", "/db/get?key=a%20b", Some("http://l:1/insi")),
            ("http://l:1/db/db/set", "/db/set", Some("http://l:1/db")),
            ("http://l:1/login?to=/db/set", "/db/set", None),
            ("http://l:1/db/set/", "/db/set", None),
        ] {
            assert_eq!(base(url, path), Ok(expected.map(str::to_string)), "{url}");
        }
        assert!(base("blob:x/db/set", "/db/set").is_err());
    }

    #[test]
    fn is_under_compares_whole_path_segments() {
        let under = |a: &str, b: &str| {
            BaseUrl::parse(a).unwrap().is_same_or_subpath_of(&BaseUrl::parse(b).unwrap())
        };
        assert!(under("http://a/x/y", "http://a/x") && under("http://a/x", "http://a"));
        assert!(under("http://a/x", "http://a/x"));
        assert!(!under("http://a/xy", "http://a/x") && !under("http://a/x", "http://a/x/y"));
        assert!(!under("https://a/x", "http://a") && !under("http://b/x", "http://a"));
        assert!(!under("http://a:1/x", "http://a"));
    }

    #[test]
    fn converts_to_websocket_url() {
        assert_eq!(BaseUrl::parse("http://a:1/b").unwrap().to_websocket_url(), "ws://a:1/b");
        assert_eq!(BaseUrl::parse("https://a").unwrap().to_websocket_url(), "wss://a");
    }
}
