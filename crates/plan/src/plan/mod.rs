//! The plan, which describes what to run: its types, file format, form draft, presets and link
//! encoding.
//!
//! A `Plan` is always valid. Every constructor goes through [`validate_plan`], which reports all
//! problems at once. Secrets (API keys) are not part of a plan.

pub mod address_list;
mod base_url;
pub mod chaos;
mod consent;
mod draft;
pub mod duration;
pub mod field_labels;
mod fields;
mod file;
mod file_version;
mod line_rules;
mod link;
mod load;
mod mix;
pub mod name;
mod nodes;
mod presets;
mod problem;
mod resolve_nodes;
mod resolve_protocol;
#[cfg(test)]
mod schema_tests;
pub mod serialization;
pub mod settings;
mod sim;
pub mod source;
pub mod spellings;
#[cfg(test)]
mod spellings_tests;
pub mod split;
pub mod stages;
mod subscribers;
pub mod threshold;
mod trusted_origins;
mod validate;
mod validate_mix;
mod validate_workload;
pub mod written_yaml;
mod yaml_layout;

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_quantities::units::Micros;

use crate::protocol::{Login, Protocol};

pub use address_list::parse_address_list;
pub use base_url::BaseUrl;
pub use chaos::ChaosRule;
pub use draft::{KEY_PER_CLIENT_FIELD, NativeFaults, NodeDraft, PlanDraft, sim_cluster_to_json};
pub use fields::{
    CLOSED_MODEL, FieldRange, FieldUnit, OPEN_MODEL, PlanField, PlanFieldKind, SECTION_KEYS,
    SECTION_LOAD, SECTION_LOAD_MODEL, field_range, fields_in_section, find_plan_field,
};
pub use file::{DataFileEntry, KeyDistribution, KeyValueConfig, RowOrder};
pub use link::{decode_plan_link, encode_plan_link};
pub use nodes::MAX_NODES;
pub use presets::{PLAN_PRESETS, PlanPreset, default_nodes, preset_mix_for_protocol, preset_plan};
pub use problem::ValidationProblem;
pub use sim::{
    DistributionShape, FollowerReadMode, FollowerWriteMode, SIM_PRESETS, ServiceTime,
    ServiceTimeDrift, SimCluster, SimEventDelivery, SimNode, SimNodeLink, SimOutage, SimPreset,
    SimRateLimit, SimRoundTrip, preset_sim_cluster, sim_node_index, sim_node_url,
};
pub use stages::{LoadStage, StageRamp};
pub use threshold::Threshold;
pub use validate::validate_plan;

/// Shorter values repeat, so a read can't be traced to one write.
pub const MIN_UNIQUE_VALUE_BYTES: u32 = 8;

/// What to run: cluster, load, mix, keys. Always valid.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// Its name, shown wherever the run is shown.
    pub name: String,
    /// The seed of all random numbers in the run.
    pub seed: u64,
    /// The nodes and how to talk to them.
    pub cluster: ClusterConfig,
    /// How much load, for how long.
    pub load: LoadConfig,
    /// Weight of each operation and then of each flow, in the protocol's order; at least one is above zero.
    pub mix: Vec<(String, u32)>,
    /// Keys and values.
    pub keys: KeyValueConfig,
    /// Clients keep sending requests to their own node, and follow each redirect, instead of going
    /// to the leader directly.
    pub disable_leader_stickiness: bool,
    /// Leader-sticky clients send everything to the leader that the nodes report, even if no node
    /// redirects.
    pub send_to_leader: bool,
    /// Number of listeners to the events topic.
    pub subscribers: u32,
    /// After the load, read back every key whose write was acknowledged.
    pub verify: bool,
    /// After the load and its verification, delete what the run created.
    pub cleanup: bool,
    /// The data files, by their names in the protocol.
    pub data: BTreeMap<String, DataFileEntry>,
    /// Conditions that the run must meet: `get.service.p95 < 50ms`.
    pub thresholds: Vec<Threshold>,
    /// Actions during the load: `at 60s: pause leader for 5s`.
    pub chaos: Vec<ChaosRule>,
}

impl Plan {
    /// Whether `send_to_leader` must be on for its stickiness to work on any cluster. Nodes that
    /// forward requests never make a client move, so it must start at the leader.
    pub fn needs_sending_to_leader(&self) -> bool {
        !self.disable_leader_stickiness && self.cluster.protocol.supports_leader_discovery()
    }

    /// Whether requests follow the load and its verification.
    pub fn has_cleanup_or_teardown(&self) -> bool {
        let protocol = &self.cluster.protocol;
        self.cleanup
            || !protocol.teardown_requests().is_empty()
            || !protocol.client_steps().teardown.is_empty()
    }

    /// Whether each client has its own key, login, cookies or row of a data file.
    pub fn has_identity_per_client(&self) -> bool {
        self.cluster.protocol.source_file().has_client_state()
            || self.data.values().any(|entry| entry.order == RowOrder::PerClient)
    }

    /// Whether each client sends this login itself.
    pub fn logs_in_per_client(&self, login: &Login) -> bool {
        self.cluster.protocol.keeps_cookies()
            || login.depends_on_client(|file| self.row_order(file) == RowOrder::PerClient)
    }

    /// How many requests of each client's setup precede the login. A shared login comes first.
    pub fn steps_before_login(&self) -> usize {
        let protocol = &self.cluster.protocol;
        let is_per_client = protocol.login().is_some_and(|login| self.logs_in_per_client(login));
        if is_per_client { protocol.client_steps().steps_before_login } else { 0 }
    }

    /// What only a native run can send.
    pub fn browser_problems(&self) -> Vec<ValidationProblem> {
        let problems = self.cluster.protocol.browser_problems().iter();
        problems
            .map(|(field, message)| {
                ValidationProblem::new(format!("cluster.custom.{field}"), message)
            })
            .collect()
    }

    pub fn row_order(&self, data_file: &str) -> RowOrder {
        self.data.get(data_file).map(|entry| entry.order).unwrap_or_default()
    }
}

/// The cluster under test.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterConfig {
    /// The protocol its nodes speak.
    pub protocol: Arc<Protocol>,
    /// Its nodes: at least one, with distinct names and addresses.
    pub nodes: Vec<NodeConfig>,
    /// Origins besides the nodes' own to which an API key may be sent, such as those of possible
    /// leaders.
    pub trusted_origins: Vec<BaseUrl>,
    /// Each request has a `traceparent` header, which the nodes' tracing system can use.
    pub traceparent: bool,
    /// The simulated cluster. It is set if and only if the protocol is that of the simulated
    /// cluster.
    pub sim: Option<SimCluster>,
}

/// One member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    /// Name in tables.
    pub name: String,
    /// Its base URL.
    pub url: BaseUrl,
    /// Extra addresses of the same node, for more connections: the browser has separate ones for
    /// each origin.
    pub extra_addresses: Vec<BaseUrl>,
    /// The address by which other nodes name it as their leader.
    pub raft: Option<String>,
    /// The base URL of its admin API, if that is not `url`.
    pub admin: Option<BaseUrl>,
}

impl NodeConfig {
    /// All addresses to send requests to: the extra addresses if there are any, otherwise the
    /// node's own.
    pub fn request_target_urls(&self) -> impl Iterator<Item = &BaseUrl> {
        let url = if self.extra_addresses.is_empty() { Some(&self.url) } else { None };
        url.into_iter().chain(&self.extra_addresses)
    }
}

/// The default of [`LoadConfig::queue_max`]. A full queue takes about 100 MB.
pub const DEFAULT_QUEUE_CAPACITY: u32 = 100_000;

/// How much load, for how long.
#[derive(Clone, Debug, PartialEq)]
pub struct LoadConfig {
    /// Closed or open.
    pub model: LoadModel,
    /// Number of simulated clients. If a closed load has stages, it is that of the highest stage.
    /// In the open model, arrivals are assigned to the clients in turn.
    pub clients: u32,
    /// Time before the measured window.
    pub warmup: Micros,
    /// The measured window.
    pub duration: Micros,
    /// The load ends after exactly this many requests, if that is before the end of `duration`.
    /// There is no warm-up then.
    pub requests: Option<u32>,
    /// Longest time that a request may take. After it, the request is cancelled.
    pub timeout: Micros,
    /// Open model: the maximum number of due requests that may wait for a connection. Further ones
    /// are dropped and counted.
    pub queue_max: u32,
    /// After a failed connection, clients pause, and use another node if the protocol has no
    /// leader.
    pub failover: bool,
    /// How the number of clients, or the rate, changes during warm-up and measured window together.
    /// Empty if it is constant.
    pub stages: Vec<LoadStage>,
}

impl LoadConfig {
    /// Warm-up and measured window together.
    pub fn total_duration(&self) -> Micros {
        self.warmup + self.duration
    }

    /// The planned number of clients (closed model) or of arrivals per second (open model) at a
    /// moment after the start.
    pub fn target_load_at(&self, at: Micros) -> f64 {
        match self.model {
            _ if !self.stages.is_empty() => stages::load_level_at(&self.stages, at),
            LoadModel::Closed { .. } => f64::from(self.clients),
            LoadModel::Open { rate_per_s, .. } => rate_per_s,
        }
    }
}

/// What determines when the next request is due.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LoadModel {
    /// Each client sends its next request a think time after its last response.
    Closed {
        /// Shortest think time.
        think: Micros,
        /// Largest random addition to the think time; uniformly distributed.
        jitter: Micros,
    },
    /// A schedule fixed before the start: requests are due whether or not earlier ones have
    /// finished.
    Open {
        /// Arrivals per second, over all nodes.
        rate_per_s: f64,
        /// How the arrivals are spaced.
        arrivals: ArrivalDistribution,
    },
}

/// The spacing of open arrivals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArrivalDistribution {
    /// Independent arrivals: exponential gaps.
    Poisson,
    /// Equal gaps.
    Constant,
}
