//! What a connection check shows about the cluster as a whole.

use fwit_engine::diagnostics::connection_check::{
    AddressProbeResult, FindingSeverity, NodeConnectionCheck,
};

/// The role that a node reports in its status if it leads.
const LEADER_ROLE: &str = "leader";

pub(super) struct CheckFindings {
    /// `Bad` if no address was checked.
    pub worst: FindingSeverity,
    pub address_count: usize,
    /// The names of the nodes with an address that can't be loaded.
    pub unusable_nodes: Vec<String>,
    /// Whether all nodes respond, but none of them leads.
    pub lacks_leader: bool,
    /// Whether a request has failed in the browser, which CORS restricts.
    pub may_need_cors: bool,
}

impl CheckFindings {
    /// `expects_leader` is whether the protocol can discover a leader.
    pub fn find(nodes: &[NodeConnectionCheck], expects_leader: bool) -> CheckFindings {
        let addresses = || nodes.iter().flat_map(|node| &node.addresses);
        let worst = addresses()
            .map(AddressProbeResult::worst_severity)
            .max()
            .unwrap_or(FindingSeverity::Bad);
        let has_failed = worst == FindingSeverity::Bad;
        let has_leader = addresses().any(|address| address.role.as_deref() == Some(LEADER_ROLE));
        let is_unusable = |node: &&NodeConnectionCheck| {
            node.addresses.iter().any(|address| address.worst_severity() == FindingSeverity::Bad)
        };
        CheckFindings {
            worst,
            address_count: addresses().count(),
            unusable_nodes: nodes
                .iter()
                .filter(is_unusable)
                .map(|node| node.name.clone())
                .collect(),
            lacks_leader: expects_leader && !has_failed && !has_leader,
            may_need_cors: has_failed && !addresses().any(|address| address.is_native),
        }
    }
}
