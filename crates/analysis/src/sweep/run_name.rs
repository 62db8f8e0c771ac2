//! Names a run of a sweep after its settings.

use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, describe_settings};

use crate::generated_names::states_setting;

/// A longer value is left out of a run's name.
const MAX_NAMED_VALUE_BYTES: usize = 19;
/// The fields of a custom protocol have long paths, so they are left out too.
const CUSTOM_PROTOCOL_PATH: &str = "cluster.custom";
const MAX_NAME_CHARS: usize = 100;

/// Appends the short settings that the name does not state yet.
pub(super) fn name_with_settings(plan: &Plan, settings: &[Setting]) -> String {
    let is_needed = |setting: &&Setting| is_short(setting) && !states_setting(plan, &setting.name);
    let added = Vec::from_iter(settings.iter().filter(is_needed).cloned());
    if added.is_empty() {
        return plan.name.clone();
    }
    // The settings tell the runs apart, so a long name gives way to them.
    let suffix = format!(", {}", describe_settings(&added));
    let room = MAX_NAME_CHARS.saturating_sub(suffix.chars().count());
    plan.name.chars().take(room).chain(suffix.chars()).take(MAX_NAME_CHARS).collect()
}

fn is_short(setting: &Setting) -> bool {
    setting.value.len() <= MAX_NAMED_VALUE_BYTES && !setting.name.starts_with(CUSTOM_PROTOCOL_PATH)
}
