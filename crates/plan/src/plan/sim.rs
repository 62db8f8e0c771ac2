//! The simulated cluster of a plan (`cluster.sim`): its parameters.
//!
//! The same types serve as the model and as the file format: every value is a number with its unit
//! in its name, and is used unchanged after validation. Times are milliseconds, unless a name says
//! seconds.

use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use super::problem::ProblemCollector;
use super::{BaseUrl, NodeConfig};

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
    /// It stops working periodically, as in a long garbage collection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stall: Option<SimStall>,
}

/// A node does nothing for the last `for_ms` of each period.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SimStall {
    pub every_ms: f64,
    pub for_ms: f64,
}

impl SimStall {
    /// The first time from `at` on at which the node works.
    pub fn resume_time(self, at: Micros) -> Micros {
        let period = Micros::from_millis(self.every_ms).0.max(1);
        let rest = Micros(period - at.0 % period);
        if rest <= Micros::from_millis(self.for_ms) { at + rest } else { at }
    }
}

impl Default for SimNode {
    fn default() -> Self {
        SimNode {
            name: String::new(),
            distance: SimRoundTrip { mean_ms: 1.0, jitter_ms: 0.0 },
            read: ServiceTime::exponential(0.4),
            write: ServiceTime::exponential(2.0),
            redirect: ServiceTime::exponential(0.15),
            stall: None,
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

/// The address of the simulated node with this index: `http://n1.sim` for 0.
pub fn sim_node_url(index: usize) -> String {
    format!("http://n{}.sim", index + 1)
}

/// The index of the simulated node with this address.
pub fn sim_node_index(url: &str) -> Option<usize> {
    // Compares bytes, because this is called for every simulated request.
    let scheme =
        url.bytes().position(|b| b == b':').and_then(|at| url.get(at..)?.strip_prefix("://"));
    let host = scheme.unwrap_or(url).strip_prefix('n')?;
    let dot = host.bytes().position(|b| b == b'.')?;
    let end = host.get(dot..)?.strip_prefix(".sim")?.bytes().next();
    let number = host.get(..dot).filter(|_| end.is_none_or(|b| b"/?:".contains(&b)))?;
    number.parse::<usize>().ok()?.checked_sub(1)
}

const MAX_SIM_NODES: usize = 64;
/// Upper limit of every duration parameter.
const MAX_DURATION_MS: f64 = 600_000.0;
const MAX_OUTAGES: usize = 1_000;

// The other limits only reject values that must be mistakes.
const MAX_OUTAGE_TIME_S: f64 = 1e6;
/// Of a rate per second, a burst, and the connections.
const MAX_REQUESTS: f64 = 1e6;
const MAX_OPERATION_FACTOR: f64 = 1_000.0;

/// The parameters of a plan's simulated cluster, or those of the first preset if the plan has none.
pub fn validate_sim_cluster(
    file: Option<&SimCluster>,
    operations: &[&str],
    problems: &mut ProblemCollector,
) -> Option<SimCluster> {
    let Some(sim) = file else { return preset_sim_cluster(SIM_PRESETS[0].name) };
    if sim.preset.is_empty() {
        validate_parameters(sim, operations, problems);
        return Some(sim.clone());
    }
    if *sim != (SimCluster { preset: sim.preset.clone(), ..SimCluster::default() }) {
        problems.add(
            "cluster.sim.preset",
            "can't be used with parameters: give the preset's name or parameters",
        );
    }
    let preset = preset_sim_cluster(&sim.preset);
    if preset.is_none() {
        let known: Vec<_> = SIM_PRESETS.iter().map(|p| p.name).collect();
        let text = format!("“{}” is not known; choose one of: {}", sim.preset, known.join(", "));
        problems.add("cluster.sim.preset", text);
    }
    preset
}

fn validate_parameters(sim: &SimCluster, operations: &[&str], problems: &mut ProblemCollector) {
    validate_nodes(sim, problems);
    if !sim.leader.trim().is_empty() {
        require_node(sim, "cluster.sim.leader", &sim.leader, problems);
    }
    validate_network(sim, problems);
    validate_service_time("cluster.sim.fsync", sim.fsync, problems);
    validate_round_trip("cluster.sim.election", sim.election, problems);
    validate_outages(sim, problems);

    if let Some(limit) = sim.rate_limit {
        problems.check_range("cluster.sim.rate_limit.per_s", limit.per_s, 0.01, MAX_REQUESTS);
        problems.check_range("cluster.sim.rate_limit.burst", limit.burst, 1.0, MAX_REQUESTS);
    }
    if let Some(connections) = sim.connections {
        problems.check_range("cluster.sim.connections", f64::from(connections), 1.0, MAX_REQUESTS);
    }

    validate_round_trip("cluster.sim.events.delay", sim.events.delay, problems);
    problems.check_range("cluster.sim.events.loss", sim.events.loss, 0.0, 1.0);
    problems.check_range("cluster.sim.events.duplication", sim.events.duplication, 0.0, 1.0);

    problems.check_range("cluster.sim.drift.per_minute", sim.drift.per_minute, 0.5, 2.0);
    problems.check_range("cluster.sim.drift.sigma", sim.drift.sigma, 0.0, 1.0);
    problems.check_range("cluster.sim.drift.persistence", sim.drift.persistence, 0.0, 1.0);

    validate_factors(sim, operations, problems);
}

fn validate_nodes(sim: &SimCluster, problems: &mut ProblemCollector) {
    if sim.nodes.is_empty() {
        problems.add("cluster.sim.nodes", "there is no node: describe at least one");
    }
    if sim.nodes.len() > MAX_SIM_NODES {
        let text = format!("{} nodes are too many: up to {MAX_SIM_NODES}", sim.nodes.len());
        problems.add("cluster.sim.nodes", text);
    }
    let mut names = BTreeSet::new();
    for (i, node) in sim.nodes.iter().enumerate() {
        let path = format!("cluster.sim.nodes.{i}");
        problems.check_node_name(&format!("{path}.name"), &sim.node_name(i), &mut names);
        validate_round_trip(&format!("{path}.distance"), node.distance, problems);
        validate_service_time(&format!("{path}.read"), node.read, problems);
        validate_service_time(&format!("{path}.write"), node.write, problems);
        validate_service_time(&format!("{path}.redirect"), node.redirect, problems);
        if let Some(SimStall { every_ms, for_ms }) = node.stall {
            problems.check_range(&format!("{path}.stall.every_ms"), every_ms, 1.0, MAX_DURATION_MS);
            problems.check_range(
                &format!("{path}.stall.for_ms"),
                for_ms,
                0.0,
                (every_ms - 1.0).max(0.0),
            );
        }
    }
}

fn validate_network(sim: &SimCluster, problems: &mut ProblemCollector) {
    validate_round_trip("cluster.sim.between", sim.between, problems);
    for (i, link) in sim.links.iter().enumerate() {
        let path = format!("cluster.sim.links.{i}");
        require_node(sim, &format!("{path}.from"), &link.from, problems);
        require_node(sim, &format!("{path}.to"), &link.to, problems);
        validate_round_trip(&format!("{path}.delay"), link.delay, problems);
    }
}

fn validate_outages(sim: &SimCluster, problems: &mut ProblemCollector) {
    for (i, outage) in sim.outages.iter().enumerate() {
        let path = format!("cluster.sim.outages.{i}");
        require_node(sim, &format!("{path}.node"), &outage.node, problems);
        problems.check_range(&format!("{path}.at_s"), outage.at_s, 0.0, MAX_OUTAGE_TIME_S);
        if let Some(back_s) = outage.back_s {
            let earliest_s = outage.at_s.max(0.0);
            problems.check_range(&format!("{path}.back_s"), back_s, earliest_s, MAX_OUTAGE_TIME_S);
        }
    }
    if sim.outages.len() > MAX_OUTAGES {
        problems
            .add("cluster.sim.outages", format!("more than {MAX_OUTAGES} outages are too many"));
    }
}

fn validate_factors(sim: &SimCluster, operations: &[&str], problems: &mut ProblemCollector) {
    for (op, factor) in &sim.factors {
        let path = format!("cluster.sim.factors.{op}");
        if !operations.contains(&op.as_str()) {
            problems
                .add(&path, format!("is not an operation; there are: {}", operations.join(", ")));
        }
        problems.check_range(&path, *factor, 0.0, MAX_OPERATION_FACTOR);
    }
}

fn require_node(sim: &SimCluster, field_path: &str, name: &str, problems: &mut ProblemCollector) {
    if sim.node_index(name).is_none() {
        problems.add(field_path, format!("“{name}” is not a node of this cluster"));
    }
}

fn validate_round_trip(field_path: &str, delay: SimRoundTrip, problems: &mut ProblemCollector) {
    problems.check_range(&format!("{field_path}.mean_ms"), delay.mean_ms, 0.0, MAX_DURATION_MS);
    if !(0.0..=delay.mean_ms).contains(&delay.jitter_ms) {
        let text = format!("{} is out of range: from 0 to the mean", delay.jitter_ms);
        problems.add(&format!("{field_path}.jitter_ms"), text);
    }
}

fn validate_service_time(field_path: &str, service: ServiceTime, problems: &mut ProblemCollector) {
    problems.check_range(&format!("{field_path}.mean_ms"), service.mean_ms, 0.0, MAX_DURATION_MS);
    problems.check_range(&format!("{field_path}.sigma"), service.sigma, 0.0, 3.0);
    if service.shape == DistributionShape::Bimodal {
        problems.check_range(&format!("{field_path}.slow_share"), service.slow_share, 0.0, 1.0);
        problems.check_range(
            &format!("{field_path}.slow_factor"),
            service.slow_factor,
            1.0,
            10_000.0,
        );
    }
}

/// A named simulated cluster.
#[derive(Clone, Copy, Debug)]
pub struct SimPreset {
    /// Its name in plans and in the form.
    pub name: &'static str,
    /// What it demonstrates, in one sentence.
    pub description: &'static str,
}

/// All presets. New visitors get the first one.
pub const SIM_PRESETS: [SimPreset; 7] = [
    SimPreset {
        name: THREE_REGIONS_PRESET,
        description: "Two followers near the clients, the leader far away: local reads are fast, \
             writes need a round trip to the leader.",
    },
    SimPreset {
        name: BUSY_LEADER_PRESET,
        description: "Three nodes side by side whose leader is nearly saturated: sticky reads queue \
                behind writes.",
    },
    SimPreset {
        name: DRIFTING_PRESET,
        description: "Three nodes whose latency fluctuates and rises over time, which makes \
             consecutive runs misleading to compare.",
    },
    SimPreset {
        name: NO_DIFFERENCE_PRESET,
        description: "One node without followers: stickiness changes nothing, and nothing should be \
                found.",
    },
    SimPreset {
        name: LOSES_VALUES_PRESET,
        description: "The leader shows writes too early and a node crashes every 20 seconds: values that \
                clients have read are gone. See what “Check correctness” finds.",
    },
    SimPreset {
        name: SATURATED_LEADER_PRESET,
        description: "Twelve clients and three slow nodes: stickiness evens out the reads, but costs throughput.",
    },
    SimPreset {
        name: STALLING_FOLLOWER_PRESET,
        description: "One follower stalls for a fifth of the time: a tenth of the reads from followers wait for it.",
    },
];

const THREE_REGIONS_PRESET: &str = "three regions";
const BUSY_LEADER_PRESET: &str = "busy leader";
pub(super) const SATURATED_LEADER_PRESET: &str = "saturated leader";
pub const STALLING_FOLLOWER_PRESET: &str = "stalling follower";
const DRIFTING_PRESET: &str = "drifting";
const NO_DIFFERENCE_PRESET: &str = "no difference";
/// The cluster that is not linearizable.
pub(super) const LOSES_VALUES_PRESET: &str = "loses values";

/// The simulated cluster with this name.
pub fn preset_sim_cluster(name: &str) -> Option<SimCluster> {
    let cluster = match name {
        THREE_REGIONS_PRESET => three_regions(),
        BUSY_LEADER_PRESET => busy_leader(),
        DRIFTING_PRESET => SimCluster {
            drift: ServiceTimeDrift { per_minute: 1.02, sigma: 0.01, persistence: 0.98 },
            ..busy_leader()
        },
        NO_DIFFERENCE_PRESET => SimCluster {
            nodes: vec![node("n1", round_trip(5.0, 1.0))],
            fsync: lognormal(2.0, 0.5),
            ..shared_parameters()
        },
        LOSES_VALUES_PRESET => loses_values(),
        SATURATED_LEADER_PRESET => saturated_leader(),
        STALLING_FOLLOWER_PRESET => stalling_follower(),
        _ => return None,
    };
    Some(cluster)
}

fn three_regions() -> SimCluster {
    let regional_node = |name: &str, distance| SimNode {
        read: lognormal(1.0, 0.4),
        write: lognormal(3.0, 0.4),
        ..node(name, distance)
    };
    SimCluster {
        nodes: vec![
            regional_node("leader-far", round_trip(80.0, 4.0)),
            regional_node("near-1", round_trip(40.0, 2.0)),
            regional_node("near-2", round_trip(40.0, 2.0)),
        ],
        between: round_trip(95.0, 5.0),
        fsync: lognormal(5.0, 0.3),
        ..shared_parameters()
    }
}

fn busy_leader() -> SimCluster {
    SimCluster {
        nodes: three_nearby_nodes(),
        between: round_trip(2.0, 0.5),
        fsync: lognormal(2.0, 0.5),
        ..shared_parameters()
    }
}

fn saturated_leader() -> SimCluster {
    let slow_node = |name: &str, round_trip_ms| SimNode {
        read: lognormal(20.0, 0.2),
        write: lognormal(20.0, 0.2),
        ..node(name, round_trip(round_trip_ms, 2.0))
    };
    SimCluster {
        nodes: vec![slow_node("n1", 30.0), slow_node("n2", 20.0), slow_node("n3", 20.0)],
        between: round_trip(50.0, 5.0),
        ..SimCluster::default()
    }
}

fn stalling_follower() -> SimCluster {
    let healthy = |name| SimNode { read: lognormal(1.0, 0.3), ..node(name, round_trip(5.0, 1.0)) };
    let stall = Some(SimStall { every_ms: 4_000.0, for_ms: 800.0 });
    SimCluster {
        nodes: vec![healthy("n1"), healthy("n2"), SimNode { stall, ..healthy("n3") }],
        ..busy_leader()
    }
}

fn loses_values() -> SimCluster {
    const CRASH_INTERVAL_S: f64 = 20.0;
    const DOWNTIME_S: f64 = 10.0;
    /// Enough for the ten minutes of the preset's plan.
    const CRASHES: i32 = 30;

    // The nodes crash in turn.
    let outage = |number: i32| {
        let at_s = CRASH_INTERVAL_S * f64::from(number);
        let node = format!("n{}", (number - 1) % 3 + 1);
        SimOutage { node, at_s, back_s: Some(at_s + DOWNTIME_S) }
    };
    SimCluster {
        nodes: three_nearby_nodes(),
        between: round_trip(60.0, 10.0),
        fsync: lognormal(5.0, 0.5),
        uncommitted_reads: true,
        outages: (1..=CRASHES).map(outage).collect(),
        ..shared_parameters()
    }
}

fn shared_parameters() -> SimCluster {
    // Blobs take longer than values, the cache is faster.
    let factors = [("blob_set", 1.5), ("blob_get", 1.5), ("cache_set", 0.8)];
    SimCluster {
        factors: BTreeMap::from(factors.map(|(op, factor)| (op.to_string(), factor))),
        events: SimEventDelivery { delay: round_trip(2.0, 1.0), ..SimEventDelivery::default() },
        ..SimCluster::default()
    }
}

fn three_nearby_nodes() -> Vec<SimNode> {
    (1..=3).map(|i| node(&format!("n{i}"), round_trip(1.0, 0.3))).collect()
}

fn node(name: &str, distance: SimRoundTrip) -> SimNode {
    SimNode { name: name.into(), distance, ..SimNode::default() }
}

fn round_trip(mean_ms: f64, jitter_ms: f64) -> SimRoundTrip {
    SimRoundTrip { mean_ms, jitter_ms }
}

fn lognormal(mean_ms: f64, sigma: f64) -> ServiceTime {
    ServiceTime { shape: DistributionShape::Lognormal, sigma, ..ServiceTime::exponential(mean_ms) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::serialization::{self, PlanFile};
    use crate::plan::{Plan, ValidationProblem, preset_plan, validate_plan};

    fn parse_sim_plan(extra_cluster_json: &str) -> Result<Plan, Vec<ValidationProblem>> {
        serialization::parse_plan(&format!(
            r#"{{"cluster":{{"dialect":"sim"{extra_cluster_json}}}}}"#
        ))
    }

    fn invalid_field_paths(extra_cluster_json: &str) -> Vec<String> {
        parse_sim_plan(extra_cluster_json).unwrap_err().into_iter().map(|p| p.field).collect()
    }

    #[test]
    fn preset_name_or_omitted_sim_expands_to_preset_nodes() {
        let plan = parse_sim_plan(r#","sim":{"preset":"busy leader"}"#).unwrap();
        assert_eq!(plan.cluster.sim, preset_sim_cluster("busy leader"));
        assert_eq!(plan.cluster.nodes, plan.cluster.sim.clone().unwrap().to_plan_nodes());
        assert_eq!(plan.cluster.nodes[1].url.to_string(), "http://n2.sim");
        assert_eq!(parse_sim_plan("").unwrap().cluster.sim, preset_sim_cluster("three regions"));
        assert_eq!(
            invalid_field_paths(r#","sim":{"preset":"four regions"}"#),
            ["cluster.sim.preset"]
        );
        assert_eq!(
            invalid_field_paths(r#","sim":{"preset":"drifting","reads":"forward"}"#),
            ["cluster.sim.preset"]
        );
        // A plan is saved with its parameters, not a preset's name, so that changed presets do not
        // affect it.
        assert!(serialization::plan_to_json(&plan).contains("\"mean_ms\""));
        assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan));
    }

    #[test]
    fn plan_may_use_a_subset_of_simulated_nodes() {
        let plan = parse_sim_plan(
            r#","nodes":[{"name":"far","url":"http://n1.sim"}],"sim":{"nodes":[{"name":"far"},{}]}"#,
        );
        assert_eq!(plan.unwrap().cluster.nodes.len(), 1);
        assert_eq!(
            invalid_field_paths(r#","nodes":[{"url":"http://n9.sim"}],"sim":{"nodes":[{}]}"#),
            ["cluster.nodes.0.url"]
        );
        assert_eq!(
            invalid_field_paths(r#","nodes":[{"url":"http://127.0.0.1:1"}]"#),
            ["cluster.nodes.0.url"]
        );
        let other = r#"{"cluster":{"dialect":"insi","nodes":[{"url":"http://a"}],"sim":{"preset":"drifting"}}}"#;
        assert_eq!(serialization::parse_plan(other).unwrap_err()[0].field, "cluster.sim");
    }

    #[test]
    fn every_invalid_parameter_is_reported_with_its_path() {
        let bad = r#","sim":{"nodes":[{"name":"a","read":{"mean_ms":-1}},{"name":"a","distance":{"mean_ms":1,"jitter_ms":2}}],
            "leader":"b","links":[{"from":"a","to":"c","delay":{"mean_ms":1e9}}],"fsync":{"shape":"bimodal","slow_factor":0},
            "outages":[{"node":"z","at_s":5,"back_s":4}],"rate_limit":{"per_s":0,"burst":0},
            "events":{"loss":2},"drift":{"per_minute":9},"factors":{"fly":2}}"#;
        assert_eq!(
            invalid_field_paths(bad),
            [
                "cluster.sim.nodes.0.read.mean_ms",
                "cluster.sim.nodes.1.name",
                "cluster.sim.nodes.1.distance.jitter_ms",
                "cluster.sim.leader",
                "cluster.sim.links.0.to",
                "cluster.sim.links.0.delay.mean_ms",
                "cluster.sim.fsync.slow_factor",
                "cluster.sim.outages.0.node",
                "cluster.sim.outages.0.back_s",
                "cluster.sim.rate_limit.per_s",
                "cluster.sim.rate_limit.burst",
                "cluster.sim.events.loss",
                "cluster.sim.drift.per_minute",
                "cluster.sim.factors.fly",
            ]
        );
        assert!(
            serde_json::from_str::<PlanFile>(r#"{"cluster":{"dialect":"sim","sim":{"nodez":[]}}}"#)
                .is_err()
        );
    }

    #[test]
    fn every_preset_is_valid_when_spelled_out() {
        for p in SIM_PRESETS {
            let mut file = serialization::to_plan_file(&preset_plan("quick").unwrap());
            file.cluster.protocol = "sim".into();
            file.cluster.nodes.clear();
            let sim = preset_sim_cluster(p.name).unwrap();
            file.cluster.sim = Some(sim.clone());
            assert_eq!(
                validate_plan(&file).map(|plan| plan.cluster.sim),
                Ok(Some(sim)),
                "{}",
                p.name
            );
        }
        assert_eq!(preset_sim_cluster("none"), None);
    }
}
