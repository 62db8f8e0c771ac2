//! The requests of an HTTP API as editable rows.

use fwit_page_forms::request_rows::{
    RequestRole, RequestRow, RowEdit, RowId, add_row, describe_row_use, describe_steps, edit_row,
    parse_draft_protocol, request_row, row_field_prefix, row_ids,
};
use fwit_plan::plan::ValidationProblem;
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::ProtocolFile;
use leptos::prelude::*;

use super::trial::start_trial;
use crate::page::components::ManualLink;
use crate::page::state::{EngineClient, PlanFormState, TrialState};

#[component]
pub fn RequestRows(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let protocol = Memo::new(move |_| form.draft.with(parse_draft_protocol));
    let notices = expect_context::<crate::page::state::NoticeQueue>();
    let flow_names =
        move || Vec::from_iter(protocol.read().iter().flat_map(|file| file.flows.keys().cloned()));
    view! {
        <section class="requests" aria-label="Requests">
            <div class="row">
                <h2>"Requests"</h2>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=move |_| form.edit_draft(add_row)>"Add request"</button>
                <button type="button" class="button-quiet" disabled=move || engine.trial.get() == TrialState::Running on:click=move |_| start_trial(form, engine, notices)>
                    "Send one of each"
                </button>
            </div>
            <For each=move || protocol.read().as_ref().map(row_ids).unwrap_or_default() key=|id| *id let:id>
                <RequestRowFields form protocol id />
            </For>
            <For each=flow_names key=Clone::clone let:name><FlowRow form name /></For>
        </section>
    }
}

/// A flow's weight, and the problems of its steps.
#[component]
fn FlowRow(form: PlanFormState, name: String) -> impl IntoView {
    let weight_path = StoredValue::new(format!("mix.{name}"));
    let field = format!("cluster.custom.flows.{name}");
    let weight =
        move || form.draft.read().field_text(&weight_path.read_value()).unwrap_or_default();
    let set_weight = move |text: String| {
        form.edit_draft(|draft| draft.set_field_text(&weight_path.read_value(), text));
    };
    let is_on = move || weight().trim() != "0";
    let problems = move || {
        let all = form.validation.problems.read();
        let own = all
            .iter()
            .filter(|problem| format!("{}.", problem.field).starts_with(&format!("{field}.")));
        own.map(|problem| view! { <p>{problem.message.clone()}</p> }).collect_view()
    };
    view! {
        <div class="request" class:is-off=move || !is_on()>
            <input
                type="checkbox"
                role="switch"
                aria-label=format!("Send the flow {name}")
                prop:checked=is_on
                on:change:target=move |event| set_weight(u8::from(event.target().checked()).to_string())
            />
            <code><b>"Flow"</b>{name.clone()}</code>
            <span>"Weight "{weight}</span>
            <details class="menu">
                <summary>"Edit"<span class="visually-hidden">{name}</span></summary>
                <div class="request-fields">
                    <label class="field">
                        "Weight"
                        <input type="text" inputmode="numeric" prop:value=weight on:input:target=move |event| set_weight(event.target().value()) />
                    </label>
                    <ManualLink page="flows.html" text="Steps, pauses and captured values" />
                </div>
            </details>
            <div class="problems">{problems}</div>
        </div>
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
    let (role, _) = id;
    let is_operation = role == RequestRole::Operation;
    let weight = move || row_weight(form, row);
    let set_weight = move |text: String| set_row_weight(form, row, text);
    // A step is switched off with its flow, whose later steps may need its values.
    let is_step = Memo::new(move |_| {
        let file = protocol.read();
        file.as_ref().is_some_and(|file| {
            describe_steps(&form.draft.read(), file, &row.read().name).is_some()
        })
    });
    let is_on = move || !is_operation || is_step.get() || weight().trim() != "0";
    let usage =
        move || protocol.read().as_ref().map(|file| describe_row_use(&form.draft.read(), file, id));
    let title = move || format!("{} {}", row.read().method, row.read().path);
    view! {
        <div class="request" class:is-off=move || !is_on()>
            <input
                type="checkbox"
                role="switch"
                disabled=move || !is_operation || is_step.get()
                aria-label=move || format!("Send {}", title())
                prop:checked=is_on
                on:change:target=move |event| set_weight(u8::from(event.target().checked()).to_string())
            />
            <code><b>{move || row.read().method.clone()}</b>{move || row.read().path.clone()}</code>
            <span>{usage}" "<small>{move || row.read().summary.clone()}</small></span>
            <details class="menu">
                <summary>"Edit"<span class="visually-hidden">{title}</span></summary>
                {render_row_editor(form, id, row)}
            </details>
            <div class="problems">{move || render_row_problems(form, id)}</div>
        </div>
    }
}

/// Tracks the row and its weight.
fn row_weight(form: PlanFormState, row: Memo<RequestRow>) -> String {
    form.draft.read().field_text(&format!("mix.{}", row.read().name)).unwrap_or_default()
}

fn set_row_weight(form: PlanFormState, row: Memo<RequestRow>, weight: String) {
    form.edit_draft(|draft| {
        draft.set_field_text(&format!("mix.{}", row.read_untracked().name), weight);
    });
}

/// Each message begins with the field of the request that it is about.
fn render_row_problems(form: PlanFormState, id: RowId) -> impl IntoView {
    let prefix = row_field_prefix(id);
    let own_message = |problem: &ValidationProblem| {
        let field = format!("{}.", problem.field);
        let place =
            field.strip_prefix(&prefix)?.trim_start_matches("request.").trim_end_matches('.');
        Some(format!("{place}: {}", problem.message).trim_start_matches(": ").to_string())
    };
    let messages = Vec::from_iter(form.validation.problems.read().iter().filter_map(own_message));
    messages.into_iter().map(|message| view! { <p>{message}</p> }).collect_view()
}

/// The fields under "Edit".
fn render_row_editor(form: PlanFormState, id: RowId, row: Memo<RequestRow>) -> impl IntoView {
    let (own_role, _) = id;
    let is_operation = own_role == RequestRole::Operation;
    let edit = move |edit: RowEdit| form.edit_draft(|draft| edit_row(draft, id, edit));
    let choose_role = move |menu: web_sys::HtmlSelectElement| {
        let role = RequestRole::ALL.into_iter().find(|role| role.label() == menu.value());
        // This row shows another request afterwards.
        menu.set_value(own_role.label());
        edit(RowEdit::Role(role.unwrap_or(own_role)));
    };
    let weight = move || row_weight(form, row);
    let set_weight = move |text: String| set_row_weight(form, row, text);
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
