//! Renders the plan's fields from their descriptions in `fwit_plan`.

use fwit_plan::plan::{PlanField, PlanFieldKind, fields_in_section};
use fwit_view_model::page::plan_form::{control_id, input_mode};
use leptos::prelude::*;

use super::field::{SelectField, TextField, ToggleField};
use crate::page::state::PlanFormState;

/// The fields of a section that are not on the first screen, followed by its switches.
pub(super) fn render_section_fields(form: PlanFormState, section: &'static str) -> impl IntoView {
    let fields = Memo::new(move |_| {
        let draft = form.draft.read();
        let load = form.load.read();
        Vec::from_iter(
            fields_in_section(section, draft.load_model())
                .filter(|field| !load.shows_first(&draft, field)),
        )
    });
    move || {
        let (switches, others): (Vec<_>, Vec<_>) =
            fields.get().into_iter().partition(|field| field.kind == PlanFieldKind::Switch);
        view! {
            <div class="fields">
                {others.into_iter().map(|field| render_field_control(form, field)).collect_view()}
            </div>
            {switches.into_iter().map(|field| render_toggle_field(form, field)).collect_view()}
        }
    }
}

/// Renders a drop-down or a text field, depending on the field's kind.
fn render_field_control(form: PlanFormState, field: &'static PlanField) -> AnyView {
    let (path, label) = (&*field.path, &*field.label);
    let value = Signal::derive(move || form.draft.read().field_text(path).unwrap_or_default());
    let set = move |text: String| form.edit_draft(|draft| draft.set_field_text(path, text));
    let hint = if field.kind == PlanFieldKind::Text { "" } else { field.description };
    match field.kind {
        PlanFieldKind::Choice(options) => view! { <SelectField field=path label options value set /> }.into_any(),
        kind => view! { <TextField form field=path label unit=field.unit_symbol() hint keyboard=input_mode(kind) value set /> }.into_any(),
    }
}

fn render_toggle_field(form: PlanFormState, field: &'static PlanField) -> impl IntoView {
    let path = &*field.path;
    view! {
        <ToggleField
            id=control_id(path)
            label=&*field.label
            on=Signal::derive(move || form.draft.with(|d| d.is_switch_on(path)))
            set=move |on: bool| form.edit_draft(|d| d.set_field_text(path, on.to_string()))
        >
            {field.description}
        </ToggleField>
    }
}
