//! The engine's knowledge of the cluster under test: nodes, addresses, the leader, unreachable
//! nodes and injected faults.

pub mod addresses;
pub(crate) mod backoff;
pub mod client_pauses;
pub mod failover;
pub mod fault_state;
pub mod faults;
pub(crate) mod home_node;
pub mod leader_cache;
pub(crate) mod leader_search;
pub mod leadership;
mod manual_actions;
pub(crate) mod node_reports;
mod reachability;
pub(crate) mod responsiveness;
pub(crate) mod rolling_state;
pub(crate) mod status_responses;
pub mod topology;
pub mod trust;
pub mod unreachable_nodes;
pub mod write_gaps;
pub(crate) mod write_outage;
