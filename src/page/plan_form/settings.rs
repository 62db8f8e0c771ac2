//! More settings: all fields that are not on the first screen.

use fwit_page_forms::load::count_changed_settings;
use fwit_plan::plan::{
    CLOSED_MODEL, OPEN_MODEL, PLAN_PRESETS, SECTION_KEYS, SECTION_LOAD, SECTION_LOAD_MODEL,
};
use fwit_view_model::page::plan_form::{apply_preset, matches_preset};
use leptos::prelude::*;

use super::field::TextAreaField;
use super::node_settings::NodeSettings;
use super::operation_mix::OperationMixFields;
use super::plan_actions::PlanActions;
use super::section_fields::render_section_fields;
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
