//! Reads the field with the size of the load, which may have a list.

use fwit_plan::plan::PlanDraft;

/// The path of the field that sets the size of the load.
pub fn level_field(draft: &PlanDraft) -> &'static str {
    if draft.is_open_model() { "load.rate_per_s" } else { "load.entities" }
}

/// The rate `2,5` and the number `1,000` are single values.
pub(super) fn split_levels<'a>(draft: &PlanDraft, text: &'a str) -> Vec<&'a str> {
    let is_decimal =
        draft.is_open_model() && text.matches(',').count() == 1 && !text.contains(", ");
    if is_decimal || text.contains(",00") {
        return vec![text];
    }
    text.split(',').map(str::trim).filter(|value| !value.is_empty()).collect()
}

/// The whole text unless it is a list of numbers.
pub(super) fn highest_level<'a>(draft: &PlanDraft, text: &'a str) -> &'a str {
    let parse = |value: &'a str| Some((value.parse::<f64>().ok()?, value));
    let levels: Option<Vec<_>> = split_levels(draft, text).into_iter().map(parse).collect();
    let highest = levels.unwrap_or_default().into_iter().max_by(|a, b| a.0.total_cmp(&b.0));
    highest.map_or(text, |(_, value)| value)
}
