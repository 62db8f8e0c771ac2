//! The list of a test's requests, the box that adds to it, and its YAML.

use fwit_page_forms::list_edits::add_row;
use fwit_page_forms::request_list::RequestList;
use fwit_page_forms::request_rows::{
    RequestRow, describe_shared_headers, list_rows, match_trial_results,
};
use fwit_page_forms::row_id::RequestRole;
use fwit_view_model::page::plan_form::describe_with_label;
use fwit_worker_protocol::TextPurpose;
use leptos::prelude::*;

use super::inputs::HttpApiInputs;
use super::step_row::{RowHandle, StepListState, render_row};
use super::trial::{TrialSummary, has_same_requests, has_same_target, paragraph, start_trial};
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::components::{FilePicker, render_button};
use crate::page::state::{BoxStatus, PlanFormState, TrialState};

pub(super) const ADD_BOX_ID: &str = "f-add";
pub(super) const YAML_ID: &str = "f-yaml";

#[component]
pub(super) fn StepList() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let rows = Memo::new(move |_| form.draft.with(list_rows));
    let results = Memo::new(move |_| {
        let tried = engine.tried_draft.read();
        match &*engine.trial.read() {
            TrialState::Done(report) if has_same_target(&tried, &form.draft.read()) => {
                match_trial_results(&rows.read(), &list_rows(&tried), &report.steps)
            }
            _ => Vec::new(),
        }
    });
    let is_trial_current =
        Memo::new(move |_| has_same_requests(&engine.tried_draft.read(), &form.draft.read()));
    let list = StepListState::new(rows, results, is_trial_current);
    let is_in_order = Memo::new(move |_| {
        form.draft.with(RequestList::from_draft).is_some_and(|list| list.is_in_order())
    });
    let add_request = move || {
        if let Some(field_id) = form.target.refused_row_field() {
            return focus::reveal_and_focus(&field_id);
        }
        let added =
            form.edit_requests("the new request", |it| add_row(it, list.open.get_untracked()));
        list.open.set(notices.ok_or_show_error(added));
        focus::focus_when_rendered("row-path");
    };
    let other_problems = move || {
        let (all, rows) = (form.validation.problems.read(), rows.read());
        let of_list = all.iter().filter(|problem| {
            ["cluster.custom", "mix"].iter().any(|path| problem.field.starts_with(path))
        });
        let others = of_list
            .filter(|problem| rows.iter().all(|row| row.describe_problem(problem).is_none()));
        Vec::from_iter(others.map(|problem| paragraph("", describe_with_label(problem))))
    };
    let login_row = Memo::new(move |_| {
        let logs_in = |row: &&RequestRow| {
            matches!(row.id.role(), RequestRole::Login | RequestRole::ClientSetup)
        };
        rows.read().iter().find(logs_in).map(|row| row.id)
    });
    let row_with_inputs = move |row: RequestRow| {
        let id = row.id;
        view! {
            {render_row(RowHandle::new(list, row))}
            <Show when=move || login_row.get() == Some(id)><div class="login-inputs"><HttpApiInputs draft=form.draft /></div></Show>
        }
    };
    view! {
        <section class="requests" id="f-cluster-custom" tabindex="-1" aria-labelledby="f-mix">
            <div class="row">
                <h2 id="f-mix" tabindex="-1">{move || if is_in_order.get() { "Steps" } else { "Requests" }}</h2>
                <label class="in-order" title="Each client sends the requests as one flow, and passes IDs and tokens from step to step">
                    <input type="checkbox" role="switch" id="f-in-order" prop:checked=is_in_order on:change:target=move |event| {
                        event.target().set_checked(is_in_order.get_untracked());
                        notices.ok_or_show_error(form.set_in_order(!is_in_order.get_untracked()));
                    } />
                    "In this order"
                </label>
                <span class="spacer"></span>
                {render_button("button-quiet", "Add request", add_request)}
                {render_button("button-quiet", "Edit as YAML", move || form.open_yaml())}
                <button type="button" class="button" disabled=move || engine.trial.get() == TrialState::Running on:click=move |_| start_trial(actions)>
                    {move || if results.read().is_empty() { "Send one of each" } else { "Repeat the trial" }}
                </button>
            </div>
            <For each=move || rows.get() key=|row| row.id children=row_with_inputs />
            {move || form.draft.with(describe_shared_headers).map(|text| paragraph("hint", text))}
            <Show when=move || login_row.read().is_none()><HttpApiInputs draft=form.draft /></Show>
            <div class="problems" role="alert">{other_problems}</div>
            <p class="visually-hidden" role="status">{list.announcement}</p>
        </section>
        <TrialSummary in_rows=results.into() />
    }
}

/// The lines of the error about a text with this purpose.
fn render_text_problems(form: PlanFormState, purpose: TextPurpose) -> AnyView {
    let lines = move || match form.target.status.get() {
        BoxStatus::Failed(error) if form.target.purpose.get() == purpose => {
            error.lines().map(|line| paragraph("", line.into())).collect()
        }
        _ => Vec::new(),
    };
    view! { <div class="problems" id="text-problems" role="alert">{lines}</div> }.into_any()
}

/// Its text is added when the user pastes, or leaves it.
#[component]
pub(super) fn AddBox() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let form = actions.plan_form;
    let text = form.target.added_text;
    let add = move || form.add_text(text.get_untracked());
    view! {
        <div class="field add-box">
            <textarea
                id=ADD_BOX_ID
                rows="1"
                spellcheck="false"
                autocapitalize="off"
                aria-label="Add steps"
                aria-describedby="text-problems"
                placeholder="Add steps: paste curl commands, or drop a HAR file"
                prop:value=text
                on:input:target=move |event| text.set(event.target().value())
                // Pasted text is in the box only after the next frame.
                on:paste=move |_| request_animation_frame(add)
                on:change=move |_| add()
            />
            <FilePicker label="Choose a file" on_files=move |files| actions.import_and_show(files) />
        </div>
        {render_text_problems(form, TextPurpose::AddRequests)}
    }
}

#[component]
pub(super) fn YamlEditor(form: PlanFormState) -> impl IntoView {
    let status = form.target.status;
    let close = move |_| {
        form.show_nodes_in_box();
        focus::focus_when_rendered("f-mix");
    };
    focus::focus_when_rendered(YAML_ID);
    view! {
        <div class="field yaml-editor" aria-busy=move || (status.get() == BoxStatus::Reading).to_string()>
            <div class="row">
                <label for=YAML_ID>"The plan as YAML"</label>
                <span class="spacer"></span>
                <button type="button" class="button" disabled=move || status.get() == BoxStatus::Reading on:click=close>
                    {move || if matches!(status.get(), BoxStatus::Failed(_)) { "Discard the invalid edit" } else { "Edit as steps" }}
                </button>
            </div>
            <textarea
                id=YAML_ID
                rows="24"
                spellcheck="false"
                autocapitalize="off"
                aria-describedby="text-problems"
                prop:value=move || form.target.yaml.get().unwrap_or_default()
                on:input:target=move |event| form.type_yaml(event.target().value())
            />
            {render_text_problems(form, TextPurpose::EditYaml)}
        </div>
    }
}
