//! The plan file format: JSON, with units in the names of durations.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::fields::{CLOSED_MODEL, OPEN_MODEL, numeric_field_default};
use super::routing::Target;
use super::sim::SimCluster;
use crate::protocol::file::{FailureAction, FlowStepSpec, ProtocolFile};
use crate::protocol::{
    CUSTOM_PROTOCOL, LEADERLESS_PROTOCOLS, SIMULATED_PROTOCOL, built_in_protocol,
};

/// The current version of the plan file format. Each version has only added fields.
pub const PLAN_FORMAT_VERSION: u32 = 7;

/// The highest rate of one browser or process, in requests per second.
pub const MAX_RATE_PER_PART: f64 = 100_000.0;

/// A plan as stored in a file, not yet validated. See docs/reference/plan.md.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct PlanFile {
    /// Always `fwit-plan`.
    #[serde(default = "plan_format_name")]
    pub format: String,
    /// Version of the format. By default, the current one.
    #[serde(default = "default_version", deserialize_with = "migrate_version")]
    pub version: u32,
    #[serde(default)]
    pub name: String,
    #[serde(default = "default_seed")]
    pub seed: u64,
    /// 0 draws a new one for each run.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub value_seed: u32,
    pub cluster: ClusterSection,
    #[serde(default)]
    pub load: LoadSection,
    /// If left out, all operations of the protocol have the same weight.
    #[serde(default)]
    pub mix: BTreeMap<String, u32>,
    #[serde(default)]
    pub keys: KeyValueConfig,
    // These four spell the routing. `PlanFile::routing` reads them.
    #[serde(rename = "disable_leader_stickiness", default = "default_sticky")]
    #[serde(serialize_with = "serialize_negated", deserialize_with = "deserialize_negated")]
    pub sticky: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub send_to_leader: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_from: Option<Target>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write_to: Option<Target>,
    #[serde(default)]
    pub subscribers: u32,
    #[serde(default)]
    pub verify: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<bool>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub key_per_client: bool,
    /// The data files, by their names in the protocol.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub data: BTreeMap<String, DataFileEntry>,
    /// Null for none.
    #[serde(default)]
    pub chaos: Option<Vec<String>>,
    #[serde(default)]
    pub thresholds: Vec<String>,
}

/// The switches that a plan takes from its file unchanged. All are off by default.
///
/// [`PlanFile`] lists them itself: with `#[serde(flatten)]`, an error would lose its field and line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PlanSwitches {
    /// After the load, read back every key whose write was acknowledged.
    pub verify: bool,
    /// After the load and its verification, delete what the run created. `None` deletes only the
    /// keys that fwit has named.
    pub cleanup: Option<bool>,
}

impl PlanFile {
    pub fn is_simulated(&self) -> bool {
        self.cluster.protocol == SIMULATED_PROTOCOL
    }

    pub(super) fn from_switches(switches: PlanSwitches) -> PlanFile {
        let PlanSwitches { verify, cleanup } = switches;
        PlanFile { verify, cleanup, ..PlanFile::default() }
    }

    pub(super) fn switches(&self) -> PlanSwitches {
        PlanSwitches { verify: self.verify, cleanup: self.cleanup }
    }

    /// Of each operation and flow of a protocol. A flow with its own load is on, unless `mix` gives it 0.
    pub(super) fn weights_for(&self, protocol: &ProtocolFile) -> Vec<(String, u32)> {
        let mut weights = protocol.default_mix();
        for (name, weight) in weights.iter_mut().filter(|_| !self.mix.is_empty()) {
            let written = self.mix.get(name).copied();
            *weight = written.unwrap_or_else(|| self.load.flows.contains_key(name).into());
        }
        weights
    }

    /// The weights for its own protocol. Empty if that is unknown.
    pub fn weights(&self) -> Vec<(String, u32)> {
        self.read_protocol(|protocol| self.weights_for(protocol)).unwrap_or_default()
    }

    /// The weights that it has without a mix.
    pub fn default_weights(&self) -> Vec<(String, u32)> {
        self.read_protocol(ProtocolFile::default_mix).unwrap_or_default()
    }

    fn read_protocol<T>(&self, read: impl FnOnce(&ProtocolFile) -> T) -> Option<T> {
        let built_in = built_in_protocol(&self.cluster.protocol);
        self.cluster.custom.as_ref().or(built_in.as_ref().map(|it| it.source_file())).map(read)
    }

    /// Whether all requests of an operation are those of one step of a flow.
    pub fn is_only_one_step(&self, operation: &str) -> bool {
        let is_in_mix = |name: &str| self.mix.get(name).is_some_and(|weight| *weight > 0);
        let flows = self
            .cluster
            .custom
            .iter()
            .flat_map(|protocol| &protocol.flows)
            .filter(|(name, _)| is_in_mix(name));
        let steps = flows.flat_map(|(_, steps)| steps).filter(|step| step.operation() == operation);
        !is_in_mix(operation) && steps.count() == 1
    }

    /// Whether a step of this flow has `on_failure: continue`.
    pub fn continues_after_failure(&self, flow: &str) -> bool {
        let steps = self.cluster.custom.iter().filter_map(|it| it.flows.get(flow)).flatten();
        steps
            .filter_map(FlowStepSpec::options)
            .any(|it| it.on_failure == Some(FailureAction::Continue))
    }

    /// See [`Plan::asks_for_cleanup`](super::Plan::asks_for_cleanup).
    pub fn asks_for_cleanup(&self) -> bool {
        self.cleanup
            .unwrap_or_else(|| self.cluster.custom.iter().any(ProtocolFile::has_step_with_cleanup))
    }

    /// Whether it asks for a cleanup or has a teardown, whose result is then a check.
    pub fn has_checked_cleanup(&self) -> bool {
        self.asks_for_cleanup()
            || self.key_per_client
            || self.cluster.custom.as_ref().is_some_and(ProtocolFile::has_teardown)
    }

    /// Whether an operation has a weight, or is a step of a flow that has one.
    pub fn sends(&self, operation: &str) -> bool {
        let has_weight = |name: &str| self.mix.get(name).is_some_and(|weight| *weight > 0);
        let flows = self.cluster.custom.iter().flat_map(|protocol| &protocol.flows);
        let mut steps = flows.filter(|(name, _)| has_weight(name)).flat_map(|(_, steps)| steps);
        has_weight(operation)
            || steps.any(|step| step.is_enabled() && step.operation() == operation)
    }

    /// Whether the nodes of its protocol report a leader.
    pub fn has_leader(&self) -> bool {
        match &self.cluster.custom {
            Some(custom) => custom.has_leader(),
            None if self.cluster.protocol == CUSTOM_PROTOCOL => false,
            None => !LEADERLESS_PROTOCOLS.contains(&self.cluster.protocol.as_str()),
        }
    }
}

impl Default for PlanFile {
    /// A plan without nodes.
    fn default() -> PlanFile {
        PlanFile {
            format: plan_format_name(),
            version: default_version(),
            name: String::new(),
            seed: default_seed(),
            value_seed: 0,
            cluster: ClusterSection::default(),
            load: LoadSection::default(),
            mix: BTreeMap::new(),
            keys: KeyValueConfig::default(),
            sticky: default_sticky(),
            send_to_leader: false,
            read_from: None,
            write_to: None,
            subscribers: 0,
            verify: false,
            cleanup: None,
            key_per_client: false,
            data: BTreeMap::new(),
            chaos: None,
            thresholds: Vec::new(),
        }
    }
}

/// `cluster` of a plan file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ClusterSection {
    #[serde(rename = "dialect")]
    pub protocol: String,
    /// May only be empty if `sim` defines the nodes.
    #[serde(default)]
    pub nodes: Vec<NodeEntry>,
    /// Origins besides the nodes' own to which an API key may be sent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trusted_origins: Vec<String>,
    /// Send a `traceparent` header with each request.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub traceparent: bool,
    /// The simulated cluster, for the protocol `sim`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sim: Option<SimCluster>,
    /// The plan's own protocol, if `dialect` is `custom`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom: Option<ProtocolFile>,
}

/// An entry of `cluster.nodes`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct NodeEntry {
    #[serde(default)]
    pub name: String,
    pub url: String,
    #[serde(default)]
    #[serde(rename = "lanes")]
    pub extra_addresses: Vec<String>,
    /// The address by which other nodes name it as their leader: `host:port`, or only the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft: Option<String>,
    /// The base URL of its admin API, if that has its own port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin: Option<String>,
}

impl NodeEntry {
    /// With an empty name, it is named after its place in the list.
    pub fn new(name: impl Into<String>, url: impl Into<String>) -> NodeEntry {
        NodeEntry { name: name.into(), url: url.into(), ..NodeEntry::default() }
    }
}

/// `load` of a plan file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct LoadSection {
    /// `closed` or `open`.
    pub model: String,
    #[serde(rename = "entities")]
    pub clients: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub think_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub think_jitter_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_per_s: Option<f64>,
    /// `poisson` or `constant`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arrivals: Option<String>,
    /// 100,000 if left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue_max: Option<u32>,
    /// True if left out. Runs of earlier versions do not have it: their clients did not do this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover: Option<bool>,
    pub warmup_s: f64,
    pub duration_s: f64,
    /// 0 for no limit.
    #[serde(skip_serializing_if = "is_zero")]
    pub requests: u32,
    /// 0 for no limit.
    #[serde(skip_serializing_if = "is_zero")]
    pub passes: u32,
    pub timeout_ms: f64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stages: Vec<StageEntry>,
    /// By name, the flows that have a constant load of their own, in addition to the shared one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub flows: BTreeMap<String, FlowLoadEntry>,
}

/// An entry of `load.flows`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct FlowLoadEntry {
    /// With a rate, the clients take the passes in turn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<u32>,
    /// Passes per second.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_per_s: Option<f64>,
}

impl FlowLoadEntry {
    pub fn client_count(&self) -> u32 {
        self.clients.unwrap_or_else(|| numeric_field_default("load.clients") as u32)
    }
}

/// An entry of `load.stages`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct StageEntry {
    pub duration_s: f64,
    /// Closed model: number of clients at the end of the stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "entities")]
    pub clients: Option<f64>,
    /// Open model: arrivals per second at the end of the stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate_per_s: Option<f64>,
    /// `linear` or `step`.
    #[serde(default = "default_ramp")]
    pub ramp: String,
}

impl LoadSection {
    /// For URLs and the short form: ten seconds without think time or warm-up, and equal gaps at a
    /// fixed rate, as in other tools.
    pub fn for_urls(is_open: bool) -> LoadSection {
        let load = LoadSection { warmup_s: 0.0, duration_s: 10.0, ..LoadSection::default() };
        if is_open {
            return LoadSection {
                model: OPEN_MODEL.into(),
                arrivals: Some("constant".into()),
                ..load
            };
        }
        LoadSection { think_ms: Some(0.0), think_jitter_ms: Some(0.0), ..load }
    }

    /// Whether requests are due on a schedule, and not after earlier responses.
    pub fn is_open(&self) -> bool {
        self.model == OPEN_MODEL
    }

    /// Those of the shared load and those of flows.
    pub fn total_clients(&self) -> u32 {
        self.flows.values().map(FlowLoadEntry::client_count).fold(self.clients, u32::saturating_add)
    }

    /// Whether it ends after a number of requests or passes, so that its duration is only a limit.
    pub fn has_count_limit(&self) -> bool {
        self.requests > 0 || self.passes > 0
    }
}

impl Default for LoadSection {
    fn default() -> Self {
        LoadSection {
            model: CLOSED_MODEL.into(),
            clients: numeric_field_default("load.clients") as u32,
            think_ms: None,
            think_jitter_ms: None,
            rate_per_s: None,
            arrivals: None,
            queue_max: None,
            failover: None,
            warmup_s: numeric_field_default("load.warmup"),
            duration_s: numeric_field_default("load.duration"),
            requests: 0,
            passes: 0,
            timeout_ms: numeric_field_default("load.timeout"),
            stages: Vec::new(),
            flows: BTreeMap::new(),
        }
    }
}

/// Keys and values.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct KeyValueConfig {
    /// Number of distinct keys.
    pub space: u32,
    /// Number of the first key. It is not 0 if several browsers share a plan that checks its
    /// writes: each has its own keys and counters.
    #[serde(skip_serializing_if = "is_zero")]
    pub first: u32,
    /// How many of its written keys a client remembers, for get and delete.
    pub known: u32,
    /// Size of a value, bytes.
    pub value_bytes: u32,
    #[serde(skip_serializing_if = "KeyDistribution::is_uniform")]
    pub distribution: KeyDistribution,
    /// The exponent of the Zipfian distribution.
    #[serde(skip_serializing_if = "is_default_exponent")]
    pub exponent: f64,
    /// Every key is written before the load, and reads use all of them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub preload: bool,
}

/// How often each key of the key space is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum KeyDistribution {
    Uniform,
    /// The key with the number `n` is used in proportion to `1 / (n + 1)^exponent`.
    Zipfian,
    /// As in YCSB: less skewed, with the hot keys spread over the key space.
    ScrambledZipfian,
}

impl KeyDistribution {
    fn is_uniform(&self) -> bool {
        *self == KeyDistribution::Uniform
    }
}

/// YCSB's exponent.
const DEFAULT_ZIPF_EXPONENT: f64 = 0.99;

fn is_default_exponent(exponent: &f64) -> bool {
    *exponent == DEFAULT_ZIPF_EXPONENT
}

/// An entry of `data`. All fields but `order` describe the file that a run used. They are never
/// used to find a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct DataFileEntry {
    pub order: RowOrder,
    /// The file's name, without a folder.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub file: String,
    pub bytes: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub sha256: String,
    /// 0 if only the whole file is sent.
    pub rows: u64,
}

/// Which row of a data file the next request gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum RowOrder {
    /// All clients share one position, which returns to the first row after the last.
    #[default]
    Sequential,
    Random,
    /// At random, with the first rows most often, as `keys.exponent` says.
    Zipfian,
    /// Client `n` always has row `n`. With too few rows, they repeat.
    PerClient,
}

impl Default for KeyValueConfig {
    fn default() -> Self {
        let whole = |path| numeric_field_default(path) as u32;
        KeyValueConfig {
            space: whole("keys.space"),
            first: 0,
            known: whole("keys.known"),
            value_bytes: whole("keys.value_bytes"),
            distribution: KeyDistribution::Uniform,
            exponent: DEFAULT_ZIPF_EXPONENT,
            preload: false,
        }
    }
}

pub(super) fn plan_format_name() -> String {
    "fwit-plan".into()
}
fn default_ramp() -> String {
    "linear".into()
}
fn default_version() -> u32 {
    PLAN_FORMAT_VERSION
}
fn migrate_version<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    u32::deserialize(deserializer).map(|version| version.max(PLAN_FORMAT_VERSION))
}
fn default_sticky() -> bool {
    true
}
fn serialize_negated<S: Serializer>(is_on: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(!is_on)
}
fn deserialize_negated<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    bool::deserialize(deserializer).map(|is_off| !is_off)
}
fn is_zero(n: &u32) -> bool {
    *n == 0
}
fn default_seed() -> u64 {
    1
}
