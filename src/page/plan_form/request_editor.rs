//! The fields that edit one request of an HTTP API.

use fwit_page_forms::request_rows::{RequestRole, RequestRow, RowEdit, RowId, edit_row};
use fwit_plan::protocol::HttpMethod;
use leptos::prelude::*;

use super::weights::{set_weight_of, weight_of};
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;

/// The fields under "Edit".
pub(super) fn render_row_editor(
    form: PlanFormState,
    id: RowId,
    row: Memo<RequestRow>,
) -> impl IntoView {
    let (own_role, _) = id;
    let is_operation = own_role == RequestRole::Operation;
    let edit = move |edit: RowEdit| form.edit_draft(|draft| edit_row(draft, id, edit));
    let choose_role = move |menu: web_sys::HtmlSelectElement| {
        let role = RequestRole::ALL.into_iter().find(|role| role.label() == menu.value());
        // This row shows another request afterwards.
        menu.set_value(own_role.label());
        edit(RowEdit::Role(role.unwrap_or(own_role)));
    };
    let weight = move || weight_of(form, &row.get().name);
    let set_weight = move |text: String| set_weight_of(form, &row.get_untracked().name, text);
    let text_field = move |name: &'static str,
                           hint: &'static str,
                           get: fn(&RequestRow) -> &String,
                           to_edit: fn(String) -> RowEdit| {
        view! {
            <label class="field">
                {name}
                <textarea rows="1" spellcheck="false" placeholder=hint prop:value=move || get(&row.read()).clone() on:change:target=move |event| edit(to_edit(event.target().value()))></textarea>
            </label>
        }
    };
    view! {
        <div class="request-fields">
            <label class="field">
                "When"
                <select on:change:target=move |event| choose_role(event.target())>
                    {RequestRole::ALL.map(|role| view! { <option selected=role == own_role>{role.label()}</option> })}
                </select>
            </label>
            <label class="field">
                "Method"
                <select on:change:target=move |event| edit(RowEdit::Method(event.target().value()))>
                    {HttpMethod::ALL.map(|method| view! { <option prop:selected=move || row.read().method == method.name()>{method.name()}</option> })}
                </select>
            </label>
            {is_operation.then(|| view! {
                <label class="field">
                    "Weight"
                    <input type="text" inputmode="numeric" prop:value=weight on:input:target=move |event| set_weight(event.target().value()) />
                </label>
            })}
            {text_field("Path", "/items/{id}", |row| &row.path, RowEdit::Path)}
            {text_field("Body", r#"{"name": "${text(12)}", "count": "${int(1,9)}", "owner": "${users.email}"}"#, |row| &row.body, RowEdit::Body)}
            {text_field("Headers, one per line", "X-Request-Id: ${uuid}", |row| &row.headers, RowEdit::Headers)}
            {(own_role == RequestRole::Login).then(|| text_field("Token in the response", "/token, or a header's name", |row| &row.capture, RowEdit::Capture))}
            {is_operation.then(|| view! {
                {text_field("ID in the response", "/id, or a header such as Location", |row| &row.capture, RowEdit::Capture)}
                {text_field("Name in results", "", |row| &row.name, RowEdit::Name)}
                <label class="radio">
                    <input type="checkbox" prop:checked=move || row.read().is_read on:change:target=move |event| edit(RowEdit::IsRead(event.target().checked())) />
                    "It only reads"
                </label>
            })}
            <p class="row">
                <button type="button" class="button" on:click=move |_| edit(RowEdit::Remove)>"Remove request"</button>
                <ManualLink page="your-api.html" text="IDs, logins, data files and generated values" />
            </p>
        </div>
    }
}
