//! The trial's response in an open row, whose fields the user can capture. It is only in memory.

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_page_forms::literal_replacement::LiteralReplacement;
use fwit_page_forms::request_list::RowEdit;
use fwit_page_forms::request_text::{format_capture, parse_capture};
use fwit_page_forms::row_id::RequestRole;
use fwit_plan::protocol::file::CaptureSpec;
use leptos::ev::KeyboardEvent;
use leptos::prelude::*;

use super::RowHandle;
use crate::page::components::{Icon, IconName};
use crate::page::plan_form::trial::render_trial_step;

pub(super) fn render_response(handle: RowHandle) -> AnyView {
    let captures = Memo::new(move |_| handle.row.read().captures.clone());
    let lines = move || {
        let mut captures = captures.get();
        let mut lines = Vec::new();
        for field in handle.result.get().into_iter().flat_map(|result| result.fields) {
            let capture = captures.extract_if(.., |(_, place)| *place == field.place).next();
            lines.push(match capture {
                Some((name, place)) => render_capture(handle, name, &place, field.text),
                None => render_field(handle, field),
            });
        }
        let others = captures
            .into_iter()
            .map(|(name, place)| render_capture(handle, name, &place, String::new()));
        Vec::from_iter(others.chain(lines))
    };
    let hint = move || match &*handle.result.read() {
        None => "send a trial to see the response",
        Some(result) if result.fields.is_empty() => "the trial's response has no fields",
        Some(_) => "click a field of the trial's response",
    };
    let add = move |field: web_sys::HtmlInputElement| {
        let place = field.value();
        field.set_value("");
        if !place.trim().is_empty() {
            handle.edit(RowEdit::AddCapture(parse_capture(place.trim())));
        }
    };
    let typed_place = handle.id.has_named_captures().then(|| view! {
        <input type="text" aria-label="Place of another capture" placeholder="Or type /pointer, a header or regex:(…)" on:keydown=apply_on_enter on:change:target=move |event| add(event.target()) />
    });
    view! {
        <div class="field request-response">
            <p><b>"Capture "</b><span class="hint">{hint}</span></p>
            <div class="response-fields">{lines}</div>
            {typed_place}
            {move || handle.result.read().as_ref().map(|result| render_trial_step(result, "Trial".into()))}
        </div>
    }.into_any()
}

/// Enter would otherwise start the load.
fn apply_on_enter(event: KeyboardEvent) {
    if event.key() == "Enter" {
        event.prevent_default();
        drop(event_target::<web_sys::HtmlElement>(&event).blur());
    }
}

fn render_field(handle: RowHandle, field: ResponseField) -> AnyView {
    let action = match handle.id {
        id if id.has_named_captures() => "Capture",
        id if id.role() == RequestRole::Login || field.is_secret => "Use as the token",
        _ => "Use as the ID",
    };
    let (place, text) = (format_capture(&field.place), field.text.clone());
    view! {
        <button type="button" class="response-field" on:click=move |_| handle.edit(RowEdit::Pick(field.clone()))>
            <code>{place}</code> <code>{text}</code> <span>{action}</span>
        </button>
    }.into_any()
}

fn render_capture(handle: RowHandle, name: String, place: &CaptureSpec, text: String) -> AnyView {
    let place = format_capture(place);
    let name = StoredValue::new(name);
    let rename = move |field: web_sys::HtmlInputElement| {
        let (from, to) = (name.get_value(), field.value());
        // A new name gives a new line, and a refused one must not stay.
        field.set_value(&from);
        handle.edit(RowEdit::RenameCapture { from, to });
    };
    let (form, tried) = (handle.form(), text.clone());
    let offer = Memo::new(move |_| {
        LiteralReplacement::find(&form.draft.read(), handle.id, &name.read_value(), &tried)
    });
    let replace = move |_| {
        let Some(offer) = offer.get_untracked() else { return };
        let result = form.edit_requests("the replacement", |draft| offer.apply(draft));
        let notices = handle.list.actions.read_value().notices;
        if notices.ok_or_show_error(result).is_some() && offer.replaces_key {
            form.credentials.set(Default::default());
            // The import's notes are about that key.
            form.target.notes.write().clear();
        }
    };
    view! {
        <div class="response-field is-captured">
            <code>{place.clone()}</code> <code>{text}</code>
            <input type="text" aria-label=format!("Name of the capture at {place}") prop:value=name.get_value() on:keydown=apply_on_enter on:change:target=move |event| rename(event.target()) />
            <button type="button" class="button-icon" aria-label=format!("Remove the capture at {place}") on:click=move |_| handle.edit(RowEdit::RemoveCapture(name.get_value()))>
                <Icon name=IconName::Close />
            </button>
        </div>
        {move || offer.get().map(|offer| view! { <button type="button" class="button replace-literal" on:click=replace>{offer.label}</button> })}
    }.into_any()
}
