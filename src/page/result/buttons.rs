//! The buttons beside the headline of a run's result.

use std::sync::Arc;

use fwit_engine::load::capacity::CapacityOptions;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_view_model::run::stickiness::opposite_stickiness;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::more_menu::more_menu;
use crate::page::actions::{PageActions, RunOptions};
use crate::page::frame::DocumentSource;
use crate::page::share::{RunLink, ShareButton};
use crate::page::state::{EngineStatus, ResultFilters, RunStartOptions};

#[component]
pub(super) fn RunActionButtons(run: Arc<OpenedRun>, source: DocumentSource) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let filters = expect_context::<ResultFilters>();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    // A run of another tool can't be repeated.
    let plan = validate_plan(&run.view.file.plan).ok().filter(|_| run.view.file.source.is_none());

    let toggle_button = plan.as_ref().and_then(|plan| stickiness_button(actions, &run, plan));
    let has_toggle = toggle_button.is_some();
    // If the stickiness can be toggled, "Run again" is in the menu.
    let run_again = plan.clone().map(|plan| run_again_callback(actions, &run, plan));
    let run_again_button = run_again.filter(|_| !has_toggle).map(|start| view! {
        <button type="button" class="button" disabled=busy on:click=move |_| start.run(())>"Run again"</button>
    });
    let menu = more_menu(actions, run.clone(), plan, run_again.filter(|_| has_toggle));

    let link = RunLink {
        runs: Arc::new(vec![run.clone()]),
        filters,
        measure: filters.measure.into(),
        comparison: None,
    };
    let files = Callback::new(move |()| vec![run.json.clone()]);
    view! {
        {menu}
        {run_again_button}
        <ShareButton link source name="run" files is_primary=!has_toggle />
        {toggle_button}
    }
}

/// Runs the plan with the opposite stickiness. `None` without a leader, and for a capacity search.
fn stickiness_button(actions: PageActions, run: &Arc<OpenedRun>, plan: &Plan) -> Option<AnyView> {
    if !plan.cluster.protocol.supports_leader_discovery() || run.view.file.capacity.is_some() {
        return None;
    }
    let (label, plan) = opposite_stickiness(&run.view, plan.clone())?;
    let baseline = run.clone();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    let start = move |_| actions.run_and_compare(baseline.clone(), plan.clone());
    let button = view! {
        <button type="button" class="button button-main" disabled=busy title="Then compares both runs" on:click=start>
            {label}
        </button>
    };
    Some(button.into_any())
}

fn run_again_callback(actions: PageActions, run: &OpenedRun, plan: Plan) -> Callback<()> {
    let PageActions { engine, plan_form: form, notices, .. } = actions;
    let id = run.view.file.id.clone();
    let capacity = run
        .view
        .file
        .capacity
        .as_ref()
        .map(|found| CapacityOptions::for_repeating_search(found, &plan));
    Callback::new(move |()| {
        // A run from a file or a link may name nodes that this user does not want to send load to.
        if !engine.was_run_in_this_tab(&id) {
            return form.open_with_plan(&plan);
        }
        form.fill_from_plan(&plan);
        let options = RunOptions {
            engine: RunStartOptions { capacity: capacity.clone(), ..RunStartOptions::default() },
            ..RunOptions::with_key(form.entered_api_key())
        };
        notices.ok_or_show_error(actions.start_run(plan.clone(), options));
    })
}
