//! Keeps a draft's name in step with its settings, until the user chooses one.

use fwit_plan::plan::name::GeneratedNameParts;
use fwit_plan::plan::{PlanDraft, name, stages};
use fwit_plan::protocol::CUSTOM_PROTOCOL;

use super::DISABLE_STICKINESS_FIELD;
use super::leader::has_leader;
use super::scenario::simulated_cluster_preset_name;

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
        sticky: has_leader(draft).then(|| !draft.is_switch_on(DISABLE_STICKINESS_FIELD)),
        nodes: draft.nodes.iter().filter(|n| !n.url.trim().is_empty()).count(),
    };
    parts.name_with_stickiness()
}

/// Changes a draft. If its name is automatic, it is updated.
pub fn edit_draft_updating_name(draft: &mut PlanDraft, change: impl FnOnce(&mut PlanDraft)) {
    let automatic = current_name_if_automatic(draft);
    change(draft);
    if automatic.is_some_and(|name| draft.name == name) {
        draft.name = automatic_plan_name(draft);
    }
}

fn current_name_if_automatic(draft: &PlanDraft) -> Option<String> {
    let name = name::upgrade_legacy_name(&draft.name);
    // Earlier releases named the stickiness even without a leader.
    let spellings = [name.replace(", sticky", ""), name];
    let is_automatic =
        name::is_default_name(&draft.name) || spellings.contains(&automatic_plan_name(draft));
    is_automatic.then(|| draft.name.clone())
}
