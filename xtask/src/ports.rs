//! Checks whether a port is free.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, TcpListener};

use anyhow::{Context as _, Result, bail};

/// Checks that a port is free on both loopback addresses.
///
/// # Errors
/// When it is not free. The error has the address that is taken, or the system's message.
pub fn ensure_port_free(port: u16) -> Result<()> {
    for address in [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)] {
        match TcpListener::bind((address, port)) {
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::AddrInUse => {
                bail!("port {port} is taken by another program (on {address})")
            }
            // This machine has no IPv6.
            Err(_) if address.is_ipv6() => {}
            Err(error) => {
                return Err(error).with_context(|| format!("cannot listen on {address}:{port}"));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_names_the_port_in_use() {
        let taken = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = taken.local_addr().unwrap().port();
        let error = ensure_port_free(port).unwrap_err().to_string();
        assert_eq!(error, format!("port {port} is taken by another program (on 127.0.0.1)"));
    }
}
