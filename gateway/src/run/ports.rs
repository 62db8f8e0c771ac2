//! Opens the gateway's ports.

use std::net::SocketAddr;

use anyhow::Context;
use axum::Router;
use fwit_http_server::listen::{self, ListenScope};
use fwit_http_server::page::{static_file_router, with_page_headers_and_null_route};
use tokio::net::TcpListener;

use crate::flags::GatewayFlags;

/// A port that is open on all its addresses, but not yet served.
pub(super) struct BoundPort {
    pub(super) number: u16,
    pub(super) listeners: Vec<TcpListener>,
}

impl BoundPort {
    async fn open(port: u16, flag_name: &str, scope: ListenScope) -> anyhow::Result<Self> {
        let listeners = listen::bind_port(port, flag_name, scope).await?;
        let number = listeners.first().context("no address to listen on")?.local_addr()?.port();
        Ok(Self { number, listeners })
    }

    pub(super) fn local_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.listeners.iter().filter_map(|listener| listener.local_addr().ok())
    }
}

/// Opens `count` ports from `--port` on, or free ones if that is 0.
pub(super) async fn bind_node_ports(
    flags: &GatewayFlags,
    count: usize,
) -> anyhow::Result<Vec<BoundPort>> {
    let scope = listen_scope(flags, flags.addresses);
    let mut ports = Vec::new();
    for index in (0_u16..).take(count) {
        let port = if flags.port == 0 { 0 } else { flags.port.saturating_add(index) };
        ports.push(BoundPort::open(port, "--port", scope).await?);
    }
    Ok(ports)
}

pub(super) struct BoundPage {
    pub(super) router: Router,
    pub(super) port: BoundPort,
}

/// `None` if the gateway serves no page.
pub(super) async fn bind_page(flags: &GatewayFlags) -> anyhow::Result<Option<BoundPage>> {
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
