//! The logic of the plan form, which works on drafts that need not be valid plans yet.

use std::collections::BTreeMap;

use fwit_plan::plan::fields::field_label;
use fwit_plan::plan::{
    NodeEntry, Plan, PlanDraft, PlanFieldKind, Routing, SIM_PRESETS, ValidationProblem,
    default_nodes, preset_mix_for_protocol, preset_plan, preset_sim_cluster,
};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_quantities::units::capitalize;

pub use super::host::is_loopback_host;

/// Sorts problems in the order of the form's fields.
pub fn sort_problems_in_form_order(problems: &mut [ValidationProblem]) {
    const FIELD_ORDER: [&str; 17] = [
        "",
        "cluster.protocol",
        "cluster.custom",
        "cluster.nodes",
        "cluster.trusted_origins",
        "cluster.sim",
        "name",
        "load.clients",
        "load.duration",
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
            describe_with_label(problem)
        };
        list.push(capitalize(&text));
    }
    list
}

/// `Stages: no stage has any load`.
pub fn describe_with_label(problem: &ValidationProblem) -> String {
    format!("{}: {}", field_label(&problem.field), problem.message)
}

/// The control that shows a problem of this field. Problems of a single extra address are shown at
/// the node's list of extra addresses. Problems of fields without a control are shown at the form.
pub fn control_path_for_field(field: &str) -> String {
    let parts: Vec<&str> = field.split('.').collect();
    match parts.as_slice() {
        ["cluster", "nodes", i, "extra_addresses", _] => {
            format!("cluster.nodes.{i}.extra_addresses")
        }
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

/// Switches a simulated draft to the local cluster.
pub fn use_local_cluster(draft: &mut PlanDraft) {
    select_protocol(draft, "insi");
    let node = |node: fwit_plan::plan::NodeConfig| NodeEntry::new(node.name, node.url.to_string());
    draft.edit_nodes(|nodes| *nodes = default_nodes().into_iter().map(node).collect());
}

/// Gives each node without a name the first unused one: `n1`, `n2` …
pub fn name_unnamed_nodes(nodes: &mut [NodeEntry]) {
    for index in 0..nodes.len() {
        let is_free = |name: &String| nodes.iter().all(|node| node.name.trim() != name);
        if nodes[index].name.is_empty() {
            nodes[index].name =
                (1..u32::MAX).map(|i| format!("n{i}")).find(is_free).unwrap_or_default();
        }
    }
}

/// The draft of a preset, with the nodes and the requests of `draft`. That of a simulated cluster has
/// its own.
pub fn apply_preset(draft: &PlanDraft, preset_name: &str) -> Option<PlanDraft> {
    let preset = preset_plan(preset_name)?;
    let mut new = PlanDraft::from_plan(&preset);
    let is_empty = draft.protocol() == CUSTOM_PROTOCOL && draft.protocol_file().is_none();
    if !new.is_simulated() && !is_empty {
        let (mut own, preset_nodes) = (draft.document().clone(), new.nodes().to_vec());
        own.use_long_form().ok()?;
        own.remove("mix");
        new.edit(|document| {
            document.replace_requests(&own)?;
            let mut kept =
                ["data", "cleanup"].into_iter().filter_map(|it| Some((it, own.get(it)?)));
            kept.try_for_each(|(name, value)| document.set(name, value.clone()))
        })
        .ok()?;
        if new.nodes().is_empty() && !new.is_simulated() {
            new.edit_nodes(|nodes| *nodes = preset_nodes);
        }
        new.adapt_to_protocol();
        if preset.keys.preload {
            apply_preset_mix(&mut new, preset_name)?;
        }
    }
    // The routing of a simulated example is part of it.
    if preset.routing.is_stickiness() {
        new.set_routing(&routing_to_keep(draft));
    }
    Some(new)
}

/// Clients that have no choice yet will stick to the leader.
fn routing_to_keep(draft: &PlanDraft) -> Routing {
    if draft.file().has_routing() { draft.file().routing() } else { Routing::LEADER }
}

/// Whether a draft equals the preset, apart from nodes, routing and name.
pub fn matches_preset(draft: &PlanDraft, preset_name: &str) -> bool {
    let plan_of = |draft: &PlanDraft| Some(Plan { name: String::new(), ..draft.to_plan().ok()? });
    apply_preset(draft, preset_name).is_some_and(|mut preset| {
        preset.native.clone_from(&draft.native);
        plan_of(&preset).is_some_and(|preset| Some(preset) == plan_of(draft))
    })
}

/// Chooses a built-in protocol. Operations that it also has keep their weights, and a YCSB workload
/// its shares of reads and updates.
pub fn select_protocol(draft: &mut PlanDraft, protocol: &str) {
    let (routing, was_built_in) = (routing_to_keep(draft), draft.protocol() != CUSTOM_PROTOCOL);
    let earlier = if was_built_in { draft.file().mix.clone() } else { Default::default() };
    // The document can be expanded before and after this edit.
    drop(draft.edit(|document| {
        document.use_long_form()?;
        // The deletes of another protocol may not be as safe.
        let dependent = ["cluster.custom", "cluster.sim", "load.flows", "mix", "cleanup"];
        dependent.into_iter().for_each(|path| document.remove(path));
        document.set("cluster.protocol", protocol.into())
    }));
    if !earlier.is_empty() {
        let mut weights = draft.file().weights();
        for (name, weight) in &mut weights {
            *weight = earlier.get(name).copied().unwrap_or(*weight);
        }
        draft.set("mix", BTreeMap::from_iter(weights));
    }
    draft.set_routing(&routing);
    draft.adapt_to_protocol();
    if let Some(preset_name) = ycsb_preset_name(draft) {
        // If the protocol can't run the workload, the adapted mix stays.
        apply_preset_mix(draft, &preset_name);
    }
}

/// A draft does not record its preset. A YCSB workload shows in its name and its preloaded keys.
fn ycsb_preset_name(draft: &PlanDraft) -> Option<String> {
    let file = draft.file();
    (file.keys.preload && file.name.starts_with("YCSB")).then(|| file.name.to_lowercase())
}

/// `None` if the draft's protocol can't run the preset.
fn apply_preset_mix(draft: &mut PlanDraft, preset_name: &str) -> Option<()> {
    let mix = preset_mix_for_protocol(preset_name, &*draft.resolve_protocol()?)?;
    draft.set("mix", BTreeMap::from_iter(mix));
    Some(())
}

/// The name of the simulated cluster in a draft. `None` if its parameters are not those of a
/// preset.
pub fn simulated_cluster_preset_name(draft: &PlanDraft) -> Option<&'static str> {
    let sim = draft.to_plan().ok().and_then(|plan| plan.cluster.sim);
    let sim = sim.as_ref().or(draft.file().cluster.sim.as_ref())?;
    SIM_PRESETS.iter().map(|p| p.name).find(|name| preset_sim_cluster(name).as_ref() == Some(sim))
}

/// Whether the nodes of a draft's protocol report a leader. It also works for invalid drafts.
pub fn has_leader(draft: &PlanDraft) -> bool {
    draft.file().has_leader()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quick_preset_draft() -> PlanDraft {
        PlanDraft::from_plan(&preset_plan("quick").unwrap())
    }

    #[test]
    fn a_simulation_has_its_own_nodes_and_its_parameters_are_checked() {
        let mut draft = apply_preset(&quick_preset_draft(), "busy leader").unwrap();
        assert_eq!(simulated_cluster_preset_name(&draft), Some("busy leader"));
        assert_eq!(draft.to_plan().unwrap().cluster.nodes.len(), 3);
        draft.set_field_text("cluster.sim", "{");
        let problems = draft.to_plan().unwrap_err();
        assert_eq!(problem_messages_for_field(&problems, "cluster.sim").len(), 1, "{problems:?}");
        draft.set_field_text("cluster.sim", r#"{"nodes":[{"read":{"mean_ms":-1}}]}"#);
        assert_eq!(
            problem_messages_for_field(&draft.to_plan().unwrap_err(), "cluster.sim"),
            ["Simulated cluster, nodes.0.read.mean_ms: -1 is out of range: from 0 to 600000"]
        );
        use_local_cluster(&mut draft);
        assert_eq!(draft.to_plan().unwrap().cluster.nodes, default_nodes());
    }

    #[test]
    fn new_nodes_get_unused_names() {
        let mut nodes = ["", "n1", ""].map(|name| NodeEntry::new(name, "a"));
        name_unnamed_nodes(&mut nodes);
        assert_eq!(nodes.map(|node| node.name), ["n2", "n1", "n3"]);
    }

    #[test]
    fn edits_update_automatic_name_but_not_custom_name() {
        let mut draft = quick_preset_draft();
        draft.set_routing(&Routing::HOME);
        assert_eq!(draft.field_text("name"), "50 clients, not sticky, 3 nodes");
        draft = apply_preset(&draft, "busy leader").unwrap();
        assert_eq!(draft.field_text("name"), "busy leader, 50 clients, not sticky");
        use_local_cluster(&mut draft);
        for (path, text, name) in [
            ("name", "mine", "mine"),
            ("load.clients", "60", "mine"),
            ("name", "", ""),
            ("load.model", "open", "100/s, not sticky, 3 nodes"),
            ("load.stages", "0→300 in 5s, 300 for 15s", "up to 300/s, not sticky, 3 nodes"),
        ] {
            draft.set_field_text(path, text);
            assert_eq!(draft.field_text("name"), name);
        }
    }

    #[test]
    fn presets_keep_the_users_nodes() {
        let mut draft = quick_preset_draft();
        draft.edit_nodes(|nodes| *nodes = vec![NodeEntry::new("x", "http://b:1")]);
        draft.set_routing(&Routing::HOME);
        assert!(matches_preset(&draft, "quick") && !matches_preset(&draft, "fwit-t"));
        let long = apply_preset(&draft, "fwit-t").unwrap();
        assert_eq!(long.nodes(), draft.nodes());
        assert!(long.file().routing().stays_home() && matches_preset(&long, "fwit-t"));
        assert!(apply_preset(&draft, "none").is_none());
    }

    #[test]
    fn another_protocol_keeps_the_weights_of_the_same_operations() {
        let mut draft = quick_preset_draft();
        draft.set_field_text("mix.get", "7");
        select_protocol(&mut draft, "consul");
        let plan = draft.to_plan().unwrap();
        assert!(plan.mix.contains(&("get".into(), 7)) && plan.mix.contains(&("set".into(), 1)));
        assert_eq!(plan.subscribers, 0, "it has no events");
    }

    #[test]
    fn sorts_problems_in_form_order() {
        let fields =
            ["seed", "load.timeout", "mix.get", "load.clients", "cluster.nodes.1.url", "format"];
        let mut problems = fields.map(|f| ValidationProblem::new(f, "is wrong")).to_vec();
        sort_problems_in_form_order(&mut problems);
        let sorted: Vec<String> = problems.into_iter().map(|p| p.field).collect();
        assert_eq!(
            sorted,
            ["format", "cluster.nodes.1.url", "load.clients", "load.timeout", "mix.get", "seed"]
        );
    }

    #[test]
    fn field_shows_only_its_own_problems() {
        let problems = [
            ValidationProblem::new("cluster.nodes.0.extra_addresses.1", "is empty"),
            ValidationProblem::new("cluster.nodes.0.name", "is empty"),
        ];
        assert_eq!(problem_messages_for_field(&problems, "cluster.nodes.0.name"), ["Is empty"]);
        assert_eq!(
            problem_messages_for_field(&problems, "cluster.nodes.0.extra_addresses"),
            ["Node 1, extra address 2: is empty"]
        );
        assert!(problem_messages_for_field(&problems, "name").is_empty());
    }

    #[test]
    fn maps_fields_to_controls_and_labels() {
        assert_eq!(
            control_path_for_field("cluster.nodes.0.extra_addresses.3"),
            "cluster.nodes.0.extra_addresses"
        );
        assert_eq!(
            control_id("cluster.nodes.0.extra_addresses.3"),
            "f-cluster-nodes-0-extra_addresses"
        );
        assert_eq!(control_id("mix.fly \"<"), "f-mix-fly---");
        assert_eq!(control_id(""), "f");
        assert_eq!(field_label("cluster.nodes.1.url"), "Node 2, address");
        assert_eq!(field_label("cluster.nodes.0.extra_addresses.3"), "Node 1, extra address 4");
    }
}
