//! Counts the hidden settings that the user has changed.

use fwit_plan::plan::{
    PlanDraft, SECTION_KEYS, SECTION_LOAD, SECTION_LOAD_MODEL, fields_in_section, preset_plan,
};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::{
    DISABLE_STICKINESS_FIELD, automatic_plan_name, select_protocol,
};
use fwit_view_model::run::browser::with_default_browser_load;

use super::DURATION_FIELD;
use super::levels::level_field;

/// How many of the settings under More settings differ from their defaults. The form and links
/// begin with different think times, and both count as defaults.
pub fn count_changed_settings(draft: &PlanDraft) -> usize {
    let Some(quick) = preset_plan("quick") else { return 0 };
    let defaults = [with_default_browser_load(quick.clone()), quick].map(|plan| {
        let mut default = PlanDraft::from_plan(&plan);
        default.custom.clone_from(&draft.custom);
        select_protocol(&mut default, &draft.protocol);
        default.name = automatic_plan_name(draft);
        default
    });
    let fields = [SECTION_LOAD, SECTION_LOAD_MODEL, SECTION_KEYS]
        .into_iter()
        .flat_map(|section| fields_in_section(section, draft.load_model()));
    let shown_first = [level_field(draft), DURATION_FIELD, DISABLE_STICKINESS_FIELD];
    let paths = fields.map(|field| &*field.path).filter(|path| !shown_first.contains(path));
    let is_changed = |path: &&str| {
        defaults.iter().all(|default| default.field_text(path) != draft.field_text(path))
    };
    let texts = [&draft.stages, &draft.thresholds, &draft.chaos, &draft.trusted_origins];
    paths.chain(["load.model"]).filter(is_changed).count()
        + texts.iter().filter(|text| !text.trim().is_empty()).count()
        + usize::from(draft.protocol != CUSTOM_PROTOCOL && draft.mix != defaults[0].mix)
}
