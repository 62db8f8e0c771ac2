//! The command line.

use std::path::PathBuf;

use anyhow::{Context, bail, ensure};
use axum::http::{HeaderName, header};
use clap::Parser;
use fwit_plan::protocol::{Protocol, built_in_protocol};
use url::Url;

use crate::key::GatewayApiKey;
use crate::leader;
use crate::tls::ClientCertificateFlags;

const MAX_NAME_LENGTH: usize = 40;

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
    /// curl can then use the gateway too. With a key or a client certificate, it is always required.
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
    pub(crate) fn body_limit_bytes(&self) -> usize {
        usize::from(self.body_limit) << 20
    }

    /// Checks everything that needs no network, and returns the nodes. Their admin addresses follow.
    ///
    /// # Errors
    /// The text says what is wrong and how to correct it.
    pub(crate) fn validate_and_parse_nodes(&self) -> anyhow::Result<Vec<NodeConfig>> {
        let mut nodes = self.parse_nodes()?;
        ensure!(
            self.raft.is_empty() || self.raft.len() == nodes.len(),
            "--raft needs one address for each of the {} nodes",
            nodes.len()
        );
        let admins = self.parse_admin_addresses(&nodes)?;
        nodes.extend(admins);
        self.check_ports(nodes.len())?;

        if let Some(folder) = &self.page {
            ensure!(
                folder.join("index.html").is_file(),
                "--page {}: has no index.html; build the page first (`trunk build --release`)",
                folder.display()
            );
        }
        ensure!(
            self.serves_page() || !self.allow_origin.is_empty() || self.token,
            "nobody may use this gateway: serve the page with --page DIR, name the origin of a \
             page with --allow-origin, or let programs in with --token"
        );
        Ok(nodes)
    }

    fn serves_page(&self) -> bool {
        self.page.is_some() || self.own_page.is_some()
    }

    /// Checks that there are `count` ports from `--port` on, and that the page's is not among them.
    fn check_ports(&self, count: usize) -> anyhow::Result<()> {
        let first = self.port;
        let last = u16::try_from(count - 1).ok().and_then(|more| first.checked_add(more));
        let last = last.with_context(|| {
            format!("--port {first} is too high for {count} nodes: choose a lower one")
        })?;

        // Port 0 stands for a free port, which can't collide.
        let may_collide = self.serves_page() && self.page_port != 0 && first != 0;
        ensure!(
            !may_collide || !(first..=last).contains(&self.page_port),
            "--page-port {} is a port of the nodes ({first} to {last}): choose another",
            self.page_port
        );
        Ok(())
    }

    fn parse_nodes(&self) -> anyhow::Result<Vec<NodeConfig>> {
        let mut nodes: Vec<NodeConfig> = Vec::new();
        for text in &self.nodes {
            let node = parse_named_address("--node", text)?;
            if let Some(other) = nodes.iter().find(|n| n.name == node.name || n.url == node.url) {
                bail!(
                    "--node {} and --node {} are the same: give each node once",
                    other.name,
                    node.name
                );
            }
            nodes.push(node);
        }
        Ok(nodes)
    }

    /// An admin address gets a port of its own, unless it is that of its node.
    fn parse_admin_addresses(&self, nodes: &[NodeConfig]) -> anyhow::Result<Vec<NodeConfig>> {
        let mut admins: Vec<NodeConfig> = Vec::new();
        let mut seen = std::collections::BTreeSet::new();
        for text in &self.admin {
            let NodeConfig { name, url, .. } = parse_named_address("--admin", text)?;
            let node = nodes.iter().find(|node| node.name == name);
            let node = node.with_context(|| format!("--admin {name}: no --node has this name"))?;
            let admin =
                NodeConfig { name: format!("{name} admin"), url, admin_of: Some(name.clone()) };
            ensure!(seen.insert(&node.name), "--admin {name}: give it once");
            if admin.url != node.url {
                admins.push(admin);
            }
        }
        Ok(admins)
    }

    /// Reads the key from the environment. Call it first, so that the key can be redacted from
    /// later messages.
    ///
    /// # Errors
    /// The variable is not set, or its value is not a valid key.
    pub(crate) fn load_api_key(
        &self,
        env: impl Fn(&str) -> Option<String>,
    ) -> anyhow::Result<Option<GatewayApiKey>> {
        let Some(variable) = &self.key_env else { return Ok(None) };
        ensure!(
            !variable.is_empty()
                && variable.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_'),
            "--key-env takes the name of an environment variable, not the key itself: write the \
             key into INSI_KEY and give --key-env INSI_KEY"
        );
        let text = env(variable).with_context(|| {
            format!(
                "--key-env {variable}: there is no such variable; export it, or leave out the flag"
            )
        })?;
        self.key_for_protocol(&text).map(Some).with_context(|| format!("the key in {variable}"))
    }

    /// The key as the protocol sends it, unless the flags say otherwise.
    fn key_for_protocol(&self, text: &str) -> anyhow::Result<GatewayApiKey> {
        let protocol = self.protocol.as_deref().and_then(built_in_protocol);
        let protocol = protocol.as_deref().filter(|_| self.key_header.is_none());
        ensure!(
            !protocol.is_some_and(Protocol::signs_requests),
            "the gateway can't sign requests: use the page without it, or `fwit run --native`"
        );
        ensure!(
            protocol.and_then(|protocol| protocol.login_for_key(Some(text))).is_none(),
            "the gateway can't log in: leave out --key-env and type user:password into the page, or use a token"
        );
        let (name, value) = match protocol.and_then(|protocol| protocol.auth_header(text)) {
            Some((name, value)) => (HeaderName::try_from(name)?, value),
            None => match self.key_header.clone().unwrap_or(header::AUTHORIZATION) {
                header::AUTHORIZATION => (header::AUTHORIZATION, format!("Bearer {text}")),
                name => (name, text.to_owned()),
            },
        };
        let value = self.key_prefix.as_ref().map_or(value, |prefix| format!("{prefix}{text}"));
        GatewayApiKey::new(name, &value, text)
    }

    /// The origins of `--allow-origin`, in the form that browsers send.
    ///
    /// # Errors
    /// When one is not an origin.
    pub(crate) fn allowed_origins(&self) -> anyhow::Result<Vec<String>> {
        let read = |text: &String| {
            let url = Url::parse(text).ok().filter(is_http_origin);
            url.map(|url| url.origin().ascii_serialization()).with_context(|| {
format!("--allow-origin {text}: write an origin such as https://fwit.example, without a path")
})
        };
        self.allow_origin.iter().map(read).collect()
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

/// A node of the cluster, or a node's admin address.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    /// Letters, digits, `-`, `_` and `.`. An admin address is called `NODE admin`.
    pub name: String,
    /// Its address, with its base path.
    pub url: Url,
    /// For an admin address, the name of its node.
    pub admin_of: Option<String>,
}

/// Reads `n1=https://node1.example:8443/base`. Errors quote only the name, because an address can
/// contain a secret.
fn parse_named_address(flag: &str, text: &str) -> anyhow::Result<NodeConfig> {
    let Some((name, address)) = text.split_once('=').filter(|(name, _)| !name.contains("://"))
    else {
        bail!("{flag} has no name: write it as n1=https://node1.example:8443");
    };
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"-_.".contains(&b);
    ensure!(
        (1..=MAX_NAME_LENGTH).contains(&name.len()) && name.bytes().all(fits),
        "{flag} {name:?}: a name has 1 to {MAX_NAME_LENGTH} letters, digits, '-', '_' and '.'"
    );
    let url = Url::parse(address).ok();
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host());
    let url = url.with_context(|| {
        format!(
            "{flag} {name}: its address can't be read; write it as \
             {name}=https://node1.example:8443"
        )
    })?;
    ensure!(
        url.username().is_empty() && url.password().is_none(),
        "{flag} {name}: its address contains credentials; put the key into a variable and give \
         --key-env"
    );
    ensure!(
        url.query().is_none() && url.fragment().is_none(),
        "{flag} {name}: its address has a query or a fragment; give scheme, host, port and base \
         path"
    );
    let mut bare = url.clone();
    bare.set_path(leader::base_path(&url));
    Ok(NodeConfig { name: name.to_owned(), url: bare, admin_of: None })
}

fn is_http_origin(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
        && url.path() == "/"
        && url.query().is_none()
        && url.fragment().is_none()
        && url.username().is_empty()
        && url.password().is_none()
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    #[test]
    fn listen_all_requires_token() {
        let all = ["fwit-gateway", "--node=a=http://h", "--allow-origin=http://p", "--listen-all"];
        assert!(GatewayFlags::try_parse_from(all).unwrap_err().to_string().contains("--token"));
    }

    #[test]
    fn nodes_have_names_and_addresses() {
        let nodes =
            parse_flags_with_token(&["--node=a=https://h:443/x/", "--node", "b-2=http://[::1]:7"])
                .validate_and_parse_nodes()
                .unwrap();
        let seen: Vec<(&str, &str)> =
            nodes.iter().map(|n| (n.name.as_str(), n.url.as_str())).collect();
        assert_eq!(seen, [("a", "https://h/x"), ("b-2", "http://[::1]:7/")]);
    }

    #[test]
    fn flag_errors_explain_problem_without_quoting_secrets() {
        for (args, expected) in [
            (&["--node=https://h"][..], "no name"),
            (&["--node=a b=https://h"], "1 to 40"),
            (&["--node=a=h:1"], "can't be read"),
            (&["--node=a=ftp://h"], "can't be read"),
            (&["--node=a=https://s3cret@h"], "credentials"),
            (&["--node=a=https://h/?k=s3cret"], "query"),
            (&["--node=a=http://h", "--node=a=http://i"], "each node once"),
            (&["--node=a=http://h/", "--node=b=http://h"], "each node once"),
            (&["--node=a=http://h", "--node=b=http://i", "--port=65535"], "too high"),
            (&["--node=a=http://h", "--page=/nowhere"], "no index.html"),
            (&["--node=a=http://h", "--page=/nowhere", "--page-port=7201"], "port of the nodes"),
        ] {
            let error = format!(
                "{:#}",
                parse_flags_with_token(args).validate_and_parse_nodes().unwrap_err()
            );
            assert!(error.contains(expected) && !error.contains("s3cret"), "{args:?}: {error}");
        }
        let nobody = GatewayFlags::parse_from(["fwit-gateway", "--node=a=http://h"]);
        assert!(
            nobody.validate_and_parse_nodes().unwrap_err().to_string().contains("nobody may use")
        );
    }

    #[test]
    fn the_key_comes_from_a_variable() {
        let env = |name: &str| (name == "K").then(|| "s3cret".to_owned());
        let key = |args: &[&str]| {
            let all: Vec<&str> = ["--node=a=http://h"].iter().chain(args).copied().collect();
            parse_flags_with_token(&all).load_api_key(env).map(|key| {
                let mut headers = axum::http::HeaderMap::new();
                if let Some(key) = key {
                    key.add_to_headers(&mut headers);
                }
                headers
                    .iter()
                    .map(|(n, v)| format!("{n}: {}", v.to_str().unwrap()))
                    .collect::<String>()
            })
        };
        assert_eq!(key(&[]).unwrap(), "");
        assert_eq!(key(&["--key-env=K"]).unwrap(), "authorization: Bearer s3cret");
        assert_eq!(key(&["--key-env=K", "--key-header=X-Key"]).unwrap(), "x-key: s3cret");
        for (protocol, header) in [
            ("etcd", "authorization: s3cret"),
            ("vault-kv2", "x-vault-token: s3cret"),
            ("couchdb", "authorization: Basic czNjcmV0"),
            ("custom", "authorization: Bearer s3cret"),
        ] {
            assert_eq!(key(&["--key-env=K", "--protocol", protocol]).unwrap(), header);
        }
        assert!(key(&["--key-env=K", "--protocol=s3"]).is_err());
        assert_eq!(
            key(&["--key-env=K", "--key-prefix=Key "]).unwrap(),
            "authorization: Key s3cret"
        );
        assert!(key(&["--key-env=L"]).unwrap_err().to_string().contains("no such variable"));
        let pasted = key(&["--key-env=s3cret+/="]).unwrap_err().to_string();
        assert!(pasted.contains("not the key itself") && !pasted.contains("s3cret"));
    }

    #[test]
    fn normalizes_origins_like_browsers() {
        let read = |text: &str| {
            parse_flags_with_token(&["--node=a=http://h", "--allow-origin", text]).allowed_origins()
        };
        assert_eq!(read("https://Fwit.example:443/").unwrap(), ["https://fwit.example"]);
        assert_eq!(read("http://localhost:8080").unwrap(), ["http://localhost:8080"]);
        for text in ["*", "null", "fwit.example", "https://a/b", "file:///x", "https://u@a"] {
            assert!(read(text).unwrap_err().to_string().contains("without a path"), "{text}");
        }
    }
}
