//! The unparsed contents of the plan form. All fields are validated together, so that every invalid
//! one can be marked at once.

mod from_plan;
mod protocol_change;
mod stored;
mod to_file;
mod to_plan;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::stored::StoredDraft;
use super::fields::{CLOSED_MODEL, OPEN_MODEL, PlanField, scalar_fields};
use super::{DataFileEntry, SimCluster};
use crate::json::to_pretty_string;
use crate::protocol::{CUSTOM_PROTOCOL, Protocol, SIMULATED_PROTOCOL, built_in_protocol};

pub const KEY_PER_CLIENT_FIELD: &str = "key_per_client";
const SEND_TO_LEADER_FIELD: &str = "send_to_leader";
/// The text of that field, which the form does not show, if it follows from the stickiness.
const FOLLOWS_STICKINESS: &str = "auto";

/// The faults that the native engine injects by command, and whether each can be undone.
pub type NativeFaults = BTreeMap<String, bool>;

/// The form's fields as typed. Problems refer to fields by their paths in the plan file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredDraft")]
pub struct PlanDraft {
    pub name: String,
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
    /// `0→50 in 30s, 50 for 2m`; empty for a constant load.
    pub stages: String,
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
    /// From now on, sticky clients use the leader even if no node redirects them. Without this, the
    /// draft keeps the meaning of the plan that it came from.
    pub fn send_sticky_clients_to_leader(&mut self) {
        self.set_field_text(SEND_TO_LEADER_FIELD, FOLLOWS_STICKINESS);
    }

    pub fn sends_sticky_clients_to_leader(&self) -> bool {
        self.texts.get(SEND_TO_LEADER_FIELD).is_some_and(|text| text == FOLLOWS_STICKINESS)
    }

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
        let slot = match path.strip_prefix("mix.") {
            Some(op) => self.mix.iter_mut().find(|(name, _)| name == op).map(|(_, weight)| weight),
            None if path == "name" => Some(&mut self.name),
            None => self.texts.get_mut(path),
        };
        if let Some(slot) = slot {
            *slot = text.into();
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
}

/// The fields whose texts are in [`PlanDraft::texts`].
fn scalar_fields_except_name() -> impl Iterator<Item = &'static PlanField> {
    scalar_fields().filter(|field| field.path != "name")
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

#[cfg(test)]
mod tests {
    use super::super::{PLAN_PRESETS, preset_plan};
    use super::*;

    #[test]
    fn sticky_clients_use_the_leader_unless_the_draft_is_from_a_plan_without_that() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let sends_to_leader = |draft: &PlanDraft| draft.to_plan().unwrap().send_to_leader;
        assert!(!sends_to_leader(&draft));
        draft.send_sticky_clients_to_leader();
        assert!(sends_to_leader(&draft));
        let mut reopened = PlanDraft::from_plan(&draft.to_plan().unwrap());
        assert!(sends_to_leader(&reopened));
        reopened.set_field_text("disable_leader_stickiness", "true");
        assert!(!sends_to_leader(&reopened));
    }

    #[test]
    fn durations_have_units() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        for (text, seconds) in [("90", 90.0), ("2m", 120.0), ("1,5 min", 90.0), (" 45s ", 45.0)] {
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
    fn legacy_draft_keeps_its_values() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        draft.set_field_text("load.model", OPEN_MODEL);
        for (path, text) in [
            ("load.entities", "7"),
            ("load.rate_per_s", "33"),
            ("keys.space", "9"),
            ("verify", "true"),
            ("load.failover", "false"),
        ] {
            draft.set_field_text(path, text);
        }
        let mut stored = serde_json::to_value(&draft).unwrap();
        let earlier = serde_json::json!({
            "open": true, "entities": "7", "rate_per_s": "33", "key_space": "9", "verify": true,
            "no_failover": true, "seed": draft.field_text("seed"), "subscribers": draft.field_text("subscribers"),
            "duration_s": draft.field_text("load.duration_s"), "warmup_s": draft.field_text("load.warmup_s"),
        });
        let fields = stored.as_object_mut().unwrap();
        fields.remove("texts");
        fields.extend(earlier.as_object().unwrap().clone());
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
