//! The load: its size, operations and duration. The most important fields come first, the others
//! are under "More settings".

use leptos::prelude::*;

use super::field::{Area, Field, Select, Switch};
use crate::page::state::PlanForm;
use fwit_model::plan::{CLOSED, FieldKind, KEYS, LOAD, MODEL, OPEN, PRESETS, PlanField, section};
use fwit_present::form::{STICKINESS, control_id, is_preset, keyboard};

/// The fields of a section, in the order of [`section`], and then its switches.
fn fields(form: PlanForm, group: &'static str) -> impl IntoView {
    let model = Memo::new(move |_| form.draft.with(|d| d.model().to_string()));
    move || {
        let (switches, others): (Vec<_>, Vec<_>) = section(group, &model.get())
            .filter(|field| field.path != STICKINESS)
            .partition(|field| field.kind == FieldKind::Switch);
        view! {
            <div class="fields">
                {others.into_iter().map(|field| control(form, field)).collect_view()}
            </div>
            {switches.into_iter().map(|field| switch(form, field)).collect_view()}
        }
    }
}

/// The control of a field.
fn control(form: PlanForm, field: &'static PlanField) -> AnyView {
    let path = &*field.path;
    let value = Signal::derive(move || form.draft.with(|d| d.text(path).unwrap_or_default()));
    let set = move |new: String| form.edit(|d| d.set(path, new));
    if let FieldKind::Choice(all) = field.kind {
        let options: Vec<(String, String)> =
            all.iter().map(|(value, words)| ((*value).into(), (*words).into())).collect();
        return view! { <Select form field=path label=&*field.label options value set /> }
            .into_any();
    }
    view! {
        <Field
            form
            field=path
            label=&*field.label
            unit=field.unit
            hint=field.about
            keyboard=keyboard(field.kind)
            value
            set
        />
    }
    .into_any()
}

fn switch(form: PlanForm, field: &'static PlanField) -> impl IntoView {
    let path = &*field.path;
    view! {
        <Switch
            id=control_id("f", path)
            label=&*field.label
            on=Signal::derive(move || form.draft.with(|d| d.is_on(path)))
            set=move |on: bool| form.edit(|d| d.set(path, on.to_string()))
        >
            {field.about}
        </Switch>
    }
}

/// Clients, duration, name, stickiness.
#[component]
pub fn EssentialLoad(form: PlanForm) -> impl IntoView {
    let sticky = Signal::derive(move || form.draft.with(|d| !d.is_on(STICKINESS)));
    let no_leader =
        Memo::new(move |_| form.draft.with(|d| d.protocol().is_some_and(|d| !d.finds_leader())));
    view! {
        <fieldset class="panel">
            <legend>{LOAD}</legend>
            {fields(form, LOAD)}
            <Switch
                id=control_id("f", STICKINESS)
                label="Leader-sticky"
                on=sticky
                set=move |on: bool| form.edit(|d| d.set(STICKINESS, (!on).to_string()))
            >
                "On: after its first redirect a client sends everything to the leader, until \
                 that fails. Off: it keeps asking the node it chose, and every write to a \
                 follower is redirected again."
            </Switch>
            <Show when=move || no_leader.get()>
                <p class="hint">
                    "This protocol does not report a leader, so each client stays with its first \
                     node."
                </p>
            </Show>
        </fieldset>
    }
}

/// All other fields.
#[component]
pub fn MoreSettings(form: PlanForm) -> impl IntoView {
    view! {
        <details class="panel more">
            <summary>"More settings"</summary>
            <div class="more-body">
                <Presets form />
                <ModelFields form />
                <ThresholdFields form />
                <MixFields form />
                <OtherFields form />
            </div>
        </details>
    }
}

#[component]
fn Presets(form: PlanForm) -> impl IntoView {
    view! {
        <fieldset class="presets">
            <legend>"Preset"</legend>
            {PRESETS
                .map(|preset| {
                    let on = Memo::new(move |_| form.draft.with(|d| is_preset(d, preset.name)));
                    view! {
                        <button
                            type="button"
                            class="choice"
                            aria-pressed=move || if on.get() { "true" } else { "false" }
                            on:click=move |_| form.apply_preset(preset.name)
                        >
                            <strong>{preset.name}</strong>
                            <span>{preset.about}</span>
                        </button>
                    }
                })}
        </fieldset>
    }
}

#[component]
fn ModelFields(form: PlanForm) -> impl IntoView {
    let model = move |value: &'static str, label: &'static str, about: &'static str| {
        view! {
            <label class="radio">
                <input
                    type="radio"
                    name="model"
                    prop:checked=move || form.draft.with(|d| d.model() == value)
                    on:change=move |_| form.edit(|d| d.set("load.model", value))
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
            <legend>{MODEL}</legend>
            <div class="radios">
                {model(CLOSED, "Closed", "Each client waits for its answer, thinks, and asks \
                                         again.")}
                {model(OPEN, "Open", "Requests are due by a schedule, whether or not earlier ones \
                                      were answered.")}
            </div>
            {fields(form, MODEL)}
            <Area
                form
                field="load.stages"
                label="Stages"
                value=Signal::derive(move || form.draft.with(|d| d.stages.clone()))
                set=move |text: String| form.edit(|d| d.stages = text)
                hint="Empty for a load that does not change. “0→50 in 30s, 50 for 2m, 20 for 1m”: \
                      a ramp, then levels; clients, or requests a second in the open model. They \
                      take the place of clients (or rate) and duration above; the warm-up is \
                      their beginning."
            />
        </fieldset>
    }
}

#[component]
fn ThresholdFields(form: PlanForm) -> impl IntoView {
    view! {
        <fieldset>
            <legend>"Thresholds and faults"</legend>
            <Area
                form
                field="thresholds"
                label="Thresholds, one a line"
                value=Signal::derive(move || form.draft.with(|d| d.thresholds.clone()))
                set=move |text: String| form.edit(|d| d.thresholds = text)
                hint="Such as “get.cluster.p95 < 50ms”, “errors < 0.1%”, “rate > 200/s”, “health \
                      = healthy”. With “abort:” in front the run ends as soon as it is \
                      certain to fail."
            />
            <Area
                form
                field="chaos"
                label="Faults and notes during the run, one per line"
                value=Signal::derive(move || form.draft.with(|d| d.chaos.clone()))
                set=move |text: String| form.edit(|d| d.chaos = text)
                hint="Such as “at 5s: pause leader for 5s” or “at 9s: say Unplug n2”. The \
                      protocol decides which faults are available."
            />
        </fieldset>
    }
}

#[component]
fn MixFields(form: PlanForm) -> impl IntoView {
    let ops = Memo::new(move |_| {
        form.draft.with(|d| d.mix.iter().map(|(op, _)| op.clone()).collect::<Vec<_>>())
    });
    let all = move |weight: &'static str| {
        form.edit(|d| d.mix.iter_mut().for_each(|(_, w)| *w = weight.to_string()));
    };
    let whole = Memo::new(move |_| form.checks.messages("mix"));
    view! {
        <fieldset id="f-mix" tabindex="-1">
            <legend>"Mix"</legend>
            <p class="hint">
                "Weight of each operation: 2 comes twice as often as 1, 0 never. "
                <button type="button" class="button-link" on:click=move |_| all("1")>
                    "All equal"
                </button>
                ", "
                <button type="button" class="button-link" on:click=move |_| all("0")>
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
                                <Field
                                    form
                                    field=format!("mix.{op}")
                                    label=op
                                    keyboard="numeric"
                                    value
                                    set=move |text: String| {
                                        form.edit(|d| {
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
                {move || whole.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

#[component]
fn OtherFields(form: PlanForm) -> impl IntoView {
    view! {
        <fieldset>
            <legend>{KEYS}</legend>
            {fields(form, KEYS)}
        </fieldset>
    }
}
