//! The interactive controls that the page adds to a run's document.

use std::sync::Arc;

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::validate_plan;
use fwit_view_model::document::{Cause, PageControl};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::run::import_source::reimport_button_label;
use fwit_view_model::run::slowest_requests::describe_slowest_in_second;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::linked::UnsavedRunMarker;
use crate::browser::{files, prefs};
use crate::page::actions::{PageActions, RunOptions};
use crate::page::components::{Icon, ManualLink};
use crate::page::labels::TagsAndNoteLine;
use crate::page::plan_form::find_addresses_on_user_request;
use crate::page::state::{
    EngineClient, EngineStatus, NoticeQueue, PlanFormState, ResultFilters, navigate_to,
};

/// Number of connections that a browser opens to a node without extra addresses.
const CONNECTIONS_PER_ORIGIN: u32 =
    fwit_engine::environment::ConcurrencyLimits::BROWSER.per_address;

/// Above this fraction of failed requests, no advice about the browser is offered.
const MAX_ERROR_SHARE_FOR_ADVICE: f64 = 0.2;

/// The preference that stores the trace viewer's URL. It is never written to a file or link.
const TRACE_VIEWER_PREF: &str = "trace-viewer";

/// Returns a signal of the trace viewer's URL, initialised from this browser's preferences.
pub fn trace_viewer_url_signal() -> RwSignal<String> {
    RwSignal::new(prefs::get_preference(TRACE_VIEWER_PREF).unwrap_or_default())
}

pub fn render_control(
    control: PageControl,
    run: Arc<OpenedRun>,
    filters: ResultFilters,
    trace_viewer_url: RwSignal<String>,
) -> AnyView {
    let view = &run.view;
    match control {
        PageControl::Remedy(Cause::Browser) => {
            crate::page::browser_remedy::browser_remedy_button(&[view], "button-link lighter-load")
        }
        PageControl::Remedy(Cause::Timing) => render_warning_remedies(view),
        PageControl::Remedy(Cause::IncompleteFiles) => {
            let interpretations = view.file.source.as_ref().map(|source| source.readings.clone());
            view! { <ReimportButtons id=view.file.id.clone() interpretations=interpretations.unwrap_or_default() /> }
                .into_any()
        }
        PageControl::Labels if use_context::<UnsavedRunMarker>().is_none() => {
            view! { <TagsAndNoteLine id=view.file.id.clone() /> }.into_any()
        }
        PageControl::SlowestAtCursor => {
            let text = move || {
                describe_slowest_in_second(&run.view, filters.cursor.get()?.max(0.0) as u32)
            };
            view! { <p class="hint pointed">{text}</p> }.into_any()
        }
        PageControl::TraceViewer => {
            view! { <TraceViewerField viewer=trace_viewer_url /> }.into_any()
        }
        PageControl::Contradiction(i) => render_save_contradiction_button(view, i).into_any(),
        PageControl::Remedy(_) | PageControl::Labels | PageControl::PairOperations => ().into_any(),
    }
}

fn render_warning_remedies(run: &RunView) -> AnyView {
    // Fewer clients don't help if the nodes fail.
    let is_limited =
        !run.file.health.limits.is_empty() && run.total.error_share() <= MAX_ERROR_SHARE_FOR_ADVICE;
    let plan = validate_plan(&run.file.plan)
        .ok()
        .filter(|_| is_limited && run.is_browser_run() && run.file.browsers.is_empty());
    view! {
        <ManualLink page="troubleshooting.html#warnings-about-a-run" text="What each warning means, and what to do" />
        {plan.map(|plan| view! { <AdjustAndRerunButtons plan /> })}
    }
    .into_any()
}

fn render_save_contradiction_button(run: &RunView, contradiction_index: usize) -> Option<AnyView> {
    let notices = expect_context::<NoticeQueue>();
    let found = run
        .file
        .verification
        .as_ref()?
        .linearizable
        .as_ref()?
        .contradictions
        .get(contradiction_index)?;
    let name = format!("contradiction-{}.json", found.key);
    let json = fwit_plan::json::to_pretty_string(found);
    let save = move |_| {
        notices.ok_or_show_error(files::download_text_file(&name, "application/json", &json));
    };
    let button = view! {
        <button type="button" class="button" on:click=save>
            <Icon name="down" />
            "Save these operations"
        </button>
    };
    Some(button.into_any())
}

/// Buttons that change the plan and run it again, for when the browser could not keep up.
#[component]
fn AdjustAndRerunButtons(plan: fwit_plan::plan::Plan) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let form = expect_context::<PlanFormState>();
    let engine = expect_context::<EngineClient>();
    let notices = expect_context::<NoticeQueue>();
    // Extra addresses can be made only for nodes on this computer.
    let can_add_connections = plan.cluster.nodes.iter().all(|node| node.url.is_loopback());
    let plan = StoredValue::new(plan);
    let start = move || {
        let plan = form.draft.with_untracked(fwit_plan::plan::PlanDraft::to_plan);
        match plan {
            Ok(plan) => {
                form.save_as_last_plan(&plan);
                let options = RunOptions::with_key(form.entered_api_key());
                notices.ok_or_show_error(actions.start_run(plan, options));
            }
            Err(_) => navigate_to(&Route::Plan(PlanPrefill::default())),
        }
    };
    let with_addresses = move |_| {
        plan.with_value(|plan| form.fill_from_plan(plan));
        let search = find_addresses_on_user_request(form, engine);
        leptos::task::spawn_local(async move {
            search.await;
            start();
        });
    };
    let with_fewer_clients = move |_| {
        plan.with_value(|plan| form.fill_from_plan(plan));
        form.draft.update(|draft| {
            draft.set_field_text("load.entities", CONNECTIONS_PER_ORIGIN.to_string());
        });
        start();
    };
    let busy =
        move || engine.is_searching_addresses.get() || engine.status.with(EngineStatus::is_busy);
    view! {
        <p class="row">
            <button type="button" class="button" hidden=!can_add_connections disabled=busy on:click=with_addresses>
                <Icon name="add" />
                "Add connections and run again"
            </button>
            <button type="button" class="button" hidden=can_add_connections disabled=busy on:click=with_fewer_clients>
                <Icon name="play" />
                {format!("Run again with {CONNECTIONS_PER_ORIGIN} clients")}
            </button>
        </p>
    }
}

/// Buttons that import an ambiguous file again with another option, if this page still has the
/// file.
#[component]
fn ReimportButtons(id: String, interpretations: Vec<String>) -> impl IntoView {
    let actions = use_context::<PageActions>();
    let page_actions = actions.filter(|_| !interpretations.is_empty())?;
    if page_actions.imports.ambiguous_source_file(&id).is_none() {
        let text = "To read it in another way, open the file again.";
        return Some(view! { <p class="hint">{text}</p> }.into_any());
    }
    let button = |name: String| {
        let id = id.clone();
        let option_label = reimport_button_label(&name)?;
        Some(view! {
            <button
                type="button"
                class="button"
                on:click=move |_| page_actions.reimport_with_option(&id, &name)
            >
                {option_label}
            </button>
        })
    };
    let buttons = interpretations.into_iter().filter_map(button).collect_view();
    Some(view! { <p class="row" role="group" aria-label="Read the file in another way">{buttons}</p> }.into_any())
}

/// The field for the trace viewer's URL.
#[component]
fn TraceViewerField(viewer: RwSignal<String>) -> impl IntoView {
    let set = move |text: String| {
        prefs::set_preference(TRACE_VIEWER_PREF, Some(text.trim()).filter(|text| !text.is_empty()));
        viewer.set(text);
    };
    view! {
        <div class="field">
            <label for="trace-viewer">"Trace viewer"</label>
            <input
                type="url"
                id="trace-viewer"
                placeholder="https://traces.example/{trace_id}"
                spellcheck="false"
                prop:value=viewer
                on:input:target=move |event| set(event.target().value())
            />
        </div>
    }
}
