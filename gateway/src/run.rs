//! Runs the gateway, from its flags to its shutdown.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::Router;
use axum::http::Request;
use fwit_http_server::listen::{self, HeaderLimits, ListenScope};
use fwit_http_server::page::{static_file_router, with_page_headers_and_null_route};
use fwit_http_server::shutdown::shutdown_signal;
use hyper::body::Incoming;
use hyper::service::service_fn;
use tokio::net::TcpListener;

use crate::access::{AccessPolicy, PathToken};
use crate::flags::{GatewayFlags, NodeConfig};
use crate::key::GatewayApiKey;
use crate::proxy::{GatewayState, ProxiedNode};
use crate::tls;
use crate::upstream::UpstreamClient;
use crate::url_host::http_origin;

/// The host in all printed addresses.
const LOOPBACK_HOST: &str = "127.0.0.1";

/// The timeout is longer than browsers keep unused connections. The gateway responds with 431 at a
/// much smaller size.
const HEADER_LIMITS: HeaderLimits =
    HeaderLimits { timeout: Duration::from_secs(60), max_bytes: Some(256 << 10) };

/// Runs until a signal, or the end of standard input, stops it.
///
/// # Errors
/// When the flags are wrong, or a port can't be opened. The text does not contain the key.
pub fn run_gateway(flags: &GatewayFlags) -> Result<(), String> {
    fwit_process::raise_open_file_limit();
    let key = flags
        .load_api_key(|name| std::env::var(name).ok())
        .map_err(|error| format!("{error:#}"))?;
    let redact = {
        let key = key.clone();
        move |text: &str| key.as_ref().map_or_else(|| text.to_owned(), |key| key.redact(text))
    };
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| error.to_string())?;
    let done = runtime.block_on(serve_until_shutdown(flags, key, &redact));
    // Don't wait for open connections.
    runtime.shutdown_background();
    done.map_err(|error| redact(&format!("{error:#}")))
}

async fn serve_until_shutdown(
    flags: &GatewayFlags,
    key: Option<GatewayApiKey>,
    redact: &impl Fn(&str) -> String,
) -> anyhow::Result<()> {
    let nodes = flags.validate_and_parse_nodes()?;
    let needs_token = flags.token || key.is_some() || flags.certificate.client_cert.is_some();
    let mut policy = AccessPolicy {
        origins: flags.allowed_origins()?,
        page_port: None,
        hosts: flags.allow_host.clone(),
        token: needs_token.then(PathToken::generate).transpose()?,
    };
    let certificate = flags.certificate.load()?;
    let secure = nodes.iter().any(|node| node.url.scheme() == "https");
    // If all nodes use plain HTTP, no certificate is needed.
    let tls = tls::build_client_config(&flags.ca, flags.insecure || !secure, certificate.clone())?;
    for line in security_warnings(flags, &nodes, key.as_ref()) {
        eprintln!("{}", redact(&format!("WARNING: {line}")));
    }

    let node_ports = bind_node_ports(flags, nodes.len()).await?;
    let proxied_nodes = nodes
        .into_iter()
        .zip(&node_ports)
        .map(|(node, port)| ProxiedNode { node, port: port.number })
        .collect();
    let page = bind_page(flags).await?;
    policy.page_port = page.as_ref().map(|page| page.port.number);

    let upstream = UpstreamClient::new(&tls, certificate);
    let gateway = Arc::new(GatewayState {
        nodes: proxied_nodes,
        policy,
        key,
        keeps_own_keys: !flags.admin.is_empty(),
        upstream,
        body_limit_bytes: flags.body_limit_bytes(),
    });
    // Before any output, so that a script can stop the gateway as soon as it has read a line.
    let stopped = shutdown_signal(flags.exit_on_stdin_eof).context("signals")?;
    for line in startup_lines(flags, &gateway, &node_ports) {
        println!("{}", redact(&line));
    }
    for (index, port) in node_ports.into_iter().enumerate() {
        for listener in port.listeners {
            tokio::spawn(serve_node(listener, gateway.clone(), index));
        }
    }
    if let Some(BoundPage { router, port }) = page {
        for listener in port.listeners {
            tokio::spawn(listen::serve_with_limits(listener, router.clone(), HEADER_LIMITS));
        }
    }
    println!("ready");
    stopped.await;
    Ok(())
}

fn serve_node(
    listener: TcpListener,
    gateway: Arc<GatewayState>,
    index: usize,
) -> impl Future<Output = ()> + Send {
    listen::serve_connections(listener, HEADER_LIMITS, move |local: IpAddr| {
        let gateway = gateway.clone();
        service_fn(move |request: Request<Incoming>| {
            let gateway = gateway.clone();
            async move {
                let response = gateway.handle_request(&gateway.nodes[index], local, request).await;
                Ok::<_, Infallible>(response)
            }
        })
    })
}

/// Warns about settings that expose the key or the gateway.
fn security_warnings(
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

/// A port that is open on all its addresses, but not yet served.
struct BoundPort {
    number: u16,
    listeners: Vec<TcpListener>,
}

impl BoundPort {
    async fn open(port: u16, flag_name: &str, scope: ListenScope) -> anyhow::Result<Self> {
        let listeners = listen::bind_port(port, flag_name, scope).await?;
        let number = listeners.first().context("no address to listen on")?.local_addr()?.port();
        Ok(Self { number, listeners })
    }

    fn local_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.listeners.iter().filter_map(|listener| listener.local_addr().ok())
    }
}

/// Opens `count` ports from `--port` on, or free ones if that is 0.
async fn bind_node_ports(flags: &GatewayFlags, count: usize) -> anyhow::Result<Vec<BoundPort>> {
    let scope = listen_scope(flags, flags.addresses);
    let mut ports = Vec::new();
    for index in (0_u16..).take(count) {
        let port = if flags.port == 0 { 0 } else { flags.port.saturating_add(index) };
        ports.push(BoundPort::open(port, "--port", scope).await?);
    }
    Ok(ports)
}

struct BoundPage {
    router: Router,
    port: BoundPort,
}

/// `None` if the gateway serves no page.
async fn bind_page(flags: &GatewayFlags) -> anyhow::Result<Option<BoundPage>> {
    let router = match (&flags.page, &flags.own_page) {
        (Some(folder), _) => with_page_headers_and_null_route(static_file_router(folder)?),
        (None, Some(embedded)) => embedded.clone(),
        (None, None) => return Ok(None),
    };
    let port = BoundPort::open(flags.page_port, "--page-port", listen_scope(flags, 1)).await?;
    Ok(Some(BoundPage { router, port }))
}

fn listen_scope(flags: &GatewayFlags, loopback_addresses: u8) -> ListenScope {
    if flags.listen_all {
        ListenScope::AllInterfaces
    } else {
        ListenScope::Loopback(loopback_addresses)
    }
}

/// `node_ports` are the ports of the nodes. They all have the same addresses.
fn startup_lines(
    flags: &GatewayFlags,
    gateway: &GatewayState,
    node_ports: &[BoundPort],
) -> Vec<String> {
    let mut lines = Vec::new();
    for proxied in &gateway.nodes {
        let url = proxied.gateway_url(LOOPBACK_HOST, &gateway.policy);
        lines.push(format!("gateway: {} {url} -> {}", proxied.node.name, proxied.node.url));
    }
    if let Some(key) = &gateway.key {
        let variable = flags.key_env.as_deref().unwrap_or_default();
        lines.push(format!("key: from {variable}, in the header {}", key.header_name()));
    }

    let addresses = node_ports.first().into_iter().flat_map(BoundPort::local_addresses);
    let addresses = Vec::from_iter(addresses.map(|address| address.ip().to_string())).join(", ");
    lines.push(format!("extra addresses: {addresses}, and l1.localhost, l2.localhost ..."));

    lines.extend(gateway.policy.origins.iter().map(|origin| format!("allowed: pages of {origin}")));
    if let Some(token) = &gateway.policy.token {
        lines.push(format!("token: every path begins with {}", token.as_path_prefix()));
    }
    if let Some(port) = gateway.policy.page_port {
        lines.push(format!("open: {}", page_link(flags, gateway, port)));
    }
    lines
}

/// The address of the page, with its form filled in.
fn page_link(flags: &GatewayFlags, gateway: &GatewayState, page_port: u16) -> String {
    let url = |proxied: &ProxiedNode| proxied.gateway_url(LOOPBACK_HOST, &gateway.policy);
    let (admins, nodes): (Vec<&ProxiedNode>, Vec<&ProxiedNode>) =
        gateway.nodes.iter().partition(|proxied| proxied.node.admin_of.is_some());

    let named_urls = Vec::from_iter(
        nodes.iter().map(|proxied| format!("{}={}", proxied.node.name, url(proxied))),
    );
    let page = http_origin(LOOPBACK_HOST, page_port);
    let mut link = format!("{page}/#/?nodes={}", named_urls.join(","));
    if let Some(protocol) = &flags.protocol {
        link += &format!("&dialect={protocol}");
    }
    let raft = raft_addresses(flags, &nodes);
    if !raft.is_empty() {
        link += &format!("&raft={raft}");
    }
    if !admins.is_empty() {
        let admin_url = |proxied: &ProxiedNode| {
            let name = Some(&proxied.node.name);
            admins
                .iter()
                .copied()
                .find(|admin| admin.node.admin_of.as_ref() == name)
                .map(url)
                .unwrap_or_default()
        };
        link +=
            &format!("&admin={}", Vec::from_iter(nodes.iter().copied().map(admin_url)).join(","));
    }
    link + "&load=light"
}

/// Those of `--raft`, or else the nodes' hosts if they tell the nodes apart. The page needs them,
/// because it sees only the gateway's host.
fn raft_addresses(flags: &GatewayFlags, nodes: &[&ProxiedNode]) -> String {
    let hosts = Vec::from_iter(nodes.iter().filter_map(|proxied| proxied.node.url.host_str()));
    let are_distinct = hosts.len() > 1
        && hosts.iter().enumerate().all(|(index, host)| !hosts[..index].contains(host));
    if flags.raft.is_empty() && are_distinct { hosts.join(",") } else { flags.raft.join(",") }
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
