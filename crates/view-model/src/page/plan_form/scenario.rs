//! Recognizes the preset of a simulated cluster in a draft.

use fwit_plan::plan::{PlanDraft, SIM_PRESETS, preset_sim_cluster, sim_cluster_to_json};

/// The name of the simulated cluster in a draft. `None` if its parameters are not those of a
/// preset.
pub fn simulated_cluster_preset_name(draft: &PlanDraft) -> Option<&'static str> {
    SIM_PRESETS
        .iter()
        .map(|p| p.name)
        .find(|name| preset_sim_cluster(name).is_some_and(|s| sim_cluster_to_json(&s) == draft.sim))
}
