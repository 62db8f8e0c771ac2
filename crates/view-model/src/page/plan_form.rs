//! The logic of the plan form, which works on drafts that need not be valid plans yet.

mod automatic_name;
mod controls;
mod leader;
mod nodes;
mod presets;
mod problems;
mod protocol;
mod scenario;

pub use self::automatic_name::{automatic_plan_name, edit_draft_updating_name};
pub use self::controls::{control_id, control_path_for_field, input_mode};
pub use self::leader::has_leader;
pub use self::nodes::{draft_with_nodes, next_unused_node_name, use_own_cluster};
pub use self::presets::{apply_preset, matches_preset};
pub use self::problems::{problem_messages_for_field, sort_problems_in_form_order};
pub use self::protocol::select_protocol;
pub use self::scenario::simulated_cluster_preset_name;
pub use super::host::is_loopback_host;

pub const DISABLE_STICKINESS_FIELD: &str = "disable_leader_stickiness";

#[cfg(test)]
mod tests {
    use fwit_plan::plan::fields::format_field_value;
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
            d.set_field_text(DISABLE_STICKINESS_FIELD, "true");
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
        edit_draft_updating_name(&mut draft, |d| d.name = "mine".into());
        edit_draft_updating_name(&mut draft, |d| d.set_field_text("load.entities", "60"));
        assert_eq!(draft.name, "mine");
        edit_draft_updating_name(&mut draft, |d| d.name = String::new());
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
        draft.set_field_text(DISABLE_STICKINESS_FIELD, "true");
        assert!(matches_preset(&draft, "quick") && !matches_preset(&draft, "fwit-t"));
        let long = apply_preset(&draft, "fwit-t").unwrap();
        assert_eq!(long.nodes, draft.nodes);
        assert!(long.is_switch_on(DISABLE_STICKINESS_FIELD) && matches_preset(&long, "fwit-t"));
        assert!(apply_preset(&draft, "none").is_none());
    }

    #[test]
    fn formats_booleans_as_yes_and_no() {
        assert_eq!(format_field_value("disable_leader_stickiness", "true"), "no");
        assert_eq!(format_field_value("disable_leader_stickiness", "false"), "yes");
        assert_eq!(format_field_value("verify", "true") + &format_field_value("seed", "7"), "yes7");
    }
}
