//! The live view of the current run: its progress and its results so far.

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::view::LiveSnapshot;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::document::comparison::group_charts_block;
use fwit_view_model::document::{Block, TextStyle};
use leptos::prelude::*;

use super::actions::PageActions;
use super::blocks::render_plain_blocks;
use super::blocks::{DocumentInteraction, memo_without_eq};
use super::compare::group_runs;
use super::components::{Icon, render_error_list};
use super::live_controls::LeaderFaultButton;
use super::live_controls::LiveControls;
use super::sections::DocumentView;
use super::state::{EngineClient, EngineStatus, PlanFormState};
use fwit_analysis::run::view::LiveRunPhase;
use fwit_plan::plan::PlanDraft;
use fwit_view_model::document::PageControl;
use fwit_view_model::document::live::live_document;
use fwit_view_model::number_format;
use fwit_view_model::page::view_state::ResultTab;
use fwit_view_model::run::messages;
use fwit_view_model::run::simulated::{self, SimulationProgress};

/// The live view. Without a run, it shows what to do next.
#[component]
pub fn LiveView() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let state = Memo::new(move |_| LiveViewState::from_status(engine.status.get()));
    move || match state.get() {
        LiveViewState::Idle => view! { <NoRunMessage /> }.into_any(),
        LiveViewState::Finished(id) => {
            let kind_label = if engine.experiment.with_untracked(Option::is_some) {
                "experiment"
            } else {
                "run"
            };
            view! { <RunFinishedMessage id kind_label /> }.into_any()
        }
        LiveViewState::Failed(messages) => view! { <RunFailedMessage messages /> }.into_any(),
        LiveViewState::Running => view! { <RunningView engine /> }.into_any(),
    }
}

/// The state of the live view. Starting and stopping count as running, so that the view is not
/// rebuilt.
#[derive(Clone, PartialEq)]
enum LiveViewState {
    Idle,
    Running,
    Finished(String),
    Failed(Vec<String>),
}

impl LiveViewState {
    fn from_status(status: EngineStatus) -> LiveViewState {
        match status {
            EngineStatus::Idle => LiveViewState::Idle,
            EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping => {
                LiveViewState::Running
            }
            EngineStatus::Done(id) => LiveViewState::Finished(id),
            EngineStatus::Failed(messages) => LiveViewState::Failed(messages),
        }
    }
}

#[component]
fn NoRunMessage() -> impl IntoView {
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
fn RunFinishedMessage(id: String, kind_label: &'static str) -> impl IntoView {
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
fn RunFailedMessage(messages: Vec<String>) -> impl IntoView {
    let (engine, form) = (expect_context::<EngineClient>(), expect_context::<PlanFormState>());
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

/// Warns when the worker has stopped responding, and offers to terminate it.
#[component]
pub fn UnresponsiveWorkerWarning(engine: EngineClient) -> impl IntoView {
    move || {
        engine.unresponsive_s.get().map(|s| {
            view! {
                <div class="note note-warn" role="alert">
                    <p>
                        {format!(
                            "The load generator has not responded for {s} s. What was saved \
                             until then is not lost.",
                        )}
                    </p>
                    <button type="button" class="button" on:click=move |_| engine.force_stop()>
                        <Icon name="stop" />
                        "End it now"
                    </button>
                </div>
            }
        })
    }
}

#[component]
fn RunningView(engine: EngineClient) -> impl IntoView {
    let name = move || engine.plan.with(|p| p.as_ref().map(|p| p.name.clone()).unwrap_or_default());
    let description =
        move || engine.plan.with(|p| p.as_ref().map(messages::describe_plan).unwrap_or_default());
    let total_s = engine
        .plan
        .with_untracked(|p| p.as_ref().map_or(0.0, |p| p.load.total_duration().as_secs()));
    let tab = RwSignal::new(ResultTab::default());
    let last_two = Memo::new(move |before: Option<&[LiveSnapshot; 2]>| {
        [before.map(|[_, last]| last.clone()).unwrap_or_default(), engine.live.get()]
    });
    let document = memo_without_eq(move || {
        live_document(
            &engine.live.read(),
            &last_two.read()[0],
            &engine.history.read(),
            total_s,
            tab.get(),
        )
    });
    let actions = expect_context::<PageActions>();
    let can_change = !engine.is_simulated()
        && actions.sweep.read_untracked().is_none()
        && engine.experiment.with_untracked(Option::is_none);
    let control = move |control| {
        (can_change && control == PageControl::Load)
            .then(|| view! { <LiveControls engine /> })
            .into_any()
    };
    let (control, cursor) = (Some(Callback::new(control)), Some(RwSignal::new(None)));
    let interaction = DocumentInteraction { control, cursor, ..DocumentInteraction::default() };
    view! {
        <UnresponsiveWorkerWarning engine />
        <div class="view-head">
            <h1>{name}</h1>
            <p class="lead">{description}</p>
        </div>
        <RunProgressBar engine can_change />
        {render_plain_blocks(move || sweep_progress_blocks(actions))}
        <DocumentView document tab interaction />
    }
}

/// The curves of the runs that a sweep has finished.
fn sweep_progress_blocks(actions: PageActions) -> Vec<Block> {
    let Some(sweep) = actions.sweep.get() else { return Vec::new() };
    let (runs, varied) =
        (sweep.finished_runs(), sweep.planned.first().map_or(&[][..], |run| &run.settings));
    let across = varied
        .iter()
        .find(|setting| setting.name != "sticky")
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let by = varied
        .iter()
        .rfind(|setting| setting.name != across)
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let (grouping, views) = (
        group_runs(&runs, &GroupingChoice { by, across, ..GroupingChoice::default() }),
        Vec::from_iter(runs.iter().map(|run| &run.view)),
    );
    let mut blocks = vec![Block::Text(
        TextStyle::Lead,
        format!("Run {} of {}. Stop keeps the finished runs.", runs.len() + 1, sweep.planned.len()),
    )];
    blocks.extend((runs.len() > 1).then(|| {
        group_charts_block(
            &GroupTable::new(&grouping, &views, Measure::Cluster, Percentile::P50, None),
            &views,
        )
    }));
    blocks
}

#[component]
fn RunProgressBar(engine: EngineClient, can_change: bool) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == EngineStatus::Stopping);
    let phase = Memo::new(move |_| engine.live.with(|l| l.phase));
    let phase_label = move || match phase.get() {
        _ if stopping.get() => "stopping",
        phase => {
            messages::phase_label(phase, engine.live.with_untracked(|l| l.view.file.plan.verify))
        }
    };
    let expected_duration = engine
        .plan
        .with_untracked(|p| p.as_ref().and_then(simulated::describe_simulation_wall_time));
    // In a simulated experiment, do not show the remaining time of a single period: it says little
    // about the total.
    let is_experiment = engine.experiment.with_untracked(Option::is_some);
    let time_left = Memo::new(move |_| {
        engine.live.with(|l| match (&expected_duration, l.phase) {
            (Some(_), _) if is_experiment => String::new(),
            (Some(expected_duration), _) => {
                simulated::describe_time_remaining(SimulationProgress {
                    elapsed_us: l.elapsed_us,
                    total_us: l.total_us,
                    wall_time_s: engine.elapsed_s(),
                })
                .unwrap_or_else(|| expected_duration.clone())
            }
            (None, _) if l.progress.is_some() => l.progress.clone().unwrap_or_default(),
            (None, LiveRunPhase::Starting) => String::new(),
            (None, LiveRunPhase::Draining) if l.view.file.plan.verify => {
                "up to two minutes left".to_string()
            }
            (None, LiveRunPhase::Draining) => "a few seconds left".to_string(),
            _ => format!(
                "{} left",
                number_format::format_stopwatch_time(l.total_us.saturating_sub(l.elapsed_us))
            ),
        })
    });
    let progress_permille = Memo::new(move |_| {
        engine.live.with(|l| {
            (1_000 * l.elapsed_us.min(l.total_us)).checked_div(l.total_us).unwrap_or(0) as u32
        })
    });
    // For screen readers: a message that changes after each tenth of the run.
    let announcement = Memo::new(move |_| engine.live.with(messages::accessible_progress_message));
    view! {
        <div class="progress">
            <progress
                max="1000"
                prop:value=move || progress_permille.get()
                aria-label="Progress of the run"
            ></progress>
            <span
                class="progress-phase"
                data-phase=move || phase_attribute(phase.get())
            >
                {phase_label}
            </span>
            <span class="progress-left">{time_left}</span>
            {can_change.then(|| view! { <LeaderFaultButton engine /> })}
            <button
                type="button"
                class="button button-stop"
                disabled=move || stopping.get()
                title="End the run now; what was measured counts (s)"
                on:click=move |_| engine.stop()
            >
                <Icon name="stop" />
                "Stop"
            </button>
            <p class="visually-hidden" aria-live="polite">{announcement}</p>
        </div>
    }
}

/// The value of `data-phase`, by which styles and scripts select the phase.
fn phase_attribute(phase: LiveRunPhase) -> &'static str {
    match phase {
        LiveRunPhase::Starting => "starting",
        LiveRunPhase::Warmup => "warmup",
        LiveRunPhase::Measuring => "measuring",
        LiveRunPhase::Draining => "draining",
    }
}
