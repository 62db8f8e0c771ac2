//! A transport for a plan whose only node is a server of the test.

use std::sync::Arc;

use fwit_engine::environment::{
    RedirectMode, Transport as _, TransportError, TransportRequest, TransportResponse,
};
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::transport::{NativeTransport, NativeTransportConfig};
use fwit_plan::plan::{BaseUrl, Plan, preset_plan};
use fwit_plan::protocol::{HttpStatusSet, ProtocolRequest};
use rustls::ClientConfig;

pub fn single_node_transport(node: &str, threads: usize) -> NativeTransport {
    single_node_transport_with_tls(node, threads, None)
}

pub fn single_node_transport_with_tls(
    node: &str,
    threads: usize,
    tls: Option<Arc<ClientConfig>>,
) -> NativeTransport {
    let Plan { mut cluster, .. } = preset_plan("quick").unwrap();
    cluster.nodes.truncate(1);
    cluster.nodes[0].url = BaseUrl::parse(node).unwrap();
    let clock = NativeClock::start();
    let network = NativeTransportConfig {
        secret_headers: Default::default(),
        options: Default::default(),
        certificate_advice: None,
        clock,
        tls,
        max_connections_per_address: None,
        max_total_connections: None,
        threads,
        fault_injector: None,
        request_log: None,
    };
    NativeTransport::new(&cluster, &network).unwrap()
}

pub async fn send_request(
    transport: &NativeTransport,
    base: &str,
    request: &ProtocolRequest<'_>,
    follow: bool,
) -> Result<TransportResponse, TransportError> {
    transport
        .send(&TransportRequest {
            progress: None,
            header_demand: fwit_engine::environment::HeaderDemand::NONE,
            address: 0,
            base,
            request,
            text_statuses: &HttpStatusSet::ALL,
            redirects: if follow { RedirectMode::Any } else { RedirectMode::SameNode },
        })
        .await
}
