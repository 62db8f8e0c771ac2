//! Asks a node whether it responds, outside of a load.

use fwit_engine::environment::{
    Transport as _, TransportError, TransportRequest, TransportResponse, with_timeout,
};
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::plan::{ClusterConfig, NodeConfig};
use fwit_quantities::units::Micros;

/// How long a node may take to report its status.
const STATUS_TIMEOUT: Micros = Micros(2_000_000);

/// Why the first node does not respond, with its name. `None` if that is not known.
pub async fn probe_first_node<'a>(
    transport: &NativeTransport,
    cluster: &'a ClusterConfig,
    clock: NativeClock,
) -> Option<(&'a str, TransportError)> {
    let node = cluster.nodes.first()?;
    let error = if cluster.protocol.sends_status_requests() {
        fetch_node_status(transport, cluster, node, clock).await?.err()?
    } else {
        let url = node.url.to_string();
        with_timeout(&clock, STATUS_TIMEOUT, transport.check_connection(&url)).await?.err()?
    };
    Some((&node.name, error))
}

/// A node's response to the status request, or `None` on timeout.
pub async fn fetch_node_status(
    transport: &NativeTransport,
    cluster: &ClusterConfig,
    node: &NodeConfig,
    clock: NativeClock,
) -> Option<Result<TransportResponse, TransportError>> {
    let base = node.url.to_string();
    let request = &cluster.protocol.status_request();
    let call = TransportRequest::with_text(0, &base, request);
    with_timeout(&clock, STATUS_TIMEOUT, transport.send(&call)).await
}
