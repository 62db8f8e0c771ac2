//! The requests of an HTTP API as editable rows.

use fwit_page_forms::request_rows::{
    RequestRole, RowId, add_row, describe_row_use, describe_steps, parse_draft_protocol,
    request_row, row_field_prefix, row_ids,
};
use fwit_plan::plan::ValidationProblem;
use fwit_plan::protocol::file::ProtocolFile;
use leptos::prelude::*;

use super::flow_row::FlowRow;
use super::request_editor::render_row_editor;
use super::trial::start_trial;
use super::weights::{is_switched_on, set_weight_of, weight_for_switch, weight_of};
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
    let weight = move || weight_of(form, &row.get().name);
    let set_weight = move |text: String| set_weight_of(form, &row.get_untracked().name, text);
    // A step is switched off with its flow, whose later steps may need its values.
    let is_step = Memo::new(move |_| {
        let file = protocol.read();
        file.as_ref().is_some_and(|file| {
            describe_steps(&form.draft.read(), file, &row.read().name).is_some()
        })
    });
    let is_on = move || !is_operation || is_step.get() || is_switched_on(&weight());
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
                on:change:target=move |event| set_weight(weight_for_switch(event.target().checked()))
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

/// Each message begins with the field of the request that it is about.
fn render_row_problems(form: PlanFormState, id: RowId) -> impl IntoView {
    let prefix = row_field_prefix(id);
    let own_message = |problem: &ValidationProblem| {
        let field = format!("{}.", problem.field);
        let place =
            field.strip_prefix(&prefix)?.trim_start_matches("request.").trim_end_matches('.');
        let message = &problem.message;
        Some(if place.is_empty() { message.clone() } else { format!("{place}: {message}") })
    };
    let messages = Vec::from_iter(form.validation.problems.read().iter().filter_map(own_message));
    messages.into_iter().map(|message| view! { <p>{message}</p> }).collect_view()
}
