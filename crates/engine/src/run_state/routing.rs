//! Where a run's requests can go: the nodes, their connections, and the leader.

use std::cell::{Cell, RefCell};

use fwit_plan::plan::ClusterConfig;
use fwit_quantities::units::Micros;

use crate::cluster::leader_cache::LeaderCache;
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
    pub any_node_responded: Cell<bool>,
    /// The longest response time of a status request so far: roughly the highest round-trip time to
    /// a node.
    pub max_rtt: Cell<Micros>,
    /// Whether each node reported that it is the leader, in its last status.
    pub leader_claims: RefCell<Vec<Option<bool>>>,
    /// Whether a connection has failed during the load, so a browser may have sent a request twice.
    pub(crate) has_connection_failed: Cell<bool>,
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
            any_node_responded: Cell::default(),
            max_rtt: Cell::default(),
            leader_claims: RefCell::new(vec![None; topology.nodes.len()]),
            has_connection_failed: Cell::default(),
            topology: RefCell::new(topology),
        }
    }
}
