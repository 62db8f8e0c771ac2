//! Actions on the plan, under More settings: check its nodes, try it, share, save and export it.

use fwit_plan::plan::{Plan, PlanDraft, serialization};
use fwit_view_model::run::{browser_overhead, messages};
use fwit_worker_protocol::ExportK6Script;
use leptos::prelude::*;

use super::plan_or_show_problems;
use crate::browser::{document, files};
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
        request_animation_frame(|| document::reveal_and_focus("check"));
    };
    let calibrate = move |plan: Plan| {
        let is_allowed =
            browser_overhead::check_calibration_allowed(&document::page_host_and_port());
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
        notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            &serialization::plan_to_json(&plan),
        ));
    };
    let exported = RwSignal::new(None);
    let export_k6 = move |plan: Plan| {
        engine.send_request(
            ExportK6Script { plan_json: serialization::plan_to_json(&plan) },
            move |reply| {
                let saved = reply.and_then(|(file, omissions)| {
                    files::download_text_file(&file.name, &file.mime, &file.text)
                        .map(|()| (file.name, omissions))
                });
                exported.try_set(notices.ok_or_show_error(saved));
            },
        );
    };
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

/// Explains how to run the exported k6 script, and what it omits.
#[component]
fn K6ExportNote(exported: RwSignal<Option<(String, Vec<String>)>>) -> impl IntoView {
    let note = move |(name, omissions): (String, Vec<String>)| {
        let command = format!("k6 run --out json=results.json.gz {name}");
        let omissions = omissions.into_iter().map(|text| view! { <li>{text}</li> });
        view! {
            <div class="note">
                <p>"Run it, then open results.json.gz here: " <code>{command}</code></p>
                <p>"k6 does not do all that fwit does:"</p>
                <ul>{omissions.collect_view()}</ul>
                <button type="button" class="button" on:click=move |_| exported.set(None)>
                    "Close"
                </button>
            </div>
        }
    };
    view! { <div aria-live="polite">{move || exported.get().map(note)}</div> }
}
