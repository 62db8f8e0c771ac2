//! The logic of the plan form, which works on drafts that need not be valid plans yet.

use fwit_plan::plan::fields::{NO_CHOICE, field_label};
use fwit_plan::plan::name::{self, GeneratedNameParts};
use fwit_plan::plan::{
    NodeConfig, NodeDraft, PlanDraft, PlanFieldKind, SIM_PRESETS, ValidationProblem, default_nodes,
    preset_mix_for_protocol, preset_sim_cluster, sim_cluster_to_json, sim_node_index, stages,
};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, LEADERLESS_PROTOCOLS};
use fwit_quantities::units::capitalize;

pub use super::host::is_loopback_host;

/// Sorts problems in the order of the form's fields.
pub fn sort_problems_in_form_order(problems: &mut [ValidationProblem]) {
    const FIELD_ORDER: [&str; 17] = [
        "",
        "cluster.dialect",
        "cluster.custom",
        "cluster.nodes",
        "cluster.trusted_origins",
        "cluster.sim",
        "name",
        "load.entities",
        "load.duration_s",
        "load.",
        "thresholds",
        "chaos",
        "mix",
        "keys.",
        "subscribers",
        "seed",
        "value_seed",
    ];
    let rank = |problem: &ValidationProblem| {
        let field = control_path_for_field(&problem.field);
        let exact = FIELD_ORDER.iter().position(|prefix| *prefix == field);
        let begins = || {
            FIELD_ORDER.iter().skip(1).position(|prefix| field.starts_with(prefix)).map(|i| i + 1)
        };
        exact.or_else(begins).unwrap_or(FIELD_ORDER.len())
    };
    problems.sort_by_key(|a| rank(a));
}

/// The messages to show at a control.
pub fn problem_messages_for_field(problems: &[ValidationProblem], field: &str) -> Vec<String> {
    let target = control_path_for_field(field);
    let mut list = Vec::new();
    for problem in problems.iter().filter(|p| control_path_for_field(&p.field) == target) {
        let text = if problem.field == target {
            problem.message.clone()
        } else {
            format!("{} {}", field_label(&problem.field), problem.message)
        };
        list.push(capitalize(&text));
    }
    list
}

/// The control that shows a problem of this field. Problems of a single extra address are shown at
/// the node's list of extra addresses. Problems of fields without a control are shown at the form.
pub fn control_path_for_field(field: &str) -> String {
    let parts: Vec<&str> = field.split('.').collect();
    match parts.as_slice() {
        ["cluster", "nodes", i, "lanes", _] => format!("cluster.nodes.{i}.lanes"),
        ["cluster", "nodes", _, "url"] => "cluster.nodes".into(),
        ["format" | "version"] => String::new(),
        ["thresholds", ..] => "thresholds".into(),
        ["chaos", ..] => "chaos".into(),
        ["cluster", "sim", ..] => "cluster.sim".into(),
        ["cluster", "custom", ..] => "cluster.custom".into(),
        ["cluster", "trusted_origins", ..] => "cluster.trusted_origins".into(),
        _ => field.to_string(),
    }
}

/// The ID of a control in the page.
pub fn control_id(field: &str) -> String {
    let mut id = String::from("f");
    for part in control_path_for_field(field).split('.').filter(|p| !p.is_empty()) {
        id.push('-');
        id.extend(
            part.chars().map(|c| if c.is_ascii_alphanumeric() || c == '_' { c } else { '-' }),
        );
    }
    id
}

/// The HTML `inputmode`, which selects the on-screen keyboard.
pub fn input_mode(kind: PlanFieldKind) -> &'static str {
    match kind {
        PlanFieldKind::Integer => "numeric",
        PlanFieldKind::Number | PlanFieldKind::Seconds => "decimal",
        _ => "text",
    }
}

/// Switches a draft back to the user's cluster: to its previous addresses, or to those of the local
/// cluster.
pub fn use_own_cluster(draft: &mut PlanDraft) {
    edit_draft_updating_name(draft, |draft| {
        select_protocol(draft, "insi");
        draft.nodes.retain(|n| sim_node_index(&n.url).is_none());
        if draft.nodes.is_empty() {
            let node = |n: NodeConfig| NodeDraft {
                raft: None,
                admin: None,
                name: n.name,
                url: n.url.to_string(),
                extra_addresses: String::new(),
            };
            draft.nodes = default_nodes().into_iter().map(node).collect();
        }
    });
}

/// Replaces the nodes of a draft. Nodes without a name get one.
pub fn draft_with_nodes(mut draft: PlanDraft, nodes: &[(String, String)]) -> PlanDraft {
    edit_draft_updating_name(&mut draft, |draft| {
        draft.nodes.clear();
        for (name, url) in nodes {
            let name = if name.is_empty() { next_unused_node_name(draft) } else { name.clone() };
            draft.nodes.push(NodeDraft {
                raft: None,
                admin: None,
                name,
                url: url.clone(),
                extra_addresses: String::new(),
            });
        }
    });
    draft
}

/// The first unused name for a node: `n1`, `n2` …
pub fn next_unused_node_name(draft: &PlanDraft) -> String {
    let taken = |name: &str| draft.nodes.iter().any(|n| n.name.trim() == name);
    (1..).map(|i| format!("n{i}")).find(|name| !taken(name)).unwrap_or_default()
}

/// The draft of a preset. It keeps the nodes of `draft`, if there are any.
pub fn apply_preset(draft: &PlanDraft, preset_name: &str) -> Option<PlanDraft> {
    let preset = fwit_plan::plan::preset_plan(preset_name)?;
    let mut new = PlanDraft::from_plan(&preset);
    if draft.nodes.iter().any(|n| !n.url.trim().is_empty()) {
        new.nodes.clone_from(&draft.nodes);
    }
    new.trusted_origins.clone_from(&draft.trusted_origins);
    // A preset for a simulated cluster has its own protocol and parameters. An empty form has none.
    let is_empty = draft.protocol == CUSTOM_PROTOCOL && draft.custom.trim().is_empty();
    if !new.is_simulated() && !is_empty {
        new.protocol = draft.protocol.clone();
        new.sim = draft.sim.clone();
        new.custom.clone_from(&draft.custom);
        new.adapt_to_new_protocol();
        new.data.clone_from(&draft.data);
        new.set_field_text("cleanup", draft.field_text("cleanup").unwrap_or_default());
        if preset.keys.preload {
            apply_preset_mix(&mut new, preset_name)?;
        }
    }
    // The routing of a simulated example is part of it.
    if new.routing.is_stickiness() {
        new.routing = draft.routing.clone();
    }
    if name::is_default_name(&new.name) {
        new.name = automatic_plan_name(&new);
    }
    Some(new)
}

/// Whether a draft equals the preset, apart from nodes, routing and name.
pub fn matches_preset(draft: &PlanDraft, preset_name: &str) -> bool {
    apply_preset(draft, preset_name).is_some_and(|mut preset| {
        preset.name.clone_from(&draft.name);
        preset.has_automatic_name = draft.has_automatic_name;
        preset == *draft
    })
}

/// Chooses another protocol. A YCSB workload keeps its shares of reads and updates.
pub fn select_protocol(draft: &mut PlanDraft, protocol: &str) {
    draft.protocol = protocol.into();
    draft.adapt_to_new_protocol();
    // The deletes of another protocol may not be as safe.
    draft.set_field_text("cleanup", NO_CHOICE);
    if let Some(preset_name) = ycsb_preset_name(draft) {
        // If the protocol can't run the workload, the adapted mix stays.
        apply_preset_mix(draft, &preset_name);
    }
}

/// A draft does not record its preset. A YCSB workload shows in its name and its preloaded keys.
fn ycsb_preset_name(draft: &PlanDraft) -> Option<String> {
    let is_ycsb = draft.is_switch_on("keys.preload") && draft.name.starts_with("YCSB");
    is_ycsb.then(|| draft.name.to_lowercase())
}

/// `None` if the draft's protocol can't run the preset.
fn apply_preset_mix(draft: &mut PlanDraft, preset_name: &str) -> Option<()> {
    let mix = preset_mix_for_protocol(preset_name, &*draft.resolve_protocol()?)?;
    draft.mix = mix.into_iter().map(|(op, weight)| (op, weight.to_string())).collect();
    Some(())
}

/// The automatic name of a draft, which is the name that its plan would get. It also works for
/// drafts that are not valid plans yet.
pub fn automatic_plan_name(draft: &PlanDraft) -> String {
    // Plain URLs are named as in `fwit run URL`.
    if draft.protocol == CUSTOM_PROTOCOL
        && let Ok(plan) = draft.to_plan()
        && !plan.cluster.protocol.sends_status_requests()
    {
        return plan.name_from_urls();
    }
    let level = if draft.is_open_model() { "load.rate_per_s" } else { "load.entities" };
    let level = draft.field_text(level).unwrap_or_default();
    let stages = stages::parse_stages(&draft.stages).unwrap_or_default();
    let scenario =
        || simulated_cluster_preset_name(draft).unwrap_or(name::CUSTOM_SCENARIO_NAME).to_string();
    let parts = GeneratedNameParts {
        scenario: draft.is_simulated().then(scenario),
        load_label: name::format_load_label(draft.is_open_model(), level.trim(), &stages),
        routing: draft.routing_label(),
        nodes: draft.nodes.iter().filter(|n| !n.url.trim().is_empty()).count(),
    };
    parts.name()
}

/// Changes a draft. An automatic name follows, unless the change is one of the name.
pub fn edit_draft_updating_name(draft: &mut PlanDraft, change: impl FnOnce(&mut PlanDraft)) {
    let name = draft.name.clone();
    change(draft);
    if draft.has_automatic_name && draft.name == name {
        draft.name = automatic_plan_name(draft);
    }
}

/// The name of the simulated cluster in a draft. `None` if its parameters are not those of a
/// preset.
pub fn simulated_cluster_preset_name(draft: &PlanDraft) -> Option<&'static str> {
    SIM_PRESETS
        .iter()
        .map(|p| p.name)
        .find(|name| preset_sim_cluster(name).is_some_and(|s| sim_cluster_to_json(&s) == draft.sim))
}

/// Whether the nodes of a draft's protocol report a leader. It also works for invalid drafts.
pub fn has_leader(draft: &PlanDraft) -> bool {
    match draft.protocol.as_str() {
        CUSTOM_PROTOCOL => fwit_plan::json::parse_object::<ProtocolFile>(draft.custom.as_bytes())
            .is_ok_and(|file| file.has_leader()),
        name => !LEADERLESS_PROTOCOLS.contains(&name),
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::fields::{field_label, format_field_value};
    use fwit_plan::plan::{Plan, PlanDraft, default_nodes, preset_plan};

    use super::*;

    fn quick_preset_draft() -> PlanDraft {
        PlanDraft::from_plan(&preset_plan("quick").unwrap())
    }

    #[test]
    fn switching_to_simulation_and_back_preserves_the_nodes() {
        let mut changed = apply_preset(&quick_preset_draft(), "busy leader").unwrap();
        assert_eq!(simulated_cluster_preset_name(&changed), Some("busy leader"));
        let plan = changed.to_plan().unwrap();
        assert_eq!(plan.cluster.nodes.len(), 3);
        assert_eq!(PlanDraft::from_plan(&plan).to_plan(), Ok(plan.clone()));
        use_own_cluster(&mut changed);
        assert_eq!(changed.to_plan().unwrap().cluster.nodes, default_nodes());
        // A simulated plan from a link has no addresses of a real cluster.
        let mut linked = PlanDraft::from_plan(&plan);
        use_own_cluster(&mut linked);
        assert_eq!(linked.to_plan().unwrap().cluster.nodes, default_nodes());
        linked.sim = "{".into();
        assert!(linked.to_plan().is_ok() && simulated_cluster_preset_name(&linked).is_none());
        linked.protocol = "sim".into();
        let problems = linked.to_plan().unwrap_err();
        assert_eq!(problem_messages_for_field(&problems, "cluster.sim").len(), 1, "{problems:?}");
        linked.sim = r#"{"nodes":[{"read":{"mean_ms":-1}}]}"#.into();
        assert_eq!(
            problem_messages_for_field(&linked.to_plan().unwrap_err(), "cluster.sim"),
            ["Simulated cluster, nodes.0.read.mean_ms -1 is out of range: from 0 to 600000"]
        );
    }

    #[test]
    fn new_nodes_get_unused_names() {
        let mut draft = quick_preset_draft();
        assert_eq!(next_unused_node_name(&draft), "n4");
        draft.nodes.remove(0);
        assert_eq!(next_unused_node_name(&draft), "n1");
    }

    #[test]
    fn edits_update_automatic_name_but_not_custom_name() {
        let mut draft = quick_preset_draft();
        edit_draft_updating_name(&mut draft, |d| {
            d.routing = fwit_plan::plan::Routing::HOME;
        });
        assert_eq!(draft.name, "50 clients, not sticky, 3 nodes");
        draft = apply_preset(&draft, "busy leader").unwrap();
        assert_eq!(draft.name, "busy leader, 50 clients, not sticky");
        assert_eq!(
            draft
                .to_plan()
                .map(|p| Plan { name: String::new(), ..p }.with_generated_name_if_unnamed().name),
            Ok(draft.name.clone()),
            "as a run of it would be named"
        );
        use_own_cluster(&mut draft);
        edit_draft_updating_name(&mut draft, |d| d.set_field_text("name", "mine"));
        edit_draft_updating_name(&mut draft, |d| d.set_field_text("load.entities", "60"));
        assert_eq!(draft.name, "mine");
        edit_draft_updating_name(&mut draft, |d| d.set_field_text("name", ""));
        edit_draft_updating_name(&mut draft, |d| d.set_field_text("load.model", "open"));
        assert_eq!(draft.name, "100/s, not sticky, 3 nodes");
        edit_draft_updating_name(&mut draft, |d| d.stages = "0→300 in 5s, 300 for 15s".into());
        assert_eq!(draft.name, "up to 300/s, not sticky, 3 nodes");
    }

    #[test]
    fn presets_keep_the_users_nodes() {
        let mut draft = draft_with_nodes(
            quick_preset_draft(),
            &[(String::new(), "http://a:1".into()), ("x".into(), "http://b:1".into())],
        );
        assert_eq!(draft.nodes.iter().map(|n| n.name.as_str()).collect::<Vec<_>>(), ["n1", "x"]);
        draft.routing = fwit_plan::plan::Routing::HOME;
        assert!(matches_preset(&draft, "quick") && !matches_preset(&draft, "fwit-t"));
        let long = apply_preset(&draft, "fwit-t").unwrap();
        assert_eq!(long.nodes, draft.nodes);
        assert!(long.routing.stays_home() && matches_preset(&long, "fwit-t"));
        assert!(apply_preset(&draft, "none").is_none());
    }

    #[test]
    fn formats_booleans_as_yes_and_no() {
        assert_eq!(format_field_value("disable_leader_stickiness", "true"), "no");
        assert_eq!(format_field_value("disable_leader_stickiness", "false"), "yes");
        assert_eq!(format_field_value("verify", "true") + &format_field_value("seed", "7"), "yes7");
    }

    #[test]
    fn sorts_problems_in_form_order() {
        let fields = [
            "seed",
            "load.timeout_ms",
            "mix.get",
            "load.entities",
            "cluster.nodes.1.url",
            "format",
        ];
        let mut problems = fields.map(|f| ValidationProblem::new(f, "is wrong")).to_vec();
        sort_problems_in_form_order(&mut problems);
        let sorted: Vec<String> = problems.into_iter().map(|p| p.field).collect();
        assert_eq!(
            sorted,
            [
                "format",
                "cluster.nodes.1.url",
                "load.entities",
                "load.timeout_ms",
                "mix.get",
                "seed"
            ]
        );
    }

    #[test]
    fn field_shows_only_its_own_problems() {
        let problems = [
            ValidationProblem::new("cluster.nodes.0.lanes.1", "is empty"),
            ValidationProblem::new("cluster.nodes.0.name", "is empty"),
        ];
        assert_eq!(problem_messages_for_field(&problems, "cluster.nodes.0.name"), ["Is empty"]);
        assert_eq!(
            problem_messages_for_field(&problems, "cluster.nodes.0.lanes"),
            ["Node 1, extra address 2 is empty"]
        );
        assert!(problem_messages_for_field(&problems, "name").is_empty());
    }

    #[test]
    fn maps_fields_to_controls_and_labels() {
        assert_eq!(control_path_for_field("cluster.nodes.0.lanes.3"), "cluster.nodes.0.lanes");
        assert_eq!(control_id("cluster.nodes.0.lanes.3"), "f-cluster-nodes-0-lanes");
        assert_eq!(control_id("mix.fly \"<"), "f-mix-fly---");
        assert_eq!(control_id(""), "f");
        assert_eq!(field_label("cluster.nodes.1.url"), "Node 2, address");
        assert_eq!(field_label("cluster.nodes.0.lanes.3"), "Node 1, extra address 4");
    }
}
