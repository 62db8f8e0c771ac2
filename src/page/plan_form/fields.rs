//! The plan form's fields for the load and the other settings.

use fwit_page_forms::applicable_fields::applicable_fields;
use fwit_page_forms::changed_settings::{ChangedSetting, list_changed_settings};
use fwit_page_forms::load::{DURATION_FIELD, LoadDraft, LoadKind, level_field};
use fwit_plan::plan::{PlanDraft, PlanField, PlanFieldKind, fields_in_section};
use fwit_view_model::page::plan_form::{control_id, input_mode};
use leptos::prelude::*;

use super::EngineSwitch;
use super::routing::RoutingControl;
use crate::browser::click_guard::after_click;
use crate::browser::focus;
use crate::page::components::{RadioSwitch, render_button};
use crate::page::state::{FormValidation, PlanFormState};

const KINDS: [(LoadKind, &str); 3] = [
    (LoadKind::Steady, "Steady"),
    (LoadKind::Sweep, "Sweep"),
    (LoadKind::Capacity, "Find capacity"),
];

/// The load on the first screen: its kind, its size, and its routings.
#[component]
pub fn LoadFields(form: PlanFormState) -> impl IntoView {
    let kind = Memo::new(move |_| form.load.read().kind);
    let select_kind = move |index: usize| {
        form.edit("the kind of load", |draft, load| load.select_kind(KINDS[index].0, draft));
    };
    let own_field = move |field: &'static str,
                          label: &'static str,
                          unit,
                          text: fn(&mut LoadDraft) -> &mut String| {
        let value = Signal::derive(move || text(&mut form.load.get()).clone());
        view! { <TextField form field label unit value set=move |new: String| form.type_in_field(field, |_, load| *text(load) = new) /> }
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
        let field = form.draft.with_untracked(level_field);
        let set = move |text: String| {
            form.type_in_field(field, |draft, load| load.enter_level(draft, &text));
        };
        view! { <TextField form field label unit value set /> }
    };
    // They take the place of the size and the duration. Their field is under More settings.
    let stages = Memo::new(move |_| form.draft.read().field_text("load.stages").trim().to_owned());
    let stages_in_use = move || {
        let remove = move || {
            form.edit("the removal of the stages", |draft, _| {
                draft.set_field_text("load.stages", "");
            });
            focus::focus_when_rendered(&control_id(DURATION_FIELD));
        };
        view! {
            <div class="field stages-in-use">
                <span>"Stages"</span>
                <p>{stages}{render_button("button-quiet", "Remove the stages", remove)}</p>
            </div>
        }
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
                <Show when=move || stages.read().is_empty() fallback=stages_in_use>
                    {level}
                    <PlanTextField form path=DURATION_FIELD label="Duration" unit="s" />
                </Show>
            </Show>
            {move || (kind.get() == LoadKind::Sweep).then(|| own_field("repeats", "Repeats", "", |load| &mut load.repeats))}
            <RoutingControl form kind />
            <EngineSwitch form />
        </div>
    }
}

/// Names the settings under More settings that differ from a new test's. A click leads to the field.
#[component]
pub fn ChangedSettings(form: PlanFormState) -> impl IntoView {
    let changed = Memo::new(move |_| list_changed_settings(&form.draft.read(), &form.load.read()));
    let item = |ChangedSetting { path, text }| {
        let open = move |_| focus::reveal_and_focus(&control_id(path));
        view! { <li><button type="button" class="button-link" on:click=open>{text}</button></li> }
    };
    view! {
        <ul class="changed-settings" aria-label="Other settings" hidden=move || changed.read().is_empty()>
            {move || changed.get().into_iter().map(item).collect_view()}
        </ul>
    }
}

/// The fields of a section that are not on the first screen, followed by its switches.
pub(super) fn render_section_fields(form: PlanFormState, section: &'static str) -> impl IntoView {
    let fields = Memo::new(move |_| {
        let draft = form.draft.read();
        let load = form.load.read();
        let has_problem = |path: &str| {
            form.validation.problems.read().iter().any(|problem| problem.field == path)
        };
        let is_applicable = applicable_fields(&draft);
        Vec::from_iter(
            fields_in_section(section, draft.load_model())
                .filter(|field| is_applicable(&field.path) || has_problem(&field.path))
                .filter(|field| field.path != "name" || !form.has_list())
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
    let value = Signal::derive(move || form.draft.read().field_text(path));
    let set =
        move |text: String| form.edit("the choice", |draft, _| draft.set_field_text(path, text));
    let hint = if field.kind == PlanFieldKind::Text { "" } else { field.description };
    match field.kind {
        PlanFieldKind::Choice(options) => view! { <SelectField field=path label options value set /> }.into_any(),
        kind => view! { <PlanTextField form path label unit=field.unit_symbol() hint keyboard=input_mode(kind) /> }.into_any(),
    }
}

fn render_toggle_field(form: PlanFormState, field: &'static PlanField) -> impl IntoView {
    let path = &*field.path;
    view! {
        <ToggleField
            id=control_id(path)
            label=&*field.label
            on=Signal::derive(move || form.draft.with(|d| d.is_switch_on(path)))
            set=move |on: bool| form.edit("the switch", |draft, _| draft.set_field_text(path, on.to_string()))
        >
            {field.description}
        </ToggleField>
    }
}

/// The text of a field of the plan, and what changes it.
fn bind_field(form: PlanFormState, path: &str) -> (Signal<String>, Callback<String>) {
    let path = StoredValue::new(path.to_owned());
    let value = Signal::derive(move || form.draft.read().field_text(&path.read_value()));
    (value, Callback::new(move |text| form.type_field_text(&path.get_value(), text)))
}

/// A [`TextField`] for the field of the plan at `path`.
#[component]
pub fn PlanTextField(
    form: PlanFormState,
    #[prop(into)] path: String,
    #[prop(into)] label: String,
    #[prop(optional)] unit: &'static str,
    #[prop(optional)] hint: &'static str,
    #[prop(default = "text")] keyboard: &'static str,
) -> impl IntoView {
    let (value, set) = bind_field(form, &path);
    view! { <TextField form field=path label unit hint keyboard value set /> }
}

/// A field's DOM id and validation messages.
#[derive(Clone, Copy)]
struct FieldIdAndErrors {
    id: Memo<String>,
    messages: Memo<Vec<String>>,
}

impl FieldIdAndErrors {
    fn new(form: FormValidation, field: Signal<String>) -> FieldIdAndErrors {
        FieldIdAndErrors {
            id: Memo::new(move |_| control_id(&field.get())),
            messages: Memo::new(move |_| form.visible_problem_messages(&field.get())),
        }
    }

    fn aria_invalid(self) -> Option<&'static str> {
        self.messages.with(|m| (!m.is_empty()).then_some("true"))
    }

    fn aria_described_by(self, has_hint: bool) -> Option<String> {
        let id = self.id.get();
        let mut list = Vec::new();
        if has_hint {
            list.push(format!("{id}-hint"));
        }
        if self.messages.with(|m| !m.is_empty()) {
            list.push(format!("{id}-problem"));
        }
        (!list.is_empty()).then(|| list.join(" "))
    }
}

/// A field's validation messages, shown below it.
#[component]
fn FieldErrors(parts: FieldIdAndErrors) -> impl IntoView {
    view! {
        <div id=move || format!("{}-problem", parts.id.get()) class="problems">
            {move || parts.messages.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
        </div>
    }
}

/// Marks a field that the user has left, so that its problems are shown. Browsers also send this
/// event when the page removes a focused field; the signal is gone then, and nothing happens.
fn mark_field_touched(form: FormValidation, field: Signal<String>) {
    if let Some(field) = field.try_get_untracked() {
        after_click(move || form.mark_touched(&field));
    }
}

/// A single-line text field.
#[component]
pub fn TextField(
    #[prop(into)] form: FormValidation,
    /// The field's path in the form's file.
    #[prop(into)]
    field: Signal<String>,
    #[prop(into)] label: String,
    /// The field's current text.
    #[prop(into)]
    value: Signal<String>,
    /// Called after every change.
    #[prop(into)]
    set: Callback<String>,
    /// The unit, shown after the field.
    #[prop(optional)]
    unit: &'static str,
    /// The hint, shown below the field.
    #[prop(optional)]
    hint: &'static str,
    /// The kind of keyboard on phones: `numeric`, `decimal`, `url`.
    #[prop(default = "text")]
    keyboard: &'static str,
) -> impl IntoView {
    let parts = FieldIdAndErrors::new(form, field);
    let has_hint = !hint.is_empty();
    view! {
        <div class="field" class:field-wrong=move || parts.aria_invalid().is_some()>
            <label for=move || parts.id.get()>{label}</label>
            <span class="field-box">
                <input
                    type="text"
                    id=move || parts.id.get()
                    inputmode=keyboard
                    spellcheck="false"
                    autocapitalize="off"
                    aria-invalid=move || parts.aria_invalid()
                    aria-describedby=move || parts.aria_described_by(has_hint)
                    prop:value=move || value.get()
                    on:input:target=move |event| set.run(event.target().value())
                    on:change=move |_| mark_field_touched(form, field)
                />
                {(!unit.is_empty()).then(|| view! { <span class="field-unit">{unit}</span> })}
            </span>
            {has_hint.then(|| render_field_hint(parts, hint))}
            <FieldErrors parts />
        </div>
    }
}

/// Renders a field's hint, which screen readers read with the field.
fn render_field_hint(parts: FieldIdAndErrors, hint: impl IntoView) -> impl IntoView {
    view! {
        <p class="hint" id=move || format!("{}-hint", parts.id.get())>
            {hint}
        </p>
    }
}

/// A drop-down field.
#[component]
fn SelectField(
    field: &'static str,
    label: &'static str,
    /// Values and their labels.
    options: &'static [(&'static str, &'static str)],
    value: Signal<String>,
    #[prop(into)] set: Callback<String>,
) -> impl IntoView {
    let option = move |&(option, label): &(&'static str, &'static str)| {
        view! { <option value=option prop:selected=move || value.get() == option>{label}</option> }
    };
    view! {
        <div class="field">
            <label for=control_id(field)>{label}</label>
            <select id=control_id(field) on:change:target=move |event| set.run(event.target().value())>
                {options.iter().map(option).collect_view()}
            </select>
        </div>
    }
}

/// A multi-line text field for the field of the plan at `path`.
#[component]
pub fn PlanTextArea(
    form: PlanFormState,
    #[prop(into)] path: String,
    #[prop(into)] label: String,
    #[prop(optional)] hint: &'static str,
    /// Called before every change.
    #[prop(optional, into)]
    on_edit: Option<Callback<()>>,
) -> impl IntoView {
    let (value, set_text) = bind_field(form, &path);
    let set = move |text| {
        on_edit.iter().for_each(|callback| callback.run(()));
        set_text.run(text);
    };
    let (form, field) = (form.validation, Signal::stored(path));
    let parts = FieldIdAndErrors::new(form, field);
    let has_hint = !hint.is_empty();
    view! {
        <div class="field" class:field-wrong=move || parts.aria_invalid().is_some()>
            <label for=move || parts.id.get()>{label}</label>
            <textarea
                id=move || parts.id.get()
                rows="3"
                spellcheck="false"
                autocapitalize="off"
                aria-invalid=move || parts.aria_invalid()
                aria-describedby=move || parts.aria_described_by(has_hint)
                prop:value=move || value.get()
                on:input:target=move |event| set(event.target().value())
                on:change=move |_| mark_field_touched(form, field)
            />
            {has_hint.then(|| render_field_hint(parts, hint))}
            <FieldErrors parts />
        </div>
    }
}

/// A switch with an explanation.
#[component]
pub fn ToggleField(
    #[prop(into)] id: String,
    label: &'static str,
    #[prop(into)] on: Signal<bool>,
    #[prop(into)] set: Callback<bool>,
    children: Children,
) -> impl IntoView {
    view! {
        <div class="toggle">
            <input
                type="checkbox"
                role="switch"
                id=id.clone()
                aria-describedby=format!("{id}-hint")
                prop:checked=move || on.get()
                on:change:target=move |event| set.run(event.target().checked())
            />
            <div>
                <label for=id.clone()>{label}</label>
                <p class="hint" id=format!("{id}-hint")>{children()}</p>
            </div>
        </div>
    }
}
