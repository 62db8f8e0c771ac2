//! Starts a server for a page in the background.

use std::net::SocketAddr;

use anyhow::Context as _;
use axum::Router;
use tokio::net::TcpListener;

use crate::listen;

/// Serves on loopback for as long as the process runs. Returns the origin, with the chosen port.
pub async fn serve_on_loopback(router: Router, port: u16) -> anyhow::Result<String> {
    spawn_servers(listen::bind_loopback_v4_and_v6(port).await?, &router)
}

/// Like [`serve_on_loopback`], but on one address of this machine.
///
/// # Errors
/// When the port is in use, or the machine has no such address.
pub async fn serve_on_address(router: Router, address: SocketAddr) -> anyhow::Result<String> {
    spawn_servers(vec![listen::bind_address(address).await?], &router)
}

fn spawn_servers(listeners: Vec<TcpListener>, router: &Router) -> anyhow::Result<String> {
    let address = listeners.first().map(TcpListener::local_addr).transpose()?;
    for listener in listeners {
        tokio::spawn(listen::serve_http(listener, router.clone()));
    }
    address.map(|address| format!("http://{address}")).context("no address to listen on")
}
