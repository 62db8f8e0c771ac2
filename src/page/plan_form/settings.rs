//! More settings: all fields that are not on the first screen.

use fwit_page_forms::load::count_changed_settings;
use fwit_plan::plan::{
    CLOSED_MODEL, OPEN_MODEL, PLAN_PRESETS, PlanField, PlanFieldKind, SECTION_KEYS, SECTION_LOAD,
    SECTION_LOAD_MODEL, fields_in_section,
};
use fwit_view_model::page::plan_form::{apply_preset, control_id, input_mode, matches_preset};
use leptos::prelude::*;

use super::field::{SelectField, TextAreaField, TextField, ToggleField};
use super::node_settings::NodeSettings;
use super::plan_actions::PlanActions;
use crate::page::state::PlanFormState;

#[component]
pub fn MoreSettings(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    let changed = move || match form.draft.with(count_changed_settings) {
        0 => String::new(),
        count => format!(" ({count} changed)"),
    };
    view! {
        <details class="menu more">
            <summary>"More settings"{changed}</summary>
            <div class="more-body">
                <PlanActions />
                <fieldset><legend>"Run"</legend>{render_section_fields(form, SECTION_LOAD)}</fieldset>
                <NodeSettings form asks_for_key />
                <PresetButtons form />
                <LoadModelFields form />
                <ThresholdAndFaultFields form />
                <OperationMixFields form />
                <fieldset><legend>{SECTION_KEYS}</legend>{render_section_fields(form, SECTION_KEYS)}</fieldset>
            </div>
        </details>
    }
}

/// The fields of a section that are not on the first screen, followed by its switches.
fn render_section_fields(form: PlanFormState, section: &'static str) -> impl IntoView {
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
        kind => view! { <TextField form field=path label unit=field.unit hint keyboard=input_mode(kind) value set /> }.into_any(),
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

#[component]
fn PresetButtons(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset class="presets">
            <legend>"Preset"</legend>
            {PLAN_PRESETS
                .map(|preset| {
                    let on = Memo::new(move |_| form.draft.with(|d| matches_preset(d, preset.name)));
                    view! {
                        <button
                            type="button"
                            class="choice"
                            aria-pressed=move || if on.get() { "true" } else { "false" }
                            disabled=move || form.draft.with(|d| apply_preset(d, preset.name).is_none())
                        on:click=move |_| form.apply_preset(preset.name)
                        >
                            <strong>{preset.name}</strong>
                            <span>{preset.description}</span>
                        </button>
                    }
                })}
        </fieldset>
    }
}

#[component]
fn LoadModelFields(form: PlanFormState) -> impl IntoView {
    let model = move |value: &'static str, label: &'static str, about: &'static str| {
        view! {
            <label class="radio">
                <input
                    type="radio"
                    name="model"
                    prop:checked=move || form.draft.with(|d| d.load_model() == value)
                    on:change=move |_| form.edit_draft(|d| d.set_field_text("load.model", value))
                />
                <span>
                    {label}
                    <small>{about}</small>
                </span>
            </label>
        }
    };
    view! {
        <fieldset>
            <legend>{SECTION_LOAD_MODEL}</legend>
            <div class="radios">
                {model(CLOSED_MODEL, "Fixed clients", "Closed model: each client waits for its \
                    response, pauses for the think time, and sends the next request.")}
                {model(OPEN_MODEL, "Fixed rate", "Open model: requests are sent on a schedule, \
                    whether or not earlier ones have completed.")}
            </div>
            {render_section_fields(form, SECTION_LOAD_MODEL)}
            <TextAreaField
                form
                field="load.stages"
                label="Stages"
                value=Signal::derive(move || form.draft.with(|d| d.stages.clone()))
                set=move |text: String| form.edit_draft(|d| d.stages = text)
                hint="Empty for a load that does not change. “0→50 in 30s, 50 for 2m, 20 for 1m”: \
                      a ramp, then levels; clients, or requests per second with a fixed rate. They \
                      take the place of the clients or the rate, and of the duration; the warm-up is their \
                      beginning."
            />
        </fieldset>
    }
}

#[component]
fn ThresholdAndFaultFields(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset>
            <legend>"Thresholds and faults"</legend>
            <TextAreaField
                form
                field="thresholds"
                label="Thresholds, one per line"
                value=Signal::derive(move || form.draft.with(|d| d.thresholds.clone()))
                set=move |text: String| form.edit_draft(|d| d.thresholds = text)
                hint="Such as “get.cluster.p95 < 50ms”, “errors < 0.1%”, “rate > 200/s”, “health \
                      = healthy”. With “abort:” in front the run ends as soon as it is \
                      certain to fail."
            />
            <TextAreaField
                form
                field="chaos"
                label="Faults and notes during the run, one per line"
                value=Signal::derive(move || form.draft.with(|d| d.chaos.clone()))
                set=move |text: String| form.edit_draft(|d| d.chaos = text)
                hint="Such as “at 5s: pause leader for 5s” or “at 9s: say Unplug n2”. The \
                      protocol decides which faults are available."
            />
        </fieldset>
    }
}

#[component]
fn OperationMixFields(form: PlanFormState) -> impl IntoView {
    let ops = Memo::new(move |_| {
        form.draft.with(|d| d.mix.iter().map(|(op, _)| op.clone()).collect::<Vec<_>>())
    });
    let set_all_weights = move |weight: &'static str| {
        form.edit_draft(|d| d.mix.iter_mut().for_each(|(_, w)| *w = weight.to_string()));
    };
    let mix_errors = Memo::new(move |_| form.validation.visible_problem_messages("mix"));
    view! {
        <fieldset id="f-mix" tabindex="-1">
            <legend>"Operation weights"</legend>
            <p class="hint">
                "Weight of each operation: 2 comes twice as often as 1, 0 never. "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("1")>
                    "All equal"
                </button>
                ", "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("0")>
                    "all 0"
                </button>
            </p>
            <div class="mix">
                {move || ops.get().into_iter().enumerate().map(|(index, op)| render_weight_field(form, index, op)).collect_view()}
            </div>
            <div class="problems">
                {move || mix_errors.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

/// `index` is the operation's place in the mix.
fn render_weight_field(form: PlanFormState, index: usize, op: String) -> impl IntoView {
    let value = Signal::derive(move || {
        form.draft.with(|draft| {
            draft.mix.get(index).map(|(_, weight)| weight.clone()).unwrap_or_default()
        })
    });
    let set = move |text: String| {
        form.edit_draft(|draft| {
            if let Some((_, weight)) = draft.mix.get_mut(index) {
                *weight = text;
            }
        });
    };
    view! { <TextField form field=format!("mix.{op}") label=op keyboard="numeric" value set /> }
}
