//! The row of buttons that act on the plan, under More settings.

use fwit_plan::plan::{Plan, PlanDraft, serialization};
use fwit_view_model::run::{browser as browser_overhead, messages};
use leptos::prelude::*;

use super::k6_export::{K6ExportNote, export_k6_script};
use super::plan_or_show_problems;
use crate::browser::{download, focus, location};
use crate::page::actions::PageActions;
use crate::page::state::{ConnectionCheckState, TrialState};

#[component]
pub fn PlanActions() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let is_busy = Signal::derive(move || {
        engine.status.read().is_busy()
            || engine.check.get() == ConnectionCheckState::Running
            || engine.trial.get() == TrialState::Running
            || engine.calibration.read().running
    });
    let cannot_send =
        Signal::derive(move || is_busy.get() || form.draft.with(PlanDraft::is_simulated));
    let button = move |label: &'static str, disabled: Signal<bool>, act: Box<dyn Fn(Plan)>| {
        view! { <button type="button" class="button" disabled=disabled on:click=move |_| plan_or_show_problems(form).into_iter().for_each(&act)>{label}</button> }
    };
    let check = move |plan: Plan| {
        engine.check_connections(&plan, form.entered_api_key());
        request_animation_frame(|| focus::reveal_and_focus("check"));
    };
    let calibrate = move |plan: Plan| {
        let is_allowed =
            browser_overhead::check_calibration_allowed(&location::page_host_and_port());
        if notices.ok_or_show_error(is_allowed).is_some() {
            engine.calibrate(&plan, Box::new(|_| {}));
        }
    };
    let speed = move || {
        engine.calibration.with(|c| match (c.running, &c.failure, &c.latest) {
            (true, ..) => Some("Measuring how fast this browser is…".to_string()),
            (_, Some(failure), _) => Some(failure.clone()),
            (_, _, known) => known.as_ref().map(messages::describe_calibration),
        })
    };
    let save = move |plan: Plan| {
        let name = fwit_view_model::library::run_file_name(&plan.name, "plan");
        notices.ok_or_show_error(download::download_text_file(
            &name,
            "application/json",
            &serialization::plan_to_json(&plan),
        ));
    };
    let exported = RwSignal::new(None);
    let export_k6 = move |plan: Plan| export_k6_script(actions, &plan, exported);
    view! {
        <div class="plan-actions">
            <div class="row">
                {button("Check connections", cannot_send, Box::new(check))}
                {button("Send one of each", cannot_send, Box::new(move |_| super::trial::start_trial(form, engine, notices)))}
                {button("Measure browser overhead", Signal::derive(move || is_busy.get() || engine.sends_natively()), Box::new(calibrate))}
                {button("Copy link", false.into(), Box::new(move |plan| actions.copy_plan_link(&plan)))}
                {button("Save plan", false.into(), Box::new(save))}
                {button("Export as k6 script", false.into(), Box::new(export_k6))}
            </div>
            <p class="hint" id="speed" aria-live="polite">{speed}</p>
            <K6ExportNote exported />
        </div>
    }
}
