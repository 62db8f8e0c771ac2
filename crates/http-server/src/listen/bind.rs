//! Opens ports, with errors that name the flag to change.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use anyhow::{Context, anyhow};
use tokio::net::TcpListener;

/// A port that is free on one address can be in use on another, so port 0 gets several attempts.
const MAX_FREE_PORT_ATTEMPTS: u32 = 20;

/// The addresses to listen on.
#[derive(Debug, Clone, Copy)]
pub enum ListenScope {
    /// On `[::1]` and this many addresses, from 127.0.0.1 on.
    Loopback(u8),
    /// On `[::1]` and all IPv4 addresses.
    AllInterfaces,
}

/// Binds a port on all requested addresses. Addresses that the system does not have are skipped,
/// except for 127.0.0.1, which is required. Port 0 chooses a free port.
///
/// # Errors
/// Another program uses the port, or the system denies access to it.
pub async fn bind_port(
    port: u16,
    flag_name: &str,
    scope: ListenScope,
) -> anyhow::Result<Vec<TcpListener>> {
    let mut tries = if port == 0 { MAX_FREE_PORT_ATTEMPTS } else { 1 };
    loop {
        tries -= 1;
        match bind_all_addresses(port, flag_name, scope).await {
            Err(_) if tries > 0 => {}
            result => return result,
        }
    }
}

async fn bind_all_addresses(
    port: u16,
    flag_name: &str,
    scope: ListenScope,
) -> anyhow::Result<Vec<TcpListener>> {
    let (first_ip, address_count) = match scope {
        ListenScope::Loopback(count) => (Ipv4Addr::LOCALHOST, count),
        ListenScope::AllInterfaces => (Ipv4Addr::UNSPECIFIED, 1),
    };
    let first = bind_if_present((first_ip, port).into(), flag_name).await?;
    let first = first.context("this system has no 127.0.0.1")?;
    let bound_port = first.local_addr()?.port();

    let mut listeners = vec![first];
    let more = (2..=address_count).map(|last_byte| IpAddr::from([127, 0, 0, last_byte]));
    for address in more.chain([Ipv6Addr::LOCALHOST.into()]) {
        listeners.extend(bind_if_present((address, bound_port).into(), flag_name).await?);
    }
    Ok(listeners)
}

/// The flags that choose the port of a page or a node.
pub const PORT_FLAGS: &str = "--port (the demo has --cluster-port too)";

/// Opens a port on 127.0.0.1, and on \[::1\] if the machine has IPv6.
pub async fn bind_loopback_v4_and_v6(port: u16) -> anyhow::Result<Vec<TcpListener>> {
    bind_port(port, PORT_FLAGS, ListenScope::Loopback(1)).await
}

pub async fn bind_address(address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| explain_bind_error(error, address, PORT_FLAGS))
}

pub fn port_in_use_message(port: u16, flag_name: &str) -> String {
    format!("port {port} is taken by another program; choose another with {flag_name}")
}

/// Opens a port on one address. `None` if the system does not have the address.
async fn bind_if_present(
    address: SocketAddr,
    flag_name: &str,
) -> anyhow::Result<Option<TcpListener>> {
    match TcpListener::bind(address).await {
        Ok(listener) => Ok(Some(listener)),
        Err(error)
            if address.ip() == Ipv4Addr::LOCALHOST
                || matches!(
                    error.kind(),
                    io::ErrorKind::AddrInUse | io::ErrorKind::PermissionDenied
                ) =>
        {
            Err(explain_bind_error(error, address, flag_name))
        }
        Err(_) => Ok(None),
    }
}

fn explain_bind_error(error: io::Error, address: SocketAddr, flag_name: &str) -> anyhow::Error {
    let port = address.port();
    let cause = match error.kind() {
        io::ErrorKind::AddrInUse => anyhow!(port_in_use_message(port, flag_name)),
        io::ErrorKind::PermissionDenied => {
            anyhow!("port {port} requires elevated privileges; choose another with {flag_name}")
        }
        _ => error.into(),
    };
    cause.context(format!("cannot listen on {address}"))
}
