//! The plan, which describes what to run: its types, file format, form draft, presets and link
//! encoding.
//!
//! A plan is compiled in one direction: a [`PlanDocument`] as the user wrote it expands to a
//! [`PlanFile`](serialization::PlanFile), which is validated to a [`Plan`].
//!
//! A `Plan` is always valid. Every constructor goes through [`validate_plan`], which reports all
//! problems at once. Secrets (API keys) are not part of a plan.

pub mod address_list;
mod base_url;
pub mod chaos;
mod draft;
pub mod duration;
pub mod fields;
mod file;
mod flow_load;
mod link;
mod mix;
pub mod name;
mod nodes;
mod presets;
mod problem;
pub mod routing;
pub mod serialization;
pub mod settings;
mod short_form;
mod sim;
pub mod source;
pub mod spellings;
pub mod split;
pub mod stages;
pub mod threshold;
mod validate;
mod written_yaml;

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_quantities::units::Micros;

use self::chaos::{ChaosAction, FaultId, unknown_fault_message};
use crate::protocol::{Login, Protocol, ThinkTime};

pub use self::address_list::parse_address_list;
pub use self::base_url::BaseUrl;
pub use self::chaos::ChaosRule;
pub use self::draft::{KEY_PER_CLIENT_FIELD, NativeFaults, PlanDraft};
pub use self::fields::{
    CLOSED_MODEL, FieldRange, FieldUnit, OPEN_MODEL, PlanField, PlanFieldKind, ROUTING_FIELDS,
    SECTION_KEYS, SECTION_LOAD, SECTION_LOAD_MODEL, field_range, fields_in_section,
    find_plan_field,
};
pub use self::file::{
    DataFileEntry, FlowLoadEntry, KeyDistribution, KeyValueConfig, NodeEntry, PlanSwitches,
    RowOrder,
};
pub use self::flow_load::{FlowLoad, Population};
pub use self::link::{decode_plan_link, encode_plan_link};
pub use self::nodes::MAX_NODES;
pub use self::presets::{
    PLAN_PRESETS, PlanPreset, default_nodes, demonstrate_stickiness, preset_mix_for_protocol,
    preset_plan,
};
pub use self::problem::ValidationProblem;
pub use self::routing::{Routing, Target};
pub use self::serialization::document::{PlanDocument, set_value_at_path};
pub use self::serialization::plan_source::PlanSource;
pub use self::sim::{
    DistributionShape, FollowerReadMode, FollowerWriteMode, SIM_PRESETS, STALLING_FOLLOWER_PRESET,
    ServiceTime, ServiceTimeDrift, SimCluster, SimEventDelivery, SimNode, SimNodeLink, SimOutage,
    SimPreset, SimRateLimit, SimRoundTrip, SimStall, preset_sim_cluster, sim_node_index,
    sim_node_url,
};
pub use self::stages::{LoadStage, StageRamp};
pub use self::threshold::Threshold;
pub use self::validate::validate_plan;

/// Shorter values repeat, so a read can't be traced to one write.
pub const MIN_UNIQUE_VALUE_BYTES: u32 = 8;

/// What to run: cluster, load, mix, keys. Always valid.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// Its name, shown wherever the run is shown.
    pub name: String,
    /// Decides homes, operations and pauses, and everything in a simulation.
    pub seed: u64,
    /// Repeats the keys and generated values of an earlier run. `None` draws new ones.
    pub value_seed: Option<u32>,
    /// The nodes and how to talk to them.
    pub cluster: ClusterConfig,
    /// How much load, for how long.
    pub load: LoadConfig,
    /// Weight of each operation and then of each flow, in the protocol's order; at least one is above zero.
    pub mix: Vec<(String, u32)>,
    /// Keys and values.
    pub keys: KeyValueConfig,
    pub routing: Routing,
    pub switches: PlanSwitches,
    /// Number of listeners to the events topic.
    pub subscribers: u32,
    /// The data files, by their names in the protocol.
    pub data: BTreeMap<String, DataFileEntry>,
    /// Conditions that the run must meet: `get.service.p95 < 50ms`.
    pub thresholds: Vec<Threshold>,
    /// Actions during the load: `at 60s: pause leader for 5s`.
    pub chaos: Vec<ChaosRule>,
    pub source: PlanSource,
}

impl Plan {
    /// Whether requests follow the load and its verification.
    pub fn has_cleanup_or_teardown(&self) -> bool {
        self.has_cleanup() || self.cluster.protocol.source_file().has_teardown()
    }

    /// The indexes of the nodes that its routing may send writes to.
    pub fn nodes_for_writes(&self) -> Vec<u16> {
        self.routing.writes().node_indexes(&self.cluster.nodes)
    }

    /// Whether each client has its own key, login, cookies or row of a data file.
    pub fn has_identity_per_client(&self) -> bool {
        self.cluster.protocol.source_file().has_client_state()
            || self.data.values().any(|entry| entry.order == RowOrder::PerClient)
    }

    /// The sum of the mean think times in a pass, for the flow of these clients that pauses longest.
    pub fn longest_pauses_of_pass(&self, population: &Population) -> Micros {
        let usual = population.model.think_time();
        let sums = self.flows_of(population).map(|(_, flow)| {
            flow.steps.iter().map(|step| step.think.unwrap_or(usual).at(0.5).0).sum()
        });
        Micros(sums.max().unwrap_or_default())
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

    /// Reports the faults that can't be injected. For a fault that the protocol does not define,
    /// `can_undo_external_fault` returns whether it can be undone, or `None` if no command injects
    /// it.
    pub fn unsupported_fault_problems(
        &self,
        can_undo_external_fault: impl Fn(&str) -> Option<bool>,
    ) -> Vec<ValidationProblem> {
        let mut found = Vec::new();
        for (i, ChaosRule { text, action, .. }) in self.chaos.iter().enumerate() {
            let ChaosAction::Fault { fault: FaultId::External(name), duration, .. } = action else {
                continue;
            };
            let flag = |flag: &str| format!(" --{flag} '{name}=COMMAND ${{node}}'");
            let undo = if duration.is_some() { flag("undo") } else { String::new() };
            let message = match can_undo_external_fault(name) {
                Some(has_undo) if has_undo || duration.is_none() => continue,
                Some(_) => format!("“{name}” can't be undone: leave “for …” out, or add{undo}"),
                None if self.cluster.sim.is_some() => {
                    unknown_fault_message(name, &self.cluster.protocol)
                }
                None => {
                    let unknown = unknown_fault_message(name, &self.cluster.protocol);
                    let fault = flag("fault");
                    format!("{unknown}. A command can inject it: fwit run --native{fault}{undo}")
                }
            };
            found
                .push(ValidationProblem::new(format!("chaos.{i}"), format!("“{text}”: {message}")));
        }
        found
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
const DEFAULT_QUEUE_CAPACITY: u32 = 100_000;

/// How much load, for how long.
#[derive(Clone, Debug, PartialEq)]
pub struct LoadConfig {
    /// Closed or open.
    pub model: LoadModel,
    /// Number of clients that share the mix; 0 if every flow has its own. If a closed load has
    /// stages, it is that of the highest stage. In the open model, the clients take the arrivals in turn.
    pub clients: u32,
    /// Time before the measured window.
    pub warmup: Micros,
    /// The measured window.
    pub duration: Micros,
    /// The load ends with it, if that is before the end of `duration`. There is no warm-up then.
    pub limit: Option<CountLimit>,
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
    /// By name, the flows of the mix that have a load of their own.
    pub flows: BTreeMap<String, FlowLoad>,
}

/// Exactly how much a load sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CountLimit {
    pub count: u32,
    pub unit: CountUnit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountUnit {
    Requests,
    /// An operation outside a flow is a pass of one request.
    Passes,
}

impl CountUnit {
    pub fn singular(self) -> &'static str {
        match self {
            CountUnit::Requests => "request",
            CountUnit::Passes => "pass",
        }
    }

    /// It is also the name of the field in `load`.
    pub fn plural(self) -> &'static str {
        match self {
            CountUnit::Requests => "requests",
            CountUnit::Passes => "passes",
        }
    }
}

impl LoadConfig {
    /// Those of the flows that have their own. They are numbered before the shared ones.
    pub fn clients_of_flows(&self) -> u32 {
        self.flows.values().map(|flow| flow.clients).sum()
    }

    pub fn total_clients(&self) -> u32 {
        self.clients + self.clients_of_flows()
    }

    /// Arrivals per second of the shared load at its highest, and of all flows.
    pub fn total_rate_per_s(&self) -> f64 {
        let models = self.flows.values().map(|flow| flow.model).chain([self.model]);
        models.filter_map(LoadModel::rate_per_s).sum()
    }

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

impl LoadModel {
    /// The pause after a request that has none of its own.
    pub fn think_time(self) -> ThinkTime {
        match self {
            LoadModel::Closed { think, jitter } => ThinkTime { min: think, jitter },
            LoadModel::Open { .. } => ThinkTime::default(),
        }
    }

    /// `None` for the closed model.
    pub fn rate_per_s(self) -> Option<f64> {
        match self {
            LoadModel::Closed { .. } => None,
            LoadModel::Open { rate_per_s, .. } => Some(rate_per_s),
        }
    }

    pub fn is_open(self) -> bool {
        self.rate_per_s().is_some()
    }
}

/// The spacing of open arrivals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArrivalDistribution {
    /// Independent arrivals: exponential gaps.
    Poisson,
    /// Equal gaps.
    Constant,
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::fields::{PlanFieldKind, scalar_fields};
    use super::file::PlanFile;
    use super::spellings::{Conversion, PLAN_SPELLINGS};
    use crate::protocol::{BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, SIMULATED_PROTOCOL};

    // Generates the JSON Schema of plans from their types, fields and spellings, and checks that the
    // published file is current. `UPDATE_GOLDEN=1` writes it.

    /// The schema of the object at a path of a plan.
    fn object_at<'a>(schema: &'a mut Value, path: &str) -> &'a mut Value {
        let name = match path {
            "" => return schema,
            "cluster" => "ClusterSection",
            "cluster.nodes.*" => "NodeEntry",
            "load" => "LoadSection",
            "load.stages.*" => "StageEntry",
            "load.flows.*" => "FlowLoadEntry",
            "keys" => "KeyValueConfig",
            other => panic!("{other}"),
        };
        schema["definitions"].get_mut(name).unwrap()
    }

    fn generate_schema() -> Value {
        let mut generator = schemars::generate::SchemaSettings::draft07().into_generator();
        let short = generator.root_schema_for::<super::short_form::ShortForm>().to_value();
        let mut schema = generator.into_root_schema_for::<PlanFile>().to_value();
        (schema["title"], schema["description"]) =
            ("fwit plan".into(), "What a load test runs.".into());
        schema["properties"]["$schema"] = json!({ "type": "string" });
        for field in scalar_fields() {
            let path = super::spellings::saved_path(&field.path);
            let (object, name) = path.rsplit_once('.').unwrap_or(("", &path));
            let property = object_at(&mut schema, object)["properties"].get_mut(name).unwrap();
            property["description"] = field.description.into();
            match field.kind {
                PlanFieldKind::Integer | PlanFieldKind::Number | PlanFieldKind::Seconds => {
                    let range = field.range.unwrap();
                    [property["minimum"], property["maximum"]] =
                        [range.min, range.max].map(Value::from);
                }
                PlanFieldKind::Choice(all)
                    if property
                        .get("type")
                        .is_some_and(|kind| !kind.to_string().contains("boolean")) =>
                {
                    property["enum"] = all.iter().map(|(value, _)| *value).collect();
                }
                _ => {}
            }
        }
        let cluster = &mut object_at(&mut schema, "cluster")["properties"];
        cluster["dialect"]["enum"] = BUILT_IN_PROTOCOLS
            .iter()
            .copied()
            .chain([CUSTOM_PROTOCOL, SIMULATED_PROTOCOL])
            .collect();
        cluster["nodes"]["items"] =
            json!({ "anyOf": [{ "type": "string" }, cluster["nodes"]["items"]] });
        for list in ["thresholds", "chaos"] {
            // YAML reads an unquoted `at 5s: pause leader` as an object.
            schema["properties"][list]["items"] =
                json!({ "type": ["string", "object"], "minProperties": 1, "maxProperties": 1 });
        }
        for (name, property) in short["properties"].as_object().unwrap() {
            schema["properties"][name] = property.clone();
            schema["dependencies"][name] =
                json!({ "required": ["url"], "not": { "required": ["cluster"] } });
        }
        schema["properties"]["url"]["type"] = json!(["string", "array"]);
        schema.as_object_mut().unwrap().shift_remove("required");
        schema["oneOf"] = json!([{ "required": ["cluster"] }, { "required": ["steps"] }, { "required": ["flows"] }, { "required": ["protocol"] }]);
        schema["properties"]["protocol"]["enum"] = BUILT_IN_PROTOCOLS.iter().copied().collect();
        let expectation = json!({ "$ref": "#/definitions/ExpectationSpec" });
        schema["definitions"]["ExpectationList"] =
            json!({ "anyOf": [expectation, { "type": "array", "items": expectation }] });
        // Without a shared load, its clients and its rate are 0.
        for name in ["entities", "rate_per_s"] {
            object_at(&mut schema, "load")["properties"][name]["minimum"] = 0.into();
        }
        let methods = crate::protocol::HttpMethod::ALL
            .map(|method| json!({ "required": [method.name().to_lowercase()] }));
        schema["definitions"]["SetupStep"] = json!({ "anyOf": [{ "$ref": "#/definitions/StepSpec" }, { "$ref": "#/definitions/ShortStep" }] });
        schema["definitions"]["ShortStep"]["oneOf"] = json!(methods);
        for spelling in PLAN_SPELLINGS {
            add_spelling(
                object_at(&mut schema, spelling.object),
                spelling.written,
                spelling.saved,
                spelling.conversion,
            );
        }
        schema
    }

    fn add_spelling(object: &mut Value, written: &str, saved: &str, conversion: Conversion) {
        let property = &mut object["properties"][saved];
        if matches!(conversion, Conversion::Seconds | Conversion::Milliseconds | Conversion::Rate) {
            property["type"] = json!(["number", "string"]);
            property["pattern"] = if conversion == Conversion::Rate {
                "^[0-9. ]+(/.+)?$"
            } else {
                "^([0-9.]+ ?(ms|s|m|min|h)? ?)+$"
            }
            .into();
        }
        let mut copy = property.clone();
        copy.as_object_mut().unwrap().shift_remove("default");
        match conversion {
            Conversion::Negation => {
                property["description"] = format!("The opposite of `{written}`.").into();
            }
            Conversion::Milliseconds => (copy["minimum"], copy["maximum"]) = (0.into(), 0.into()),
            _ => {}
        }
        object["properties"][written] = copy;
        let required = object.get_mut("required").and_then(Value::as_array_mut);
        let is_required =
            required.is_some_and(|names| names.extract_if(.., |name| name == saved).count() > 0);
        let rule = match is_required {
            true => json!({ "oneOf": [{ "required": [written] }, { "required": [saved] }] }),
            false => json!({ "not": { "required": [written, saved] } }),
        };
        let rules = object.as_object_mut().unwrap().entry("allOf").or_insert(json!([]));
        rules.as_array_mut().unwrap().push(rule);
    }

    #[test]
    fn the_manual_has_the_schema_of_plans() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/plan.schema.json");
        let text = crate::json::to_pretty_string(&generate_schema()) + "\n";
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(path, &text).unwrap();
        }
        assert!(
            std::fs::read_to_string(path).unwrap() == text,
            "UPDATE_GOLDEN=1 cargo test -p fwit-plan"
        );
    }
}
