//! Opens a TCP connection to a host, by any of its addresses.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use fwit_engine::environment::TransportError;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::address::OriginAddress;
use crate::options::ConnectionOptions;
use crate::resource_exhaustion::ExhaustedResource;

/// Time after which the next address of a name is tried, too.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(300);

/// Connects to the proxy if there is one, and otherwise to the node.
pub(super) async fn connect_tcp(origin: &OriginAddress) -> Result<TcpStream, TransportError> {
    let options = &origin.settings.options;
    let (host, port) = match &options.proxy {
        Some(proxy) => proxy.host_and_port(),
        None => (origin.host.as_str(), origin.base.port()),
    };
    let failed = |error: &io::Error, message: String| {
        if let Some(resource) = ExhaustedResource::from_error(error, origin.was_reached()) {
            return resource.to_transport_error();
        }
        match &options.proxy {
            Some(proxy) => proxy.error(&format!("can't be reached: {error}")),
            None => TransportError::Network(format!("{message}: {error}")),
        }
    };
    let addresses = resolve_addresses(options, host, port)
        .await
        .map_err(|error| failed(&error, format!("the name {host} is unknown")))?;
    let tcp = connect_to_first_reachable(&addresses)
        .await
        .and_then(|tcp| tcp.set_nodelay(true).map(|()| tcp))
        .map_err(|error| failed(&error, format!("can't connect to {}", origin.root)))?;
    origin.mark_reached();
    Ok(tcp)
}

/// As in a browser, names under `localhost` mean this machine.
async fn resolve_addresses(
    options: &ConnectionOptions,
    host: &str,
    port: u16,
) -> io::Result<Vec<SocketAddr>> {
    let with_port = |ips: &[IpAddr]| ips.iter().map(|ip| SocketAddr::new(*ip, port)).collect();
    if let Some(rule) = options.resolve_rule(host, port) {
        return Ok(with_port(rule.addresses()));
    }
    if host == "localhost" || host.ends_with(".localhost") {
        return Ok(with_port(&[Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()]));
    }
    if let Ok(ip) = host.parse() {
        return Ok(with_port(&[ip]));
    }
    Ok(tokio::net::lookup_host((host, port)).await?.collect())
}

/// Connects to the first address that responds. If one takes long, the next one is tried too, as in
/// a browser.
async fn connect_to_first_reachable(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let mut rest = addresses.iter();
    let mut attempts = FuturesUnordered::new();
    let mut failed: Option<io::Error> = None;
    loop {
        match rest.next() {
            Some(address) => attempts.push(TcpStream::connect(address)),
            None if attempts.is_empty() => {
                return Err(failed.unwrap_or_else(|| ErrorKind::NotFound.into()));
            }
            None => {}
        }
        let delay = if rest.len() > 0 { NEXT_ADDRESS_DELAY } else { Duration::MAX };
        match timeout(delay, attempts.next()).await {
            Ok(Some(Ok(connected))) => return Ok(connected),
            // If this machine has no IPv6, the other address has the better reason.
            Ok(Some(Err(error))) => {
                let is_vague = error.kind() == ErrorKind::AddrNotAvailable;
                failed = Some(failed.filter(|_| is_vague).unwrap_or(error));
            }
            Ok(None) | Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpSocket;

    use super::*;

    #[tokio::test]
    async fn falls_back_quickly_from_unresponsive_address() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        // Its queue is full after two connections, so the next ones wait for minutes.
        let listener = socket.listen(0).unwrap();
        let unresponsive = listener.local_addr().unwrap();
        let mut waiting = Vec::new();
        while let Ok(connection) =
            timeout(Duration::from_secs(1), TcpStream::connect(unresponsive)).await
        {
            waiting.push(connection.unwrap());
        }
        let good = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let good = good.local_addr().unwrap();
        let connected =
            timeout(Duration::from_secs(30), connect_to_first_reachable(&[unresponsive, good]))
                .await;
        assert_eq!(connected.unwrap().unwrap().peer_addr().unwrap(), good);
    }
}
