//! Offers to repeat a run that the browser's limits have distorted.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::{Plan, PlanDraft, validate_plan};
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use crate::page::actions::{PageActions, RunOptions};
use crate::page::components::{Icon, IconName, ManualLink};
use crate::page::plan_form::find_addresses_on_user_request;
use crate::page::state::{EngineClient, EngineStatus, NoticeQueue, PlanFormState, navigate_to};

/// Number of connections that a browser opens to a node without extra addresses.
const CONNECTIONS_PER_ORIGIN: u32 =
    fwit_engine::environment::ConcurrencyLimits::BROWSER.per_address;

/// Above this fraction of failed requests, no advice about the browser is offered.
const MAX_ERROR_SHARE_FOR_ADVICE: f64 = 0.2;

/// The run's plan, if one browser has run it and more connections or fewer clients could help.
fn adjustable_plan(run: &RunView) -> Option<Plan> {
    // Fewer clients don't help if the nodes fail.
    let is_limited =
        !run.file.health.limits.is_empty() && run.total.error_share() <= MAX_ERROR_SHARE_FOR_ADVICE;
    let is_from_one_browser = run.is_browser_run() && run.file.browsers.is_empty();
    validate_plan(&run.file.plan).ok().filter(|_| is_limited && is_from_one_browser)
}

pub(super) fn render_warning_remedies(run: &RunView) -> AnyView {
    let plan = adjustable_plan(run);
    view! {
        <ManualLink page="troubleshooting.html#warnings-about-a-run" text="What each warning means, and what to do" />
        {plan.map(|plan| view! { <AdjustAndRerunButtons plan /> })}
    }
    .into_any()
}

/// Buttons that change the plan and run it again, for when the browser could not keep up.
#[component]
fn AdjustAndRerunButtons(plan: Plan) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let form = expect_context::<PlanFormState>();
    let engine = expect_context::<EngineClient>();
    let notices = expect_context::<NoticeQueue>();
    // Extra addresses can be made only for nodes on this computer.
    let can_add_connections = plan.cluster.nodes.iter().all(|node| node.url.is_loopback());
    let plan = StoredValue::new(plan);
    let start = move || {
        let plan = form.draft.with_untracked(PlanDraft::to_plan);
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
                <Icon name=IconName::Add />
                "Add connections and run again"
            </button>
            <button type="button" class="button" hidden=can_add_connections disabled=busy on:click=with_fewer_clients>
                <Icon name=IconName::Play />
                {format!("Run again with {CONNECTIONS_PER_ORIGIN} clients")}
            </button>
        </p>
    }
}
