//! What the live view shows while no run is in progress.

use fwit_plan::plan::PlanDraft;
use leptos::prelude::*;

use crate::page::components::render_error_list;
use crate::page::state::{EngineClient, PlanFormState};

#[component]
pub(super) fn NoRunMessage() -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"No run is in progress"</h1>
            <p>"Plan one, start it, and watch it here."</p>
            <p>
                <a class="button button-main" href="#/">"Plan a run"</a>
                " "
                <a class="button" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
pub(super) fn RunFinishedMessage(id: String, kind_label: &'static str) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>{format!("The {kind_label} is over")}</h1>
            <p>
                <a class="button button-main" href=format!("#/{kind_label}/{id}")>"See its result"</a>
                " "
                <a class="button" href="#/">"Plan another"</a>
            </p>
        </section>
    }
}

#[component]
pub(super) fn RunFailedMessage(messages: Vec<String>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    // The link leads to the form, which shows the report.
    let check = move |_| {
        if let Ok(plan) = form.draft.with_untracked(PlanDraft::to_plan) {
            engine.check_connections(&plan, form.entered_api_key());
        }
    };
    view! {
        <section class="empty">
            <h1>"The run did not start, or was interrupted"</h1>
            {render_error_list(messages)}
            <p>
                <a class="button button-main" href="#/" on:click=check>"Check connections"</a>
                " "
                <a class="button" href="#/">"Back to the plan"</a>
            </p>
        </section>
    }
}
