//! Where a run's requests can go: the nodes, their connections, and the leader.

use std::cell::RefCell;

use fwit_plan::plan::ClusterConfig;

use crate::cluster::leader_cache::LeaderCache;
use crate::cluster::node_reports::NodeReports;
use crate::cluster::status_responses::StatusResponses;
use crate::cluster::topology::ClusterTopology;
use crate::cluster::trust::OriginTrust;
use crate::cluster::unreachable_nodes::UnreachableNodes;
use crate::environment::ConcurrencyLimits;
use crate::load::permits::PermitPool;

#[derive(Debug)]
pub struct RoutingState {
    /// Nodes and addresses.
    pub topology: RefCell<ClusterTopology>,
    /// Where requests may go, and the leaders that were named elsewhere.
    pub trust: RefCell<OriginTrust>,
    /// The limits on requests in flight.
    pub permits: PermitPool,
    /// Nodes that clients have abandoned, if the protocol has no leader.
    pub unreachable_nodes: UnreachableNodes,
    /// The search for the leader, and its last result.
    pub leader_cache: LeaderCache,
    pub node_reports: NodeReports,
    pub status_responses: StatusResponses,
}

impl RoutingState {
    pub(super) fn new(
        cluster: &ClusterConfig,
        limits: ConcurrencyLimits,
        restricts_origins: bool,
    ) -> RoutingState {
        let topology = ClusterTopology::new(cluster);
        let limits_per_address = topology.connection_limits_per_address(limits.per_address);
        RoutingState {
            trust: RefCell::new(OriginTrust::new(cluster, restricts_origins)),
            permits: PermitPool::new(&limits_per_address, limits.total),
            unreachable_nodes: UnreachableNodes::default(),
            leader_cache: LeaderCache::default(),
            node_reports: NodeReports::default(),
            status_responses: StatusResponses::default(),
            topology: RefCell::new(topology),
        }
    }
}
