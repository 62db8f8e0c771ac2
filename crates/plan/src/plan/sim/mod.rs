//! The simulated cluster of a plan (`cluster.sim`): its parameters.
//!
//! The same types serve as the model and as the file format: every value is a number with its unit
//! in its name, and is used unchanged after validation. Times are milliseconds, unless a name says
//! seconds.

mod addresses;
mod presets;
mod validation;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{BaseUrl, NodeConfig};
pub use addresses::{sim_node_index, sim_node_url};
pub(super) use presets::LOSES_VALUES_PRESET;
pub use presets::{SIM_PRESETS, SimPreset, preset_sim_cluster};
pub(super) use validation::validate_sim_cluster;

/// A simulated cluster: nodes, network delays, service times, faults. See docs/reference/simulation.md.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SimCluster {
    /// In files, a preset's name may replace the parameters. It is empty in a validated plan, which
    /// has the parameters.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub preset: String,
    /// The members: at least one, with distinct names.
    pub nodes: Vec<SimNode>,
    /// Name of the node that leads at the start; empty for the first.
    pub leader: String,
    /// Round trip between any two nodes.
    pub between: SimRoundTrip,
    /// Pairs of nodes with another round trip.
    pub links: Vec<SimNodeLink>,
    /// Time to make a write durable, at each node. It is a delay: writes do not queue for it.
    pub fsync: ServiceTime,
    /// How a follower handles a read.
    pub reads: FollowerReadMode,
    /// How a follower handles a write.
    pub writes: FollowerWriteMode,
    /// Time from the loss of a leader until there is a new one.
    pub election: SimRoundTrip,
    /// Nodes that crash, and may return.
    pub outages: Vec<SimOutage>,
    /// The leader serves reads from uncommitted writes. If it crashes, values that clients have
    /// read are lost.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub uncommitted_reads: bool,
    /// The rate above which a node responds with 429. `None` for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<SimRateLimit>,
    /// Maximum number of requests that a client has in flight at a node. Further ones wait, as they
    /// do for a browser's six connections. `None` for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connections: Option<u32>,
    /// How events reach subscribers.
    pub events: SimEventDelivery,
    /// How service times change during the run.
    pub drift: ServiceTimeDrift,
    /// Operations whose service time is a multiple of that of a read or write.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub factors: BTreeMap<String, f64>,
}

impl Default for SimCluster {
    fn default() -> Self {
        SimCluster {
            preset: String::new(),
            nodes: Vec::new(),
            leader: String::new(),
            between: SimRoundTrip { mean_ms: 1.0, jitter_ms: 0.0 },
            links: Vec::new(),
            fsync: ServiceTime {
                shape: DistributionShape::Constant,
                ..ServiceTime::exponential(1.0)
            },
            reads: FollowerReadMode::Local,
            writes: FollowerWriteMode::Redirect,
            election: SimRoundTrip { mean_ms: 1_500.0, jitter_ms: 500.0 },
            outages: Vec::new(),
            uncommitted_reads: false,
            rate_limit: None,
            connections: None,
            events: SimEventDelivery::default(),
            drift: ServiceTimeDrift::default(),
            factors: BTreeMap::new(),
        }
    }
}

/// One simulated node: a single server that handles requests in order of arrival.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SimNode {
    /// Name in tables; empty for `n1`, `n2` and so on.
    pub name: String,
    /// Round trip between the clients and the node.
    pub distance: SimRoundTrip,
    /// Service time of a read.
    pub read: ServiceTime,
    /// Service time of a write or an event, if the node leads.
    pub write: ServiceTime,
    /// Service time for redirecting or forwarding a request, if the node follows.
    pub redirect: ServiceTime,
}

impl Default for SimNode {
    fn default() -> Self {
        SimNode {
            name: String::new(),
            distance: SimRoundTrip { mean_ms: 1.0, jitter_ms: 0.0 },
            read: ServiceTime::exponential(0.4),
            write: ServiceTime::exponential(2.0),
            redirect: ServiceTime::exponential(0.15),
        }
    }
}

/// A round trip. Each direction takes half of it, plus or minus up to half the jitter, uniformly
/// distributed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SimRoundTrip {
    pub mean_ms: f64,
    /// Largest difference from the mean, ms. It must not exceed the mean.
    pub jitter_ms: f64,
}

/// A service time. `mean_ms` is the mean for every shape.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ServiceTime {
    /// The distribution.
    pub shape: DistributionShape,
    pub mean_ms: f64,
    /// Standard deviation of the logarithm: for `lognormal`, and for each mode of `bimodal`.
    pub sigma: f64,
    /// `bimodal`: share of the slow mode, 0 to 1.
    pub slow_share: f64,
    /// `bimodal`: how many times longer the slow mode takes.
    pub slow_factor: f64,
}

impl ServiceTime {
    /// Exponential with this mean, ms.
    pub const fn exponential(mean_ms: f64) -> ServiceTime {
        ServiceTime {
            shape: DistributionShape::Exponential,
            mean_ms,
            sigma: 0.3,
            slow_share: 0.1,
            slow_factor: 10.0,
        }
    }
}

impl Default for ServiceTime {
    fn default() -> Self {
        ServiceTime::exponential(1.0)
    }
}

/// A distribution of service times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum DistributionShape {
    /// Always the mean.
    Constant,
    Exponential,
    Lognormal,
    /// Either fast or slow, with a given probability for slow.
    Bimodal,
}

/// A round trip between two nodes that differs from [`SimCluster::between`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SimNodeLink {
    /// Name of one node.
    pub from: String,
    /// Name of the other node. The delay is the same in both directions.
    pub to: String,
    /// The round trip.
    pub delay: SimRoundTrip,
}

/// How a follower handles a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum FollowerReadMode {
    /// Serves its own copy, which lags the leader's by the network delay.
    Local,
    /// Forwards the request to the leader, and relays the response.
    Forward,
    /// Redirects the client to the leader (307).
    Leader,
}

/// How a follower handles a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum FollowerWriteMode {
    /// Redirects the client to the leader (307).
    Redirect,
    /// Forwards the request to the leader, and relays the response.
    Forward,
}

/// A node that crashes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SimOutage {
    /// The node's name.
    pub node: String,
    /// When it crashes, seconds after the start of the cluster.
    pub at_s: f64,
    /// When it returns, seconds; `null` for never.
    #[serde(default)]
    pub back_s: Option<f64>,
}

/// A token bucket for each node.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SimRateLimit {
    /// Accepted requests per second.
    pub per_s: f64,
    /// Requests that are accepted at once after a pause.
    pub burst: f64,
}

/// How an event gets from the leader to a subscriber.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SimEventDelivery {
    /// Delay in addition to those of the network.
    pub delay: SimRoundTrip,
    /// Share of events that a subscriber does not receive, 0 to 1.
    pub loss: f64,
    /// Share of events that a subscriber receives twice, 0 to 1.
    pub duplication: f64,
}

/// How all service times change over time. They are multiplied by `per_minute^minutes * exp(x)`,
/// where x changes once per second: `x = persistence * x + sigma * normal`.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ServiceTimeDrift {
    /// Factor per minute; 1 for no change.
    pub per_minute: f64,
    /// Standard deviation of the random part of x; 0 for none.
    pub sigma: f64,
    /// 0: each second is independent; between 0 and 1: a disturbance decays; 1: a random walk.
    pub persistence: f64,
}

impl Default for ServiceTimeDrift {
    fn default() -> Self {
        ServiceTimeDrift { per_minute: 1.0, sigma: 0.0, persistence: 0.0 }
    }
}

impl SimCluster {
    /// Name of the node with this index.
    pub fn node_name(&self, index: usize) -> String {
        let name = self.nodes.get(index).map_or("", |n| n.name.trim());
        if name.is_empty() { format!("n{}", index + 1) } else { name.to_string() }
    }

    /// The index of the node with this name.
    pub fn node_index(&self, name: &str) -> Option<usize> {
        (0..self.nodes.len()).find(|i| self.node_name(*i) == name.trim())
    }

    /// The nodes as clients see them: names and addresses that exist only in the simulation.
    pub fn to_plan_nodes(&self) -> Vec<NodeConfig> {
        let node = |i| {
            let url = BaseUrl::parse(&sim_node_url(i)).ok()?;
            Some(NodeConfig {
                raft: None,
                admin: None,
                name: self.node_name(i),
                url,
                extra_addresses: Vec::new(),
            })
        };
        (0..self.nodes.len()).filter_map(node).collect()
    }
}
