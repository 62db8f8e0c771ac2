//! The unparsed contents of the plan form. All fields are validated together, so that every invalid
//! one can be marked at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::fields::{
    CLOSED_MODEL, OPEN_MODEL, PlanField, ROUTING_FIELDS, find_plan_field, scalar_fields,
};
use super::file::{ClusterSection, FlowLoadEntry, LoadSection, NodeEntry, PlanFile, StageEntry};
use super::routing::Routing;
use super::split::check_rate_per_part;
use super::{
    DataFileEntry, Plan, SimCluster, ValidationProblem, serialization, sim_node_index, stages,
    validate_plan,
};
use crate::json::to_pretty_string;
use crate::protocol::file::ProtocolFile;
use crate::protocol::{CUSTOM_PROTOCOL, Protocol, SIMULATED_PROTOCOL, built_in_protocol};

pub const KEY_PER_CLIENT_FIELD: &str = "key_per_client";

/// The faults that the native engine injects by command, and whether each can be undone.
pub type NativeFaults = BTreeMap<String, bool>;

/// The form's fields as typed. Problems refer to fields by their paths in the plan file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlanDraft {
    pub name: String,
    /// Whether the name follows the settings, as it does until the user types one.
    #[serde(default)]
    pub has_automatic_name: bool,
    #[serde(rename = "dialect")]
    pub protocol: String,
    pub nodes: Vec<NodeDraft>,
    /// Origins besides the nodes' own to which the API key may be sent, one per line.
    pub trusted_origins: String,
    /// The simulated cluster's parameters as JSON; used if the protocol is `sim`.
    pub sim: String,
    /// The plan's own protocol as JSON; used if the protocol is `custom`.
    pub custom: String,
    /// Operation and weight.
    pub mix: Vec<(String, String)>,
    /// Stickiness is kept while the protocol has no leader, and has no effect then.
    #[serde(default)]
    pub routing: Routing,
    /// `0→50 in 30s, 50 for 2m`; empty for a constant load.
    pub stages: String,
    /// By name, the flows with a load of their own. They are edited in YAML.
    #[serde(default)]
    pub flow_loads: BTreeMap<String, FlowLoadEntry>,
    /// One condition per line.
    pub thresholds: String,
    /// One action per line.
    pub chaos: String,
    /// The data files, by their names in the protocol.
    pub data: BTreeMap<String, DataFileEntry>,
    /// `None` if a browser sends the load.
    #[serde(skip)]
    pub native: Option<NativeFaults>,
    /// The other fields, which have a single value, by their paths.
    #[serde(deserialize_with = "deserialize_texts")]
    texts: BTreeMap<String, String>,
}

/// One node in the form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeDraft {
    pub name: String,
    pub url: String,
    /// One address per line.
    #[serde(rename = "lanes")]
    pub extra_addresses: String,
    #[serde(default)]
    pub raft: Option<String>,
    pub admin: Option<String>,
}

impl PlanDraft {
    /// The text of a field, as shown in the form.
    pub fn field_text(&self, path: &str) -> Option<String> {
        if path == "cluster.nodes" {
            let node = |node: &NodeDraft| match node.name.as_str() {
                "" => node.url.clone(),
                name => format!("{name}={}", node.url),
            };
            return Some(self.nodes.iter().map(node).collect::<Vec<_>>().join(", "));
        }
        let weight = |op| Some(&self.mix.iter().find(|(name, _)| name == op)?.1);
        match path.strip_prefix("mix.") {
            Some(op) => weight(op).cloned(),
            None if path == "name" => Some(self.name.clone()),
            None => self.texts.get(path).cloned(),
        }
    }

    /// Changes the text of a field that has a single value.
    pub fn set_field_text(&mut self, path: &str, text: impl Into<String>) {
        let text = text.into();
        if path == "name" {
            self.has_automatic_name = text.trim().is_empty();
        }
        let slot = match path.strip_prefix("mix.") {
            Some(op) => self.mix.iter_mut().find(|(name, _)| name == op).map(|(_, weight)| weight),
            None if path == "name" => Some(&mut self.name),
            None => self.texts.get_mut(path),
        };
        if let Some(slot) = slot {
            *slot = text;
        }
    }

    /// Whether the load has the open model.
    pub fn is_open_model(&self) -> bool {
        self.load_model() == OPEN_MODEL
    }

    pub fn load_model(&self) -> &str {
        self.texts.get("load.model").map_or(CLOSED_MODEL, String::as_str)
    }

    /// Whether a switch is on.
    pub fn is_switch_on(&self, path: &str) -> bool {
        self.texts.get(path).is_some_and(|text| text == "true")
    }

    /// Whether it describes a simulated cluster.
    pub fn is_simulated(&self) -> bool {
        self.protocol == SIMULATED_PROTOCOL
    }

    /// The protocol that it refers to, if that is valid.
    pub fn resolve_protocol(&self) -> Option<Arc<Protocol>> {
        if self.protocol == CUSTOM_PROTOCOL {
            return crate::protocol::parse_protocol(CUSTOM_PROTOCOL, &self.custom)
                .ok()
                .map(Arc::new);
        }
        built_in_protocol(&self.protocol)
    }

    /// The form for a plan.
    pub fn from_plan(plan: &Plan) -> PlanDraft {
        let file = serialization::to_plan_file(plan);
        let texts = scalar_field_texts(&file);
        // A simulated cluster determines its nodes. They are only listed if the plan uses some of
        // them.
        let nodes_are_implied =
            plan.cluster.sim.as_ref().is_some_and(|sim| sim.to_plan_nodes() == plan.cluster.nodes);
        let routing = if file.has_routing() { plan.routing.clone() } else { Routing::LEADER };
        let nodes = if nodes_are_implied { Vec::new() } else { file.cluster.nodes };
        let mut draft = PlanDraft {
            name: file.name,
            has_automatic_name: plan.has_automatic_name(),
            protocol: file.cluster.protocol,
            nodes: nodes.into_iter().map(NodeDraft::from_entry).collect(),
            trusted_origins: file.cluster.trusted_origins.join("\n"),
            sim: file.cluster.sim.as_ref().map(sim_cluster_to_json).unwrap_or_default(),
            custom: file.cluster.custom.as_ref().map(to_pretty_string).unwrap_or_default(),
            mix: plan.mix.iter().map(|(op, weight)| (op.clone(), weight.to_string())).collect(),
            routing,
            stages: stages::format_stages(&plan.load.stages),
            flow_loads: file.load.flows,
            thresholds: file.thresholds.join("\n"),
            data: file.data,
            native: None,
            chaos: file.chaos.as_deref().unwrap_or_default().join("\n"),
            texts,
        };
        // A fixed rate that is chosen in the form means the same as `--rate`.
        if !draft.is_open_model() {
            draft.set_field_text("load.arrivals", "constant");
        }
        draft
    }

    /// Adjusts the mix to the protocol's operations. Operations that remain keep their weights, as
    /// does one that is being renamed. New ones get the weight 1. If the protocol is invalid,
    /// nothing changes.
    fn sync_mix_with_protocol(&mut self) {
        let Some(protocol) = self.resolve_protocol() else { return };
        let old = std::mem::take(&mut self.mix);
        let defaults = protocol.source_file().default_mix();
        let same_count = old.len() == defaults.len();
        let with_weight = |(index, (name, default)): (usize, (String, u32))| {
            let known = old.iter().find(|(other, _)| *other == name);
            let known = known.or_else(|| old.get(index).filter(|_| same_count && default > 0));
            (name, known.map_or_else(|| default.to_string(), |(_, weight)| weight.clone()))
        };
        self.mix = defaults.into_iter().enumerate().map(with_weight).collect();
    }

    /// Like [`PlanDraft::sync_mix_with_protocol`], for when the user has chosen another protocol.
    /// Also turns off the features that the protocol lacks.
    pub fn adapt_to_new_protocol(&mut self) {
        self.sync_mix_with_protocol();
        if self.resolve_protocol().is_some_and(|protocol| !protocol.supports_event_subscriptions())
        {
            self.set_field_text("subscribers", "0");
        }
        if self.resolve_protocol().is_some_and(|protocol| protocol.preload_operation().is_none()) {
            self.set_field_text("keys.preload", "false");
        }
        if self.resolve_protocol().is_some_and(|protocol| !protocol.supports_leader_discovery())
            && self.routing.needs_leader()
            && !self.routing.is_stickiness()
        {
            self.routing = Routing::LEADER;
        }
        if !self.offers_key_per_client() {
            self.set_field_text(KEY_PER_CLIENT_FIELD, "false");
        }
    }

    fn offers_key_per_client(&self) -> bool {
        self.resolve_protocol()
            .is_some_and(|protocol| crate::protocol::with_key_per_client(&protocol).is_some())
    }

    /// That of its plan, even if some fields are invalid. `None` if clients have no choice.
    pub fn routing_label(&self) -> Option<String> {
        let file = self.to_plan_file(&mut Vec::new());
        let file = file.with_defaults();
        file.has_routing().then(|| file.routing_label())
    }

    /// Parses and validates the form's contents.
    pub fn to_plan(&self) -> Result<Plan, Vec<ValidationProblem>> {
        let mut problems = Vec::new();
        let file = self.to_plan_file(&mut problems);
        let unparsed_fields: Vec<String> =
            problems.iter().map(|p: &ValidationProblem| p.field.clone()).collect();
        match validate_plan(&file) {
            Ok(plan) => {
                let commands = self.native.as_ref().filter(|_| !self.is_simulated());
                problems
                    .extend(plan.unsupported_fault_problems(|name| commands?.get(name).copied()));
                if let Err(error) = check_rate_per_part(&plan, 1) {
                    problems.push(ValidationProblem::new("load.rate_per_s", error.to_string()));
                }
                if self.native.is_none() {
                    problems.extend(plan.browser_problems());
                }
                if problems.is_empty() { Ok(plan) } else { Err(problems) }
            }
            Err(more) => {
                // A field that could not be parsed has a replacement value in the file. Problems of
                // that value are not reported.
                problems.extend(more.into_iter().filter(|p| !unparsed_fields.contains(&p.field)));
                Err(problems)
            }
        }
    }

    /// A text that can't be parsed adds a problem, and its field gets a replacement value.
    pub(super) fn to_plan_file(&self, problems: &mut Vec<ValidationProblem>) -> PlanFile {
        let mut parser = DraftFieldParser { problems };
        let mix = self.parse_mix(&mut parser);
        let cluster = self.parse_cluster(&mut parser);
        let stages = parser.parse_stages(&self.stages, self.is_open_model());
        let has_chaos = !self.chaos.trim().is_empty();
        // The draft keeps the load of a flow that is gone, in case an edit brings the flow back.
        let mut flows = self.flow_loads.clone();
        flows.retain(|name, _| {
            cluster.custom.as_ref().is_some_and(|it| it.flows.contains_key(name))
        });
        let mut file = PlanFile {
            name: self.name.clone(),
            cluster,
            load: LoadSection { stages, flows, ..LoadSection::default() },
            mix,
            chaos: has_chaos.then(|| self.chaos.lines().map(ToString::to_string).collect()),
            thresholds: self.thresholds.lines().map(ToString::to_string).collect(),
            data: self.used_data_entries(),
            ..PlanFile::default()
        };
        file.set_routing(&self.routing);

        // The other fields are known only by their paths, so they are set in the file's JSON.
        let mut json = serde_json::to_value(&file).unwrap_or_default();
        self.set_scalar_fields(&mut json, &mut parser);
        serde_json::from_value(json).unwrap_or_else(|error| {
            problems.push(ValidationProblem::new("", error.to_string()));
            file
        })
    }

    fn parse_mix(&self, parser: &mut DraftFieldParser<'_>) -> BTreeMap<String, u32> {
        let mut mix = BTreeMap::new();
        for (op, text) in &self.mix {
            let value = parser.parse_field(&format!("mix.{op}"), text);
            let weight = value.and_then(|value| u32::try_from(value.as_u64()?).ok());
            mix.insert(op.clone(), weight.unwrap_or(1));
        }
        mix
    }

    fn parse_cluster(&self, parser: &mut DraftFieldParser<'_>) -> ClusterSection {
        let mut cluster = ClusterSection {
            protocol: self.protocol.clone(),
            nodes: self.node_entries(),
            ..ClusterSection::default()
        };
        if self.is_simulated() {
            cluster.sim = parser.parse_sim_cluster(&self.sim);
        } else {
            cluster.trusted_origins = split_on_whitespace(&self.trusted_origins);
        }
        if self.protocol == CUSTOM_PROTOCOL {
            cluster.custom = parser.parse_custom_protocol(&self.custom);
        }
        cluster
    }

    fn node_entries(&self) -> Vec<NodeEntry> {
        let mut entries = Vec::new();
        for node in &self.nodes {
            // The draft keeps the addresses of a real cluster until that is selected again.
            if self.is_simulated() && sim_node_index(&node.url).is_none() {
                continue;
            }
            // Extra addresses only serve to get more connections from a browser.
            let extra_addresses = match self.native {
                Some(_) => Vec::new(),
                None => split_on_whitespace(&node.extra_addresses),
            };
            entries.push(NodeEntry {
                name: node.name.clone(),
                url: node.url.clone(),
                raft: node.raft.clone(),
                admin: node.admin.clone(),
                extra_addresses,
            });
        }
        entries
    }

    fn set_scalar_fields(&self, json: &mut Value, parser: &mut DraftFieldParser<'_>) {
        let model = self.load_model();
        for field in fields_with_texts().filter(|field| field.applies_to_model(model)) {
            let text = self.texts.get(&*field.path).map_or(field.default, String::as_str);
            let Some(value) = parser.parse_field(&field.path, text) else { continue };
            let (section, name) = match field.path.rsplit_once('.') {
                Some((section, name)) => (json.get_mut(section), name),
                None => (Some(&mut *json), &*field.path),
            };
            if let Some(Value::Object(section)) = section {
                section.insert(name.to_string(), value);
            }
        }
    }

    /// The draft keeps the entries of other files, in case an edit makes the protocol use them
    /// again.
    fn used_data_entries(&self) -> BTreeMap<String, DataFileEntry> {
        let mut data = self.data.clone();
        if !data.is_empty() {
            let protocol = self.resolve_protocol();
            let used = protocol.as_deref().map(Protocol::data_file_names).unwrap_or_default();
            data.retain(|name, _| used.contains(name.as_str()));
        }
        data
    }
}

/// The fields whose texts are in [`PlanDraft::texts`].
fn fields_with_texts() -> impl Iterator<Item = &'static PlanField> {
    scalar_fields().filter(|field| field.path != "name" && !ROUTING_FIELDS.contains(&&*field.path))
}

/// A value of a plan file as text.
fn value_to_form_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        // 10.0 is written as 10.
        Value::Number(n) if n.is_f64() => n.as_f64().unwrap_or_default().to_string(),
        other => other.to_string(),
    }
}

/// A simulated cluster's parameters, as text for the form.
pub fn sim_cluster_to_json(sim: &SimCluster) -> String {
    to_pretty_string(sim)
}

/// A draft from a tab's session storage has the defaults for the fields that it lacks.
fn deserialize_texts<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, String>, D::Error> {
    let mut stored = BTreeMap::<String, String>::deserialize(deserializer)?;
    let text_of = |field: &PlanField| {
        let text = stored.remove(&*field.path).unwrap_or_else(|| field.default.into());
        (field.path.to_string(), text)
    };
    Ok(fields_with_texts().map(text_of).collect())
}

impl NodeDraft {
    fn from_entry(entry: NodeEntry) -> NodeDraft {
        let NodeEntry { name, url, extra_addresses, raft, admin } = entry;
        NodeDraft { name, url, extra_addresses: extra_addresses.join("\n"), raft, admin }
    }
}

/// The contents of [`PlanDraft::texts`] for a plan file.
fn scalar_field_texts(file: &PlanFile) -> BTreeMap<String, String> {
    let json = serde_json::to_value(file).unwrap_or_default();
    let mut texts = BTreeMap::new();
    for field in fields_with_texts() {
        let value = json.pointer(&format!("/{}", field.path.replace('.', "/")));
        let text = value.map_or_else(|| field.default.into(), value_to_form_text);
        texts.insert(field.path.to_string(), text);
    }
    texts
}

fn split_on_whitespace(text: &str) -> Vec<String> {
    text.split_whitespace().map(ToString::to_string).collect()
}

struct DraftFieldParser<'a> {
    problems: &'a mut Vec<ValidationProblem>,
}

impl DraftFieldParser<'_> {
    /// The value of a field in the plan file.
    fn parse_field(&mut self, path: &str, text: &str) -> Option<Value> {
        let read = find_plan_field(path)?.parse_value(text);
        read.map_err(|message| self.problems.push(ValidationProblem::new(path, message))).ok()
    }

    fn parse_stages(&mut self, text: &str, is_open_model: bool) -> Vec<StageEntry> {
        match stages::parse_stages(text) {
            Ok(list) => list.iter().map(|s| StageEntry::from_stage(s, is_open_model)).collect(),
            Err(message) => {
                self.problems.push(ValidationProblem::new("load.stages", message));
                Vec::new()
            }
        }
    }

    fn parse_sim_cluster(&mut self, text: &str) -> Option<SimCluster> {
        if text.trim().is_empty() {
            return None;
        }
        match crate::json::parse_json(text.as_bytes()) {
            Ok(sim) => Some(sim),
            Err(e) => {
                self.problems
                    .push(ValidationProblem::new("cluster.sim", format!("can't be read: {e}")));
                None
            }
        }
    }

    fn parse_custom_protocol(&mut self, text: &str) -> Option<ProtocolFile> {
        match crate::json::parse_object(text.as_bytes()) {
            Ok(custom) => Some(custom),
            Err(e) => {
                self.problems
                    .push(ValidationProblem::new("cluster.custom", format!("can't be read: {e}")));
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{PLAN_PRESETS, preset_plan};
    use super::*;

    #[test]
    fn durations_have_units() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        for (text, seconds) in
            [("90", 90.0), ("2m", 120.0), ("1m500ms", 60.5), ("1,5 min", 90.0), (" 45s ", 45.0)]
        {
            draft.set_field_text("load.duration_s", text);
            assert_eq!(draft.to_plan().unwrap().load.duration.as_secs(), seconds, "{text}");
        }
        draft.set_field_text("load.duration_s", "soon");
        assert!(draft.to_plan().unwrap_err()[0].message.contains("not a duration"));
    }

    #[test]
    fn plan_round_trips_through_draft() {
        for p in PLAN_PRESETS {
            let plan = preset_plan(p.name).unwrap();
            assert_eq!(PlanDraft::from_plan(&plan).to_plan(), Ok(plan));
        }
    }

    #[test]
    fn a_stored_draft_gets_the_default_of_a_field_that_it_lacks() {
        let draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let mut stored = serde_json::to_value(&draft).unwrap();
        stored["texts"].as_object_mut().unwrap().remove("value_seed").unwrap();
        assert_eq!(crate::json::parse_json::<PlanDraft>(stored.to_string().as_bytes()), Ok(draft));
    }

    #[test]
    fn reports_parse_and_range_errors_together() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        draft.set_field_text("load.entities", "many");
        draft.set_field_text("load.duration_s", "0");
        draft.set_field_text("load.think_ms", "1,5");
        let fields: Vec<_> = draft.to_plan().unwrap_err().into_iter().map(|p| p.field).collect();
        assert_eq!(fields, ["load.entities", "load.duration_s"]);
    }

    #[test]
    fn protocol_change_keeps_weights_of_remaining_operations() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        draft.mix[1].1 = "7".into();
        draft.protocol = "etcd".into();
        draft.adapt_to_new_protocol();
        let weight = |draft: &PlanDraft, op: &str| draft.field_text(&format!("mix.{op}"));
        assert_eq!((weight(&draft, "get").as_deref(), draft.mix.len()), (Some("7"), 7));
        assert!(draft.to_plan().is_ok() && draft.field_text("subscribers").as_deref() == Some("2"));
        // An operation keeps its weight while its name is edited.
        let mut file = built_in_protocol("consul").unwrap().source_file().clone();
        draft.protocol = CUSTOM_PROTOCOL.into();
        draft.custom = crate::json::to_compact_string(&file);
        draft.adapt_to_new_protocol();
        assert_eq!(draft.field_text("subscribers").as_deref(), Some("0"), "it has no events");
        draft.set_field_text("mix.set", "9");
        file.operations[0].name = "set_it".into();
        draft.custom = crate::json::to_compact_string(&file);
        draft.sync_mix_with_protocol();
        assert_eq!(weight(&draft, "set_it").as_deref(), Some("9"));
        draft.custom = "{".into();
        draft.sync_mix_with_protocol();
        assert_eq!(weight(&draft, "set_it").as_deref(), Some("9"));
        assert_eq!(draft.to_plan().unwrap_err()[0].field, "cluster.custom");
    }
}
