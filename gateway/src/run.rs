//! Starts the gateway: checks the flags, opens the ports and prints the addresses.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::http::Request;
use fwit_http_server::listen::{self, HeaderLimits, ListenScope};
use fwit_http_server::page::{static_file_router, with_page_headers_and_null_route};
use fwit_http_server::shutdown::shutdown_signal;
use hyper::body::Incoming;
use hyper::service::service_fn;
use tokio::net::TcpListener;

use crate::access::{AccessPolicy, http_origin};
use crate::flags::{GatewayFlags, NodeConfig, admin_name};
use crate::key::GatewayApiKey;
use crate::proxy::{GatewayState, ProxiedNode};
use crate::tls;
use crate::upstream::UpstreamClient;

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
    let mut policy = AccessPolicy {
        origins: flags.allowed_origins()?,
        page_port: None,
        hosts: flags.allow_host.clone(),
        token: if flags.token { Some(generate_token_path_prefix()?) } else { None },
    };
    let secure = nodes.iter().any(|node| node.url.scheme() == "https");
    // If all nodes use plain HTTP, no certificate is needed.
    let certificate = flags.certificate.load()?;
    let tls = tls::build_client_config(&flags.ca, flags.insecure || !secure, certificate.clone())?;
    for line in security_warnings(flags, &nodes, key.as_ref()) {
        eprintln!("{}", redact(&format!("WARNING: {line}")));
    }

    let scope = if flags.listen_all {
        ListenScope::AllInterfaces
    } else {
        ListenScope::Loopback(flags.addresses)
    };
    let mut proxied_nodes = Vec::new();
    let mut listeners: Vec<Vec<TcpListener>> = Vec::new();
    for (node, index) in nodes.into_iter().zip(0_u16..) {
        let port = if flags.port == 0 { 0 } else { flags.port.saturating_add(index) };
        let port_listeners = listen::bind_port(port, "--port", scope).await?;
        let first = port_listeners.first().context("no address to listen on")?;
        proxied_nodes.push(ProxiedNode { node, port: first.local_addr()?.port() });
        listeners.push(port_listeners);
    }
    let files = flags.page.as_deref().map(static_file_router).transpose()?;
    let page = files.map(with_page_headers_and_null_route).or_else(|| flags.own_page.clone());
    let page = match page {
        Some(router) => {
            let scope = if flags.listen_all { scope } else { ListenScope::Loopback(1) };
            let port_listeners = listen::bind_port(flags.page_port, "--page-port", scope).await?;
            let first = port_listeners.first().context("no address to listen on")?;
            policy.page_port = Some(first.local_addr()?.port());
            Some((router, port_listeners))
        }
        None => None,
    };

    let upstream = UpstreamClient::new(&tls, certificate);
    let body_bytes = flags.body_limit_bytes();
    let gateway = Arc::new(GatewayState {
        nodes: proxied_nodes,
        policy,
        key,
        keeps_own_keys: !flags.admin.is_empty(),
        upstream,
        body_limit_bytes: body_bytes,
    });
    // Before any output, so that a script can stop the gateway as soon as it has read a line.
    let stopped = shutdown_signal(flags.exit_on_stdin_eof).context("signals")?;
    for line in startup_lines(flags, &gateway, &listeners) {
        println!("{}", redact(&line));
    }
    for (index, port_listeners) in listeners.into_iter().enumerate() {
        for listener in port_listeners {
            tokio::spawn(serve_node(listener, gateway.clone(), index));
        }
    }
    if let Some((router, port_listeners)) = page {
        for listener in port_listeners {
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

/// The lines that are printed at startup.
fn startup_lines(
    flags: &GatewayFlags,
    gateway: &GatewayState,
    listeners: &[Vec<TcpListener>],
) -> Vec<String> {
    let url = |proxied: &ProxiedNode| proxied.gateway_url("127.0.0.1", &gateway.policy);
    let nodes = &gateway.nodes;
    let mut lines: Vec<String> = nodes
        .iter()
        .map(|proxied| {
            format!("gateway: {} {} -> {}", proxied.node.name, url(proxied), proxied.node.url)
        })
        .collect();
    if let Some(key) = &gateway.key {
        let variable = flags.key_env.as_deref().unwrap_or_default();
        lines.push(format!("key: from {variable}, in the header {}", key.header_name()));
    }
    let addresses = listeners.first().into_iter().flatten().filter_map(|l| l.local_addr().ok());
    let addresses: Vec<String> = addresses.map(|address| address.ip().to_string()).collect();
    lines.push(format!(
        "extra addresses: {}, and l1.localhost, l2.localhost ...",
        addresses.join(", ")
    ));
    lines.extend(gateway.policy.origins.iter().map(|origin| format!("allowed: pages of {origin}")));
    if let Some(token) = &gateway.policy.token {
        lines.push(format!("token: every path begins with {token}"));
    }
    if let Some(port) = gateway.policy.page_port {
        let page = http_origin("127.0.0.1", port);
        let (nodes, admins) = nodes.split_at(flags.nodes.len());
        let admin_of = |proxied: &ProxiedNode| {
            let admin =
                admins.iter().find(|admin| admin.node.name == admin_name(&proxied.node.name));
            admin.map(url).unwrap_or_default()
        };
        let admin = match admins {
            [] => String::new(),
            _ => format!("&admin={}", Vec::from_iter(nodes.iter().map(admin_of)).join(",")),
        };
        let list: Vec<String> =
            nodes.iter().map(|proxied| format!("{}={}", proxied.node.name, url(proxied))).collect();
        let protocol = flags.protocol.as_ref();
        let protocol = protocol.map_or_else(String::new, |name| format!("&dialect={name}"));
        // The page sees only the gateway's host, so it needs those of the nodes.
        let hosts = Vec::from_iter(nodes.iter().filter_map(|proxied| proxied.node.url.host_str()));
        let are_distinct = hosts.len() > 1
            && hosts.iter().enumerate().all(|(index, host)| !hosts[..index].contains(host));
        let raft = if flags.raft.is_empty() && are_distinct {
            hosts.join(",")
        } else {
            flags.raft.join(",")
        };
        let raft = if raft.is_empty() { raft } else { format!("&raft={raft}") };
        lines.push(format!(
            "open: {page}/#/?nodes={}{protocol}{raft}{admin}&load=light",
            list.join(",")
        ));
    }
    lines
}

/// Warnings about flags and nodes that expose the key or the gateway.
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

/// `/` and 128 random bits.
fn generate_token_path_prefix() -> anyhow::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
    Ok(bytes.iter().fold("/".to_owned(), |text, byte| format!("{text}{byte:02x}")))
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
