//! Form fields with a label, hint, unit and validation messages.

use fwit_view_model::page::plan_form::control_id;
use leptos::prelude::*;

use crate::browser::click_guard::after_click;
use crate::page::state::FormValidation;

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
pub fn SelectField(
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

/// A multi-line text field.
#[component]
pub fn TextAreaField(
    #[prop(into)] form: FormValidation,
    #[prop(into)] field: Signal<String>,
    #[prop(into)] label: String,
    #[prop(into)] value: Signal<String>,
    #[prop(into)] set: Callback<String>,
    #[prop(optional)] hint: &'static str,
) -> impl IntoView {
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
                on:input:target=move |event| set.run(event.target().value())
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
