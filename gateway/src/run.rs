//! Starts the gateway: checks the flags, opens the ports and prints the addresses.

mod messages;

use std::convert::Infallible;
use std::net::IpAddr;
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

use self::messages::{security_warnings, startup_lines};
use crate::access::AccessPolicy;
use crate::flags::{GatewayFlags, NodeConfig};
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

    let (proxied_nodes, listeners) = bind_nodes(flags, nodes).await?;
    let page = bind_page(flags).await?;
    policy.page_port = page.as_ref().map(|page| page.port);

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
    for line in startup_lines(flags, &gateway, &listeners) {
        println!("{}", redact(&line));
    }
    for (index, port_listeners) in listeners.into_iter().enumerate() {
        for listener in port_listeners {
            tokio::spawn(serve_node(listener, gateway.clone(), index));
        }
    }
    if let Some(BoundPage { router, listeners, .. }) = page {
        for listener in listeners {
            tokio::spawn(listen::serve_with_limits(listener, router.clone(), HEADER_LIMITS));
        }
    }
    println!("ready");
    stopped.await;
    Ok(())
}

/// Opens a port for each node. Returns the nodes, and the listeners of each.
async fn bind_nodes(
    flags: &GatewayFlags,
    nodes: Vec<NodeConfig>,
) -> anyhow::Result<(Vec<ProxiedNode>, Vec<Vec<TcpListener>>)> {
    let scope = listen_scope(flags, flags.addresses);
    let mut proxied_nodes = Vec::new();
    let mut listeners = Vec::new();
    for (node, index) in nodes.into_iter().zip(0_u16..) {
        let port = if flags.port == 0 { 0 } else { flags.port.saturating_add(index) };
        let port_listeners = listen::bind_port(port, "--port", scope).await?;
        proxied_nodes.push(ProxiedNode { node, port: bound_port(&port_listeners)? });
        listeners.push(port_listeners);
    }
    Ok((proxied_nodes, listeners))
}

/// The page, with its port open but not yet served.
struct BoundPage {
    router: Router,
    listeners: Vec<TcpListener>,
    port: u16,
}

/// `None` if the gateway serves no page.
async fn bind_page(flags: &GatewayFlags) -> anyhow::Result<Option<BoundPage>> {
    let router = match (&flags.page, &flags.own_page) {
        (Some(folder), _) => with_page_headers_and_null_route(static_file_router(folder)?),
        (None, Some(embedded)) => embedded.clone(),
        (None, None) => return Ok(None),
    };
    let listeners =
        listen::bind_port(flags.page_port, "--page-port", listen_scope(flags, 1)).await?;
    let port = bound_port(&listeners)?;
    Ok(Some(BoundPage { router, listeners, port }))
}

fn listen_scope(flags: &GatewayFlags, loopback_addresses: u8) -> ListenScope {
    if flags.listen_all {
        ListenScope::AllInterfaces
    } else {
        ListenScope::Loopback(loopback_addresses)
    }
}

fn bound_port(listeners: &[TcpListener]) -> anyhow::Result<u16> {
    Ok(listeners.first().context("no address to listen on")?.local_addr()?.port())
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

/// `/` and 128 random bits.
fn generate_token_path_prefix() -> anyhow::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
    Ok(bytes.iter().fold("/".to_owned(), |text, byte| format!("{text}{byte:02x}")))
}
