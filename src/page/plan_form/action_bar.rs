//! Actions on the plan: start it, check its nodes, share, save and load it.

use leptos::prelude::*;

use super::capacity::CapacityPanel;
use crate::browser::files;
use crate::browser::{document, environment};
use crate::page::actions::Actions;
use crate::page::parts::{FilePicker, Icon, Menu, MenuItem};
use crate::page::state::{Check, Engine, ExperimentForm, Notices, PlanForm, Status, Trial};
use fwit_engine::preflights::forecast;
use fwit_form::preflights;
use fwit_messages::K6Script;
use fwit_model::plan::{Plan, PlanDraft, wire};
use fwit_present::{browser_share, sentence, simulated};
use fwit_quantities::units::Micros;
use fwit_report::experiment::Template;

/// If the timeout is shorter than this, it is shown before the start.
const LONG: Micros = Micros(5_000_000);

/// Returns the plan. If the draft is not valid, shows the problems and moves the focus there.
pub fn valid(form: PlanForm) -> Option<Plan> {
    let plan = form.draft.with_untracked(PlanDraft::plan).ok();
    if plan.is_none() {
        form.checks.attempted.set(true);
        request_animation_frame(|| document::focus("f"));
    }
    plan
}

/// Checks the connections to all nodes, and moves the focus to the report.
pub fn check(form: PlanForm, engine: Engine) {
    if let Some(plan) = valid(form) {
        engine.check(&plan, form.key());
        request_animation_frame(|| document::focus("check"));
    }
}

/// The bar with the buttons, at the end of the form.
#[component]
pub fn ActionBar(
    /// What is shown above the buttons.
    children: Children,
) -> impl IntoView {
    let (form, experiment_form) =
        (expect_context::<PlanForm>(), expect_context::<ExperimentForm>());
    let (engine, notices) = (expect_context::<Engine>(), expect_context::<Notices>());
    let actions = expect_context::<Actions>();
    let busy = Memo::new(move |_| engine.status.with(Status::is_busy));
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let checking = Memo::new(move |_| engine.check.get() == Check::Running);
    let sentence = Memo::new(move |_| {
        form.draft.with(|d| {
            d.plan().map_or_else(
                |_| String::new(),
                |plan| {
                    let takes = simulated::run_takes(&plan);
                    let takes = takes.map(|t| format!(" Takes {t}.")).unwrap_or_default();
                    let needs = sentence::needs(&plan).map(|n| format!(" {n}"));
                    // The timeout may have been set for another cluster.
                    let timeout = plan.load.timeout;
                    let fails = if timeout < LONG {
                        format!(" Requests fail after {}.", sentence::span(timeout))
                    } else {
                        String::new()
                    };
                    let needs = needs.unwrap_or_default();
                    format!("{}{takes}{fails}{needs}", sentence::plan(&plan))
                },
            )
        })
    });
    let has_key = Memo::new(move |_| form.api_key.with(|key| !key.trim().is_empty()));
    let asked = Memo::new(move |_| {
        let has_key = has_key.get();
        let plan = form.draft.with(|d| d.plan().ok())?;
        let nodes = engine.check.with(|check| match check {
            Check::Done(nodes) => nodes.clone(),
            _ => Vec::new(),
        });
        let assumed = preflights::assumed(&nodes, &environment::browser());
        let list = forecast(&plan, has_key, assumed);
        preflights::forecast(&list, has_key, assumed, !nodes.is_empty())
    });
    let measuring = Memo::new(move |_| engine.calibration.with(|c| c.running));
    let speed = Memo::new(move |_| {
        engine.calibration.with(|c| match (c.running, &c.failure, &c.known) {
            (true, ..) => Some("Measuring how fast this browser is…".to_string()),
            (_, Some(failure), _) => Some(failure.clone()),
            (_, _, Some(known)) => Some(sentence::calibration(known)),
            _ => None,
        })
    });
    // The host of a page never changes.
    let refused = browser_share::may_measure(&document::host()).err();
    let may_measure = refused.is_none();
    let calibrate = move |_| {
        if let Some(plan) = valid(form) {
            engine.calibrate(&plan, Box::new(|_| {}));
            // The result is shown above the bar, and may be out of view.
            request_animation_frame(|| document::focus("speed"));
        }
    };
    let trying = Memo::new(move |_| engine.trial.get() == Trial::Running);
    let try_each = move |_| {
        if let Some(plan) = valid(form) {
            engine.try_each(&plan, form.key());
            request_animation_frame(|| document::focus("trial"));
        }
    };
    let copy = move |_| {
        let Some(plan) = valid(form) else { return };
        actions.copy_plan_link(&plan);
    };
    let save = move |_| {
        let Some(plan) = valid(form) else { return };
        let name = fwit_present::library::file_name(&plan.name, "plan");
        notices.check(files::save(&name, "application/json", &wire::to_json(&plan)));
    };
    let capacity = RwSignal::new(false);
    let exported = RwSignal::new(None);
    let export_k6 = move |_| {
        if let Some(plan) = valid(form) {
            engine.ask(K6Script { plan_json: wire::to_json(&plan) }, move |reply| {
                let saved = reply.and_then(|(file, left_out)| {
                    files::save(&file.name, &file.mime, &file.text).map(|()| (file.name, left_out))
                });
                exported.try_set(notices.check(saved));
            });
        }
    };
    view! {
        {move || asked.get().map(|text| view! { <p class="note note-warn">{text}</p> })}
        <p class="hint" id="speed" tabindex="-1" aria-live="polite">{speed}</p>
        <CapacityPanel open=capacity />
        <div class="actions">
            {children()}
            <p class="actions-sentence">{sentence}</p>
            <div class="row">
                <button
                    type="submit"
                    class="button button-main"
                    disabled=move || busy.get() || measuring.get()
                    title="Ctrl + Enter"
                >
                    <Icon name="play" />
                    "Start"
                </button>
                <button
                    type="button"
                    class="button"
                    disabled=move || busy.get()
                    title="An experiment: this plan with leader stickiness and without, in turn"
                    on:click=move |_| {
                        if valid(form).is_some() {
                            experiment_form.open(form, Template::Sticky);
                        }
                    }
                >
                    <Icon name="swap" />
                    "Sticky or not?"
                </button>
                <button
                    type="button"
                    class="button"
                    disabled=move || busy.get()
                    title="The highest rate at which a limit holds"
                    on:click=move |_| capacity.update(|open| *open = !*open)
                >
                    <Icon name="gauge" />
                    "Find capacity…"
                </button>
                <button
                    type="button"
                    class="button"
                    hidden=move || is_simulated.get()
                    disabled=move || busy.get() || checking.get()
                    on:click=move |_| check(form, engine)
                >
                    <Icon name="check" />
                    <span>"Check"<span class="wide-only">" connections"</span></span>
                </button>
                <span class="spacer"></span>
                <Menu label="More">
                    <MenuItem
                        label="Send one of each"
                        about="One request of each operation, to see that protocol and nodes fit"
                        disabled=Signal::derive(move || {
                            is_simulated.get() || busy.get() || trying.get()
                        })
                        on_click=try_each
                    />
                    <MenuItem
                        label="Measure browser overhead"
                        about=refused.clone().unwrap_or_else(|| {
                            "Loads the page's own server for four seconds".to_string()
                        })
                        disabled=Signal::derive(move || {
                            !may_measure || busy.get() || checking.get() || measuring.get()
                        })
                        on_click=calibrate
                    />
                    <MenuItem label="Copy link" about="The plan as a link" on_click=copy />
                    <MenuItem label="Save plan" about="As a file" on_click=save />
                    <li>
                        <FilePicker
                            label="Load plan"
                            accept=".json,application/json"
                            class="menu-item menu-file"
                            on_files=move |files| actions.import(files)
                        />
                    </li>
                    <MenuItem
                        label="Export as k6 script"
                        about="The same load for k6, which sends more than a browser"
                        on_click=export_k6
                    />
                </Menu>
            </div>
            <K6Note exported=exported />
            <Show when=move || busy.get()>
                <p class="hint">
                    "A run is under way: " <a href="#/run">"see it live"</a>
                    " or stop it there before the next."
                </p>
            </Show>
        </div>
    }
}

/// How to run the last saved script, and what it leaves out.
#[component]
fn K6Note(exported: RwSignal<Option<(String, Vec<String>)>>) -> impl IntoView {
    let note = move |(name, left_out): (String, Vec<String>)| {
        let command = format!("k6 run --out json=results.json.gz {name}");
        let left_out = left_out.into_iter().map(|text| view! { <li>{text}</li> });
        view! {
            <div class="note">
                <p>"Run it, then open results.json.gz here: " <code>{command}</code></p>
                <p>"k6 does not do all that fwit does:"</p>
                <ul>{left_out.collect_view()}</ul>
                <button type="button" class="button" on:click=move |_| exported.set(None)>
                    "Close"
                </button>
            </div>
        }
    };
    view! { <div aria-live="polite">{move || exported.get().map(note)}</div> }
}
