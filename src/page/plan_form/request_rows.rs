//! The requests of an HTTP API as editable rows.

use fwit_page_forms::request_rows::{
    RequestRole, RequestRow, RowEdit, RowId, add_row, edit_row, parse_draft_protocol, request_row,
    row_field_prefix, row_ids,
};
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::ProtocolFile;
use leptos::prelude::*;

use super::trial::start_trial;
use crate::page::components::{Icon, ManualLink};
use crate::page::state::{EngineClient, PlanFormState, TrialState};

#[component]
pub fn RequestRows(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let protocol = Memo::new(move |_| form.draft.with(parse_draft_protocol));
    let notices = expect_context::<crate::page::state::NoticeQueue>();
    view! {
        <fieldset class="requests">
            <legend>"Requests"</legend>
            <For each=move || protocol.read().as_ref().map(row_ids).unwrap_or_default() key=|id| *id let:id>
                <RequestRowFields form protocol id />
            </For>
            <div class="row">
                <button type="button" class="button" on:click=move |_| form.edit_draft(add_row)>
                    <Icon name="add" />
                    "Add request"
                </button>
                <button
                    type="button"
                    class="button"
                    disabled=move || engine.trial.with(|trial| *trial == TrialState::Running)
                    on:click=move |_| start_trial(form, engine, notices)
                >
                    <Icon name="check" />
                    "Send one of each"
                </button>
                <ManualLink page="your-api.html" text="IDs, logins, data files and generated values" />
            </div>
        </fieldset>
    }
}

#[component]
fn RequestRowFields(
    form: PlanFormState,
    protocol: Memo<Option<ProtocolFile>>,
    id: RowId,
) -> impl IntoView {
    let row = Memo::new(move |_| {
        protocol.read().as_ref().and_then(|file| request_row(file, id)).unwrap_or_default()
    });
    let edit = move |edit: RowEdit| form.edit_draft(|draft| edit_row(draft, id, edit));
    let is_operation = id.0 == RequestRole::Operation;
    let label = move |field: &str| format!("{} request {}, {field}", id.0.label(), id.1 + 1);
    let weight_path = move || format!("mix.{}", row.read().name);
    let problems = move || {
        let prefix = row_field_prefix(id);
        let own = |problem: &fwit_plan::plan::ValidationProblem| {
            let field = format!("{}.", problem.field);
            let place =
                field.strip_prefix(&prefix)?.trim_start_matches("request.").trim_end_matches('.');
            Some(
                view! { <p>{format!("{place}: {}", problem.message).trim_start_matches(": ").to_string()}</p> },
            )
        };
        form.validation.problems.read().iter().filter_map(own).collect_view()
    };
    let text_field = move |name: &'static str,
                           hint: &'static str,
                           get: fn(&RequestRow) -> &String,
                           to_edit: fn(String) -> RowEdit| {
        view! {
            <label class="field field-wide">
                {name}
                <textarea rows="1" spellcheck="false" placeholder=hint prop:value=move || get(&row.read()).clone() on:change:target=move |event| edit(to_edit(event.target().value()))></textarea>
            </label>
        }
    };
    view! {
        <div class="request">
            <select
                aria-label=label("when it is sent")
                on:change:target=move |event| {
                    let role = RequestRole::ALL.into_iter().find(|role| role.label() == event.target().value());
                    // This row shows another request afterwards.
                    event.target().set_value(id.0.label());
                    edit(RowEdit::Role(role.unwrap_or(id.0)));
                }
            >
                {RequestRole::ALL.map(|role| view! { <option selected=role == id.0>{role.label()}</option> })}
            </select>
            <select aria-label=label("method") on:change:target=move |event| edit(RowEdit::Method(event.target().value()))>
                {HttpMethod::ALL.map(|method| view! { <option prop:selected=move || row.read().method == method.name()>{method.name()}</option> })}
            </select>
            <input
                type="text"
                class="request-path"
                spellcheck="false"
                autocapitalize="off"
                aria-label=label("path")
                prop:value=move || row.read().path.clone()
                on:change:target=move |event| edit(RowEdit::Path(event.target().value()))
            />
            {is_operation.then(|| view! {
                <label class="request-weight" title="Its share of the load: 2 is sent twice as often as 1">
                    "weight"
                    <input
                        type="text"
                        inputmode="numeric"
                        aria-label=label("weight")
                        prop:value=move || form.draft.read().field_text(&weight_path()).unwrap_or_default()
                        on:input:target=move |event| form.edit_draft(|draft| draft.set_field_text(&weight_path(), event.target().value()))
                    />
                </label>
            })}
            <button type="button" class="button-icon request-remove" aria-label=label("remove") title="Remove this request" on:click=move |_| edit(RowEdit::Remove)>
                <Icon name="trash" />
            </button>
            <details class="request-details">
                <summary>"Body and headers" <span class="request-summary">{move || row.read().summary.clone()}</span></summary>
                {text_field("Body", r#"{"name": "${text(12)}", "count": "${int(1,9)}", "owner": "${users.email}"}"#, |row| &row.body, RowEdit::Body)}
                {text_field("Headers, one per line", "X-Request-Id: ${uuid}", |row| &row.headers, RowEdit::Headers)}
                {(id.0 == RequestRole::Login).then(|| text_field("Token in the response", "/token, or a header's name", |row| &row.capture, RowEdit::Capture))}
                {is_operation.then(|| view! {
                    {text_field("ID in the response", "/id, or a header such as Location", |row| &row.capture, RowEdit::Capture)}
                    {text_field("Name in results", "", |row| &row.name, RowEdit::Name)}
                    <label class="radio">
                        <input type="checkbox" prop:checked=move || row.read().is_read on:change:target=move |event| edit(RowEdit::IsRead(event.target().checked())) />
                        "It only reads"
                    </label>
                })}
            </details>
            <div class="problems">{problems}</div>
        </div>
    }
}
