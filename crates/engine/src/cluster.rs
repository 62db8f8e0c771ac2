//! The engine's knowledge of the cluster under test: nodes, addresses, the leader, unreachable
//! nodes and injected faults.

pub mod addresses;
pub mod fault_state;
pub mod faults;
pub(crate) mod home_nodes;
pub mod leader_cache;
pub mod leader_search;
pub mod leadership;
pub mod members;
pub(crate) mod node_health;
pub(crate) mod node_probe;
pub mod topology;
pub mod trust;
pub mod write_outages;
