//! What the page adds to the document of a run.

use std::sync::Arc;

use leptos::prelude::*;

use super::clients::ChosenClients;
use super::head::sticky_or_not;
use super::multiples::MultiplesPanel;
use crate::browser::{files, prefs};
use crate::page::actions::Actions;
use crate::page::parts::{Icon, ManualLink, MeasureSwitch};
use crate::page::plan_form::find_and;
use crate::page::selection::SelectionPanel;
use crate::page::state::{Engine, Notices, PlanForm, ResultFilters, Status, go};
use fwit_messages::Opened;
use fwit_model::plan::validate;
use fwit_present::document::Control;
use fwit_present::route::{Prefill, Route};
use fwit_present::source::reading;
use fwit_report::run::view::{RunView, measures};

/// Number of connections that a browser opens to a node without extra addresses.
const SLOTS_OF_A_NODE: u32 = fwit_engine::environment::Room::BROWSER.address;

/// With this share of failed requests or more, there is no advice about the browser.
const FAILING: f64 = 0.2;

/// The name of this browser's setting for the address of the trace viewer. No file or link contains
/// the setting.
const VIEWER: &str = "trace-viewer";

/// The address of the trace viewer in this browser's settings.
pub fn trace_viewer() -> RwSignal<String> {
    RwSignal::new(prefs::get(VIEWER).unwrap_or_default())
}

pub fn view(
    control: Control,
    run: Arc<Opened>,
    looked: ResultFilters,
    viewer: RwSignal<String>,
) -> AnyView {
    let view = &run.view;
    match control {
        Control::NearReads => {
            validate(&view.plan).ok().map(|plan| view! { <NearReads plan /> }).into_any()
        }
        Control::Remedies => remedies(view),
        Control::Readings => {
            let readings = view.source.as_ref().map(|source| source.readings.clone());
            view! { <Readings id=view.id.clone() readings=readings.unwrap_or_default() /> }
                .into_any()
        }
        Control::Measure => {
            let measures = measures(&[&view.total]);
            view! { <MeasureSwitch measure=looked.measure measures /> }.into_any()
        }
        Control::Selection => view! { <SelectionPanel run looked /> }.into_any(),
        Control::Clients => view! { <ChosenClients run looked /> }.into_any(),
        Control::Multiples => view! { <MultiplesPanel run looked /> }.into_any(),
        Control::TraceViewer => view! { <Viewer viewer /> }.into_any(),
        Control::Contradiction(i) => save_contradiction(view, i).into_any(),
        Control::MorePairs | Control::PairOperations | Control::Load => ().into_any(),
    }
}

fn remedies(run: &RunView) -> AnyView {
    // Fewer clients don't help if the nodes fail.
    let is_limited = !run.health.limits.is_empty() && run.total.error_share() <= FAILING;
    let plan = validate(&run.plan)
        .ok()
        .filter(|_| is_limited && run.has_browser() && run.browsers.is_empty());
    view! {
        <ManualLink page="warnings.html" text="What each warning means, and what to do" />
        {plan.map(|plan| view! { <Advice plan /> })}
    }
    .into_any()
}

fn save_contradiction(run: &RunView, i: usize) -> Option<AnyView> {
    let notices = expect_context::<Notices>();
    let found = run.verification.as_ref()?.linearizable.as_ref()?.contradictions.get(i)?;
    let (name, json) =
        (format!("contradiction-{}.json", found.key), fwit_model::json::pretty(found));
    let save = move |_| {
        notices.check(files::save(&name, "application/json", &json));
    };
    let button = view! {
        <button type="button" class="button" on:click=save>
            <Icon name="down" />
            "Save these operations"
        </button>
    };
    Some(button.into_any())
}

/// Opens the experiment that tests whether reads are faster from nearer nodes.
#[component]
fn NearReads(plan: fwit_model::plan::Plan) -> impl IntoView {
    view! {
        <button type="button" class="button-link" on:click=sticky_or_not(plan)>
            {fwit_present::answer::NEAR_READS}
        </button>
    }
}

/// Remedies if the browser can't keep up. Each button changes the plan and runs it.
#[component]
fn Advice(plan: fwit_model::plan::Plan) -> impl IntoView {
    let (actions, form) = (expect_context::<Actions>(), expect_context::<PlanForm>());
    let (engine, notices) = (expect_context::<Engine>(), expect_context::<Notices>());
    let plan = StoredValue::new(plan);
    let start = move || {
        let plan = form.draft.with_untracked(fwit_model::plan::PlanDraft::plan);
        match plan {
            Ok(plan) => {
                form.remember(&plan);
                notices.check(actions.start(plan, form.key(), None, false));
            }
            Err(_) => go(&Route::Plan(Prefill::default())),
        }
    };
    let with_addresses = move |_| {
        plan.with_value(|plan| form.fill(plan));
        find_and(form, engine, start);
    };
    let fewer = move |_| {
        plan.with_value(|plan| form.fill(plan));
        form.draft.update(|draft| draft.set("load.entities", SLOTS_OF_A_NODE.to_string()));
        start();
    };
    let busy = move || engine.looking.get() || engine.status.with(Status::is_busy);
    view! {
        <p class="row">
            <button type="button" class="button" disabled=busy on:click=with_addresses>
                <Icon name="add" />
                "Add connections and run again"
            </button>
            <button type="button" class="button" disabled=busy on:click=fewer>
                <Icon name="play" />
                {format!("Run again with {SLOTS_OF_A_NODE} clients")}
            </button>
        </p>
    }
}

/// Other ways to read data that the file leaves open, if this page still has the file.
#[component]
fn Readings(id: String, readings: Vec<String>) -> impl IntoView {
    let actions = use_context::<Actions>();
    let known = actions.filter(|_| !readings.is_empty())?;
    if known.imports.file_of(&id).is_none() {
        let text = "To read it in another way, open the file again.";
        return Some(view! { <p class="hint">{text}</p> }.into_any());
    }
    let button = |name: String| {
        let (id, words) = (id.clone(), reading(&name)?);
        Some(view! {
            <button
                type="button"
                class="button"
                on:click=move |_| known.read_again(&id, &name)
            >
                {words}
            </button>
        })
    };
    let buttons = readings.into_iter().filter_map(button).collect_view();
    Some(view! { <p class="row" role="group" aria-label="Read the file in another way">{buttons}</p> }.into_any())
}

/// Sets the address of the trace viewer.
#[component]
fn Viewer(viewer: RwSignal<String>) -> impl IntoView {
    let set = move |text: String| {
        prefs::set(VIEWER, Some(text.trim()).filter(|text| !text.is_empty()));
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
