//! Fills the form from a plan.

use std::collections::BTreeMap;

use super::{
    NodeDraft, PlanDraft, scalar_fields_except_name, sim_cluster_to_json, value_to_form_text,
};
use crate::json::to_pretty_string;
use crate::plan::file::{NodeEntry, PlanFile};
use crate::plan::{Plan, serialization, stages};

impl PlanDraft {
    /// The form for a plan.
    pub fn from_plan(plan: &Plan) -> PlanDraft {
        let file = serialization::to_plan_file(plan);
        let texts = scalar_field_texts(&file);
        // A simulated cluster determines its nodes. They are only listed if the plan uses some of
        // them.
        let nodes_are_implied =
            plan.cluster.sim.as_ref().is_some_and(|sim| sim.to_plan_nodes() == plan.cluster.nodes);
        let nodes = if nodes_are_implied { Vec::new() } else { file.cluster.nodes };
        let mut draft = PlanDraft {
            name: file.name,
            protocol: file.cluster.protocol,
            nodes: nodes.into_iter().map(NodeDraft::from_entry).collect(),
            trusted_origins: file.cluster.trusted_origins.join("\n"),
            sim: file.cluster.sim.as_ref().map(sim_cluster_to_json).unwrap_or_default(),
            custom: file.cluster.custom.as_ref().map(to_pretty_string).unwrap_or_default(),
            mix: plan.mix.iter().map(|(op, weight)| (op.clone(), weight.to_string())).collect(),
            stages: stages::format_stages(&plan.load.stages),
            thresholds: file.thresholds.join("\n"),
            data: file.data,
            native: None,
            chaos: file.chaos.as_deref().unwrap_or_default().join("\n"),
            texts,
        };
        if plan.send_to_leader && plan.needs_sending_to_leader() {
            draft.send_sticky_clients_to_leader();
        }
        draft
    }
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
    for field in scalar_fields_except_name() {
        let value = json.pointer(&format!("/{}", field.path.replace('.', "/")));
        let text = value.map_or_else(|| field.default.into(), value_to_form_text);
        texts.insert(field.path.to_string(), text);
    }
    texts
}
