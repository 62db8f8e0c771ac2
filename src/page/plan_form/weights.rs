//! The weight of a request or a flow in the form's mix, as the user has typed it.

use leptos::prelude::*;

use crate::page::state::PlanFormState;

fn weight_path(name: &str) -> String {
    format!("mix.{name}")
}

/// Tracks the draft.
pub(super) fn weight_of(form: PlanFormState, name: &str) -> String {
    form.draft.read().field_text(&weight_path(name)).unwrap_or_default()
}

pub(super) fn set_weight_of(form: PlanFormState, name: &str, weight: String) {
    form.edit_draft(|draft| draft.set_field_text(&weight_path(name), weight));
}

/// A weight that is empty or half typed does not switch its row off.
pub(super) fn is_switched_on(weight: &str) -> bool {
    weight.trim() != "0"
}

/// The weight that a row gets from its switch.
pub(super) fn weight_for_switch(is_on: bool) -> String {
    u8::from(is_on).to_string()
}
