//! Actions on the plan: start it, check its nodes, share, save and load it.

use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::has_leader;
use fwit_view_model::page::sweep_form::describe_sweep;
use leptos::prelude::*;

use super::capacity::CapacitySearchPanel;
use super::plan_or_show_problems;
use crate::browser::files;
use crate::browser::{document, environment};
use crate::page::actions::PageActions;
use crate::page::components::{DropdownMenu, FilePicker, Icon, MenuItem};
use crate::page::state::{
    ConnectionCheckState, EngineClient, EngineStatus, ExperimentFormState, NoticeQueue,
    PlanFormState, TrialState,
};
use fwit_analysis::experiment::ExperimentTemplate;
use fwit_engine::diagnostics::preflights::forecast_preflights;
use fwit_page_forms::preflights;
use fwit_plan::plan::{PlanDraft, serialization};
use fwit_quantities::units::Micros;
use fwit_view_model::run::{browser_overhead, messages, simulated};
use fwit_worker_protocol::ExportK6Script;

/// A request timeout shorter than this is pointed out before the start.
const SHORT_TIMEOUT_THRESHOLD: Micros = Micros(5_000_000);

/// Checks the connections to all nodes, and moves the focus to the report.
pub fn check_connections(form: PlanFormState, engine: EngineClient) {
    if let Some(plan) = plan_or_show_problems(form) {
        engine.check_connections(&plan, form.entered_api_key());
        request_animation_frame(|| document::reveal_and_focus("check"));
    }
}

/// The bar with the buttons, at the end of the form.
#[component]
pub fn PlanActionBar(
    /// What is shown above the buttons.
    children: Children,
) -> impl IntoView {
    let (form, experiment_form) =
        (expect_context::<PlanFormState>(), expect_context::<ExperimentFormState>());
    let (engine, notices) = (expect_context::<EngineClient>(), expect_context::<NoticeQueue>());
    let actions = expect_context::<PageActions>();
    let busy = Memo::new(move |_| engine.status.with(EngineStatus::is_busy));
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let checking = Memo::new(move |_| engine.check.get() == ConnectionCheckState::Running);
    let description = Memo::new(move |_| {
        form.draft.with(|d| {
            d.to_plan().map_or_else(
                |_| String::new(),
                |plan| {
                    if let Some(Ok(runs)) = form.sweep.read().plan_runs(d, &plan, 0) {
                        return describe_sweep(&runs)
                            + " Only Start runs it; other actions use the highest load.";
                    }
                    let duration_text = simulated::describe_simulation_wall_time(&plan);
                    let duration_text =
                        duration_text.map(|t| format!(" Takes {t}.")).unwrap_or_default();
                    let requirements =
                        messages::describe_resource_estimate(&plan).map(|n| format!(" {n}"));
                    // The timeout may have been set for another cluster.
                    let timeout = plan.load.timeout;
                    let timeout_text = if timeout < SHORT_TIMEOUT_THRESHOLD {
                        format!(
                            " Requests fail after {}.",
                            messages::format_planned_duration(timeout)
                        )
                    } else {
                        String::new()
                    };
                    let requirements = requirements.unwrap_or_default();
                    format!(
                        "{}{duration_text}{timeout_text}{requirements}",
                        messages::describe_plan(&plan)
                    )
                },
            )
        })
    });
    let shows_stickiness =
        Memo::new(move |_| form.draft.with(|d| d.protocol != CUSTOM_PROTOCOL || has_leader(d)));
    let unmeasured_requests = Memo::new(move |_| {
        let plan = form.draft.with(PlanDraft::to_plan);
        plan.map(|plan| {
            let mut lines = messages::describe_unmeasured_requests(&plan);
            lines.extend(messages::literal_secrets_warning(&[&plan], &[]));
            lines.join(" ")
        })
        .unwrap_or_default()
    });
    let has_key = Memo::new(move |_| form.api_key.with(|key| !key.trim().is_empty()));
    let preflight_warning = Memo::new(move |_| {
        let has_key = has_key.get();
        let plan = form.browser_plan()?;
        let nodes = engine.check.with(|check| match check {
            ConnectionCheckState::Done(nodes) => nodes.clone(),
            _ => Vec::new(),
        });
        let assumed =
            preflights::preflight_assumptions_from_checks(&nodes, &environment::user_agent());
        let list = forecast_preflights(&plan, has_key, assumed);
        preflights::describe_preflight_forecast(&list, has_key, assumed, !nodes.is_empty())
    });
    let measuring = Memo::new(move |_| engine.calibration.with(|c| c.running));
    let speed = Memo::new(move |_| {
        engine.calibration.with(|c| match (c.running, &c.failure, &c.latest) {
            (true, ..) => Some("Measuring how fast this browser is…".to_string()),
            (_, Some(failure), _) => Some(failure.clone()),
            (_, _, Some(known)) => Some(messages::describe_calibration(known)),
            _ => None,
        })
    });
    // The host of a page never changes.
    let calibration_error =
        browser_overhead::check_calibration_allowed(&document::page_host_and_port()).err();
    let may_measure = calibration_error.is_none();
    let calibration_error = StoredValue::new(calibration_error);
    let calibrate = move |_| {
        if let Some(plan) = plan_or_show_problems(form) {
            engine.calibrate(&plan, Box::new(|_| {}));
            // The result is shown above the bar, and may be out of view.
            request_animation_frame(|| document::reveal_and_focus("speed"));
        }
    };
    let is_trial_running = Memo::new(move |_| engine.trial.get() == TrialState::Running);
    let run_trial = move |_| super::trial::start_trial(form, engine, notices);
    let copy = move |_| {
        let Some(plan) = plan_or_show_problems(form) else { return };
        actions.copy_plan_link(&plan);
    };
    let save = move |_| {
        let Some(plan) = plan_or_show_problems(form) else { return };
        let name = fwit_view_model::library::run_file_name(&plan.name, "plan");
        notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            &serialization::plan_to_json(&plan),
        ));
    };
    let capacity = RwSignal::new(false);
    let open_sticky_experiment = move |_| {
        if plan_or_show_problems(form).is_some() {
            experiment_form.open_with_template(form, ExperimentTemplate::Sticky);
        }
    };
    let toggle_capacity = move |_| capacity.update(|open| *open = !*open);
    let exported = RwSignal::new(None);
    let export_k6 = move |_| {
        if let Some(plan) = plan_or_show_problems(form) {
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
        }
    };
    view! {
        {move || preflight_warning.get().map(|text| view! { <p class="note note-warn">{text}</p> })}
        <p class="hint" id="speed" tabindex="-1" aria-live="polite">{speed}</p>
        <CapacitySearchPanel open=capacity />
        <div class="actions">
            {children()}
            <Show when=move || shows_stickiness.get()>
                <div class="row"><super::load_fields::StickinessSwitch form /></div>
            </Show>
            <p class="actions-sentence">{description}</p>
            <p class="unmeasured-requests" tabindex="0" hidden=move || unmeasured_requests.read().is_empty()>{unmeasured_requests}</p>
            <div class="row">
                <button
                    type="submit"
                    class="button button-main"
                    disabled=move || busy.get() || measuring.get()
                    title="Ctrl + Enter"
                >
                    <Icon name="play" />
                    {move || if is_simulated.get() && crate::page::published::is_hosted_page() { "Start simulation" } else { "Start" }}
                </button>
                <button
                    type="button"
                    class="button wide-only"
                    disabled=move || busy.get()
                    hidden=move || !shows_stickiness.get()
                    title="An experiment: this plan with leader stickiness and without, in turn"
                    on:click=open_sticky_experiment
                >
                    <Icon name="swap" />
                    "Sticky or not?"
                </button>
                <button
                    type="button"
                    class="button wide-only"
                    disabled=move || busy.get()
                    title="The highest rate at which a limit is met"
                    on:click=toggle_capacity
                >
                    <Icon name="gauge" />
                    "Find capacity…"
                </button>
                <button
                    type="button"
                    class="button"
                    hidden=move || is_simulated.get()
                    disabled=move || busy.get() || checking.get()
                    on:click=move |_| check_connections(form, engine)
                >
                    <Icon name="check" />
                    <span>"Check"<span class="wide-only">" connections"</span></span>
                </button>
                <span class="spacer"></span>
                <DropdownMenu label="More">
                    <MenuItem label="Sticky or not?" is_narrow_only=true disabled=busy on_click=open_sticky_experiment />
                    <MenuItem label="Find capacity…" is_narrow_only=true disabled=busy on_click=toggle_capacity />
                    <MenuItem
                        label="Send one of each"
                        about="One request of each operation, to see that protocol and nodes fit"
                        disabled=Signal::derive(move || {
                            is_simulated.get() || busy.get() || is_trial_running.get()
                        })
                        on_click=run_trial
                    />
                    <Show when=move || !engine.sends_natively()>
                        <MenuItem
                            label="Measure browser overhead"
                            about=calibration_error.get_value().unwrap_or_else(|| {
                                "Loads the page's own server for four seconds".to_string()
                            })
                            disabled=Signal::derive(move || {
                                !may_measure || busy.get() || checking.get() || measuring.get()
                            })
                            on_click=calibrate
                        />
                    </Show>
                    <MenuItem label="Copy link" about="The plan as a link" on_click=copy />
                    <MenuItem label="Save plan" about="As a file" on_click=save />
                    <li>
                        <FilePicker
                            label="Load plan"
                            accept=".json,application/json"
                            class="menu-item menu-file"
                            on_files=move |files| actions.import_and_show(files)
                        />
                    </li>
                    <MenuItem
                        label="Export as k6 script"
                        about="The same load for k6, which sends more than a browser"
                        on_click=export_k6
                    />
                </DropdownMenu>
            </div>
            <K6ExportNote exported=exported />
            <Show when=move || busy.get()>
                <p class="hint">
                    "A run is in progress: " <a href="#/run">"see it live"</a>
                    " or stop it there before the next."
                </p>
            </Show>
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
