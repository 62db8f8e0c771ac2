//! The load on the first screen: its kind, its size, and whether clients stick to the leader.

use fwit_page_forms::load::{DURATION_FIELD, LoadDraft, LoadKind, level_field};
use fwit_plan::plan::PlanDraft;
use fwit_view_model::page::plan_form::{DISABLE_STICKINESS_FIELD, has_leader};
use leptos::prelude::*;

use super::EngineSwitch;
use super::field::TextField;
use crate::page::components::RadioSwitch;
use crate::page::state::PlanFormState;

const KINDS: [(LoadKind, &str); 3] = [
    (LoadKind::Steady, "Steady"),
    (LoadKind::Sweep, "Sweep"),
    (LoadKind::Capacity, "Find capacity"),
];

#[component]
pub fn LoadFields(form: PlanFormState) -> impl IntoView {
    let kind = Memo::new(move |_| form.load.read().kind);
    let select_kind = move |index: usize| {
        form.load.write().select_kind(KINDS[index].0, &form.draft.read_untracked());
    };
    let own_field = move |field: &'static str,
                          label: &'static str,
                          unit,
                          text: fn(&mut LoadDraft) -> &mut String| {
        let value = Signal::derive(move || text(&mut form.load.get()).clone());
        view! { <TextField form field label unit value set=move |new: String| *text(&mut form.load.write()) = new /> }
    };
    let capacity_fields = move || {
        (
            own_field("limit", "Limit", "", |load| &mut load.limit),
            own_field("max_rate", "Highest rate", "/s", |load| &mut load.max_rate),
        )
    };
    let is_open = Memo::new(move |_| form.draft.with(PlanDraft::is_open_model));
    let level = move || {
        let (label, unit) = if is_open.get() { ("Rate", "/s") } else { ("Clients", "") };
        let value = Signal::derive(move || form.load.read().level_text(&form.draft.read()));
        let set = move |text: String| {
            form.edit_draft(|draft| form.load.write().enter_level(draft, &text));
        };
        view! { <TextField form field=form.draft.with_untracked(level_field) label unit value set /> }
    };
    view! {
        <div class="load-fields">
            <div class="field">
                <span aria-hidden="true">"Load"</span>
                <RadioSwitch
                    name="load"
                    legend="Load"
                    labels=KINDS.map(|(_, label)| label.into()).into()
                    chosen=Signal::derive(move || KINDS.iter().position(|(known, _)| *known == kind.get()))
                    on_choice=select_kind
                />
            </div>
            <Show when=move || kind.get() != LoadKind::Capacity fallback=capacity_fields>
                {level}
                <TextField
                    form
                    field=DURATION_FIELD
                    label="Duration"
                    unit="s"
                    value=Signal::derive(move || form.draft.read().field_text(DURATION_FIELD).unwrap_or_default())
                    set=move |text: String| form.edit_draft(|draft| draft.set_field_text(DURATION_FIELD, text))
                />
            </Show>
            {move || (kind.get() == LoadKind::Sweep).then(|| own_field("repeats", "Repeats", "", |load| &mut load.repeats))}
            <StickinessSwitch form kind />
            <EngineSwitch form />
        </div>
    }
}

#[component]
fn StickinessSwitch(form: PlanFormState, kind: Memo<LoadKind>) -> impl IntoView {
    const LABELS: [&str; 3] = ["Yes", "No", "Compare both"];
    const NO: usize = 1;
    const BOTH: usize = 2;
    let chosen = Signal::derive(move || {
        let draft = form.draft.read();
        Some(if form.load.read().runs_both(&draft) {
            BOTH
        } else {
            draft.is_switch_on(DISABLE_STICKINESS_FIELD).into()
        })
    });
    let choose = move |index| {
        form.load.write().compares_stickiness = index == BOTH;
        form.edit_draft(|draft| {
            draft.set_field_text(DISABLE_STICKINESS_FIELD, (index == NO).to_string());
            draft.send_sticky_clients_to_leader();
        });
    };
    let count =
        Memo::new(move |_| if kind.get() == LoadKind::Capacity { BOTH } else { LABELS.len() });
    let labels = move || LABELS[..count.get()].iter().map(|label| (*label).into()).collect();
    view! {
        <div class="field" hidden=move || !form.draft.with(has_leader)>
            <span aria-hidden="true">"Stick to the leader"</span>
            {move || view! { <RadioSwitch name="sticky" legend="Stick to the leader" labels=labels() chosen on_choice=choose /> }}
        </div>
    }
}
