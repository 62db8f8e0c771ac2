//! Records what responses show about the connection to each node.

use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;

use super::{NodeConnectionTally, Recorder};

impl Recorder {
    /// A status request, which asks for the leader, was sent to a node.
    pub fn record_status_request(&mut self, node: u16) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.status_requests += 1;
        }
    }

    /// A node responded to a status request after `latency`.
    pub fn record_status_response(&mut self, node: u16, latency: Micros) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.update_min_rtt(latency);
        }
    }

    /// Records the connection details from the response to a request that is not part of the load.
    pub fn record_connection_info(&mut self, node: u16, timing: &NetworkTiming) {
        if let Some(node) = self.nodes.get_mut(usize::from(node)) {
            node.timing_header = true;
            node.http_version = timing.http_version;
        }
    }

    pub fn record_http_version(&mut self, node: usize, version: HttpVersion) {
        if let Some(node) = self.nodes.get_mut(node) {
            node.http_version = version;
        }
    }

    /// Copies the nodes' protocols and `timing_header` from another recorder.
    pub fn copy_connection_info(&mut self, other: &Recorder) {
        for (node, known) in self.nodes.iter_mut().zip(&other.nodes) {
            node.http_version = known.http_version;
            node.timing_header = known.timing_header;
        }
    }

    /// What is known of the nodes' connections.
    pub fn node_tallies(&self) -> &[NodeConnectionTally] {
        &self.nodes
    }
}
