//! Runs the gateway, from its flags to its shutdown.

mod page_link;
mod ports;
mod startup_lines;
mod warnings;

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::http::Request;
use fwit_http_server::listen::{self, HeaderLimits};
use fwit_http_server::shutdown::shutdown_signal;
use hyper::body::Incoming;
use hyper::service::service_fn;
use tokio::net::TcpListener;

use self::ports::{BoundPage, bind_node_ports, bind_page};
use self::warnings::security_warnings;
use crate::access::{AccessPolicy, PathToken};
use crate::flags::GatewayFlags;
use crate::key::GatewayApiKey;
use crate::proxy::{GatewayState, ProxiedNode};
use crate::tls;
use crate::upstream::UpstreamClient;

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
    let mut policy = AccessPolicy {
        origins: flags.allowed_origins()?,
        page_port: None,
        hosts: flags.allow_host.clone(),
        token: if flags.token { Some(PathToken::generate()?) } else { None },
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
    for line in startup_lines::startup_lines(flags, &gateway, &node_ports) {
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
