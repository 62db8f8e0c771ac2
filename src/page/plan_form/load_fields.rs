//! The form's load settings: size, operations and duration. The essential fields come first; the
//! others are under "More settings".

use fwit_view_model::page::plan_form::apply_preset;
use fwit_view_model::page::sweep_form::{describe_sweep, takes_list};
use leptos::prelude::*;

use super::engine_switch::EngineSwitch;
use super::field::{SelectField, TextAreaField, TextField, ToggleField};
use crate::page::state::PlanFormState;
use fwit_plan::plan::{
    CLOSED_MODEL, OPEN_MODEL, PLAN_PRESETS, PlanField, PlanFieldKind, SECTION_KEYS, SECTION_LOAD,
    SECTION_LOAD_MODEL, fields_in_section,
};
use fwit_view_model::page::plan_form::{
    DISABLE_STICKINESS_FIELD, control_id, input_mode, matches_preset,
};

/// Renders the fields of a section in the order of [`fields_in_section`], followed by its switches.
fn render_section_fields(form: PlanFormState, section: &'static str) -> impl IntoView {
    let model = Memo::new(move |_| form.draft.with(|d| d.load_model().to_string()));
    move || {
        let (switches, others): (Vec<_>, Vec<_>) = fields_in_section(section, &model.get())
            .filter(|field| field.path != DISABLE_STICKINESS_FIELD)
            .partition(|field| field.kind == PlanFieldKind::Switch);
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
    let path = &*field.path;
    let value = Signal::derive(move || {
        form.draft.with(|d| {
            form.sweep
                .read()
                .list_in(d, path)
                .map(String::from)
                .or_else(|| d.field_text(path))
                .unwrap_or_default()
        })
    });
    let set = move |new: String| {
        let text = form.sweep.write().enter(path, &new);
        form.edit_draft(|d| d.set_field_text(path, text));
    };
    if let PlanFieldKind::Choice(all) = field.kind {
        let options: Vec<(String, String)> = all
            .iter()
            .map(|(value, option_label)| ((*value).into(), (*option_label).into()))
            .collect();
        return view! { <SelectField form field=path label=&*field.label options value set /> }
            .into_any();
    }
    view! {
        <TextField
            form
            field=path
            label=&*field.label
            unit=field.unit
            hint=field.description
            keyboard=if takes_list(path) { "text" } else { input_mode(field.kind) }
            value
            set
        />
    }
    .into_any()
}

fn render_toggle_field(form: PlanFormState, field: &'static PlanField) -> impl IntoView {
    let path = &*field.path;
    view! {
        <ToggleField
            id=control_id("f", path)
            label=&*field.label
            on=Signal::derive(move || form.draft.with(|d| d.is_switch_on(path)))
            set=move |on: bool| form.edit_draft(|d| d.set_field_text(path, on.to_string()))
        >
            {field.description}
        </ToggleField>
    }
}

/// Clients, duration and name.
#[component]
pub fn EssentialLoadFields(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset class="panel">
            <legend>{SECTION_LOAD}</legend>
            <EngineSwitch form />
            {render_section_fields(form, SECTION_LOAD)}
            <SweepLine form />
        </fieldset>
    }
}

/// Says how to get a sweep, or how long the one in the form takes.
#[component]
fn SweepLine(form: PlanFormState) -> impl IntoView {
    let summary = Memo::new(move |_| {
        form.draft.with(|draft| {
            Some(
                form.sweep
                    .read()
                    .plan_runs(draft, &draft.to_plan().ok()?, 0)?
                    .map(|runs| describe_sweep(&runs)),
            )
        })
    });
    let text = move || {
        summary
            .get()
            .map_or("For a sweep, type a list into Clients or Rate: 2, 8, 32.".into(), |summary| {
                summary.unwrap_or_else(|problem| problem)
            })
    };
    let option = move |count: u32| view! { <option prop:selected=move || form.sweep.read().repeats() == count>{count}</option> };
    view! {
        <div class="filter-bar">
            <span class=move || if matches!(*summary.read(), Some(Err(_))) { "wrong" } else { "hint" }>{text}</span>
            <label hidden=move || summary.read().is_none()>
                "Repeats "
                <select id="f-repeats" on:change:target=move |event| form.sweep.write().repeats = event.target().value().parse().ok()>
                    {[1, 2, 3, 5, 10].map(option)}
                </select>
            </label>
        </div>
    }
}

#[component]
pub fn StickinessSwitch(form: PlanFormState) -> impl IntoView {
    let sticky =
        Signal::derive(move || form.draft.with(|d| !d.is_switch_on(DISABLE_STICKINESS_FIELD)));
    let has_no_leader = Memo::new(move |_| {
        form.draft.with(|d| d.resolve_protocol().is_some_and(|d| !d.supports_leader_discovery()))
    });
    let explanation = move || match (has_no_leader.get(), sticky.get()) {
        (true, _) => {
            "This protocol does not report a leader, so each client stays with its first node."
        }
        _ if form.sweep.read().varies_stickiness => {
            "Runs with and without stickiness, and compares them."
        }
        (_, true) => "After its first redirect, a client sends all requests to the leader.",
        (_, false) => {
            "Each client keeps its own node, so writes to followers are redirected every time."
        }
    };
    view! {
        <ToggleField
            id=control_id("f", DISABLE_STICKINESS_FIELD)
            label="Leader-sticky"
            on=sticky
            set=move |on: bool| form.edit_draft(|d| d.set_field_text(DISABLE_STICKINESS_FIELD, (!on).to_string()))
        >
            {explanation}
        </ToggleField>
        <label class="sticky-both" hidden=move || has_no_leader.get()>
            <input
                type="checkbox"
                id="f-sticky-both"
                prop:checked=move || form.sweep.read().varies_stickiness
                on:change:target=move |event| form.sweep.write().varies_stickiness = event.target().checked()
            />
            " Both: sticky and not sticky"
        </label>
    }
}

/// All other fields.
#[component]
pub fn MoreSettings(form: PlanFormState) -> impl IntoView {
    view! {
        <details class="panel more">
            <summary>"More settings"</summary>
            <div class="more-body">
                <PresetButtons form />
                <LoadModelFields form />
                <ThresholdAndFaultFields form />
                <OperationMixFields form />
                <KeySpaceFields form />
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
                      take the place of clients (or rate) and duration above; the warm-up is their \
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
                {move || {
                    ops.get()
                        .into_iter()
                        .enumerate()
                        .map(|(i, op)| {
                            let value = Signal::derive(move || {
                                form.draft.with(|d| {
                                    d.mix.get(i).map(|(_, w)| w.clone()).unwrap_or_default()
                                })
                            });
                            view! {
                                <TextField
                                    form
                                    field=format!("mix.{op}")
                                    label=op
                                    keyboard="numeric"
                                    value
                                    set=move |text: String| {
                                        form.edit_draft(|d| {
                                            if let Some((_, w)) = d.mix.get_mut(i) {
                                                *w = text;
                                            }
                                        });
                                    }
                                />
                            }
                        })
                        .collect_view()
                }}
            </div>
            <div class="problems">
                {move || mix_errors.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

#[component]
fn KeySpaceFields(form: PlanFormState) -> impl IntoView {
    view! {
        <fieldset>
            <legend>{SECTION_KEYS}</legend>
            {render_section_fields(form, SECTION_KEYS)}
        </fieldset>
    }
}
