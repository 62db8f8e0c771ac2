//! The live view, which follows the state of the engine.

use std::sync::Arc;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, Measure, Percentile};
use fwit_plan::plan::PlanDraft;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::Block;
use fwit_view_model::document::comparison::sweep_charts_block;
use fwit_view_model::document::live::{
    LiveInput, leads_with_cluster, live_document, style_planned_pair, style_rerun,
};
use fwit_view_model::number_format;
use fwit_view_model::page::view_state::ResultTab;
use fwit_view_model::run::messages;
use fwit_view_model::run::simulated::{self, SimulationProgress};
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::actions::PageActions;
use super::blocks::DocumentInteraction;
use super::compare::group_runs;
use super::components::{Icon, IconName, render_error_list};
use super::frame::{FrameParts, render_frame};
use super::live_cluster::LiveCluster;
use super::live_controls::{LiveControls, ManualSteps};
use super::load_times::LoadTimes;
use super::memo::memo_without_eq;
use super::state::{EngineClient, EngineStatus, PlanFormState, ResultFilters};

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
fn RunningView(engine: EngineClient) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let findings = memo_without_eq(move || sweep_progress_blocks(actions));
    let style = Signal::derive(move || {
        let style = RunStyle::for_run(&engine.live.read().view);
        // The name is known before the first snapshot.
        RunStyle {
            name: engine.plan.read().as_ref().map_or(style.name, |plan| plan.name.clone()),
            ..style
        }
    });
    render_live_frame(engine, style, findings, view! { <RunProgressBar engine /> }.into_any())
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

/// The curves of the runs that a sweep has finished.
fn sweep_progress_blocks(actions: PageActions) -> Vec<Block> {
    let Some(sweep) = actions.sweep.get().filter(|sweep| sweep.finished_runs().len() > 1) else {
        return Vec::new();
    };
    let runs = sweep.finished_runs();
    let varied = sweep.planned.first().map_or(&[][..], |run| &run.settings);
    // Routings become separate curves, and never the x axis.
    let across = varied
        .iter()
        .find(|setting| setting.name != fwit_analysis::grouping::ROUTING_DIMENSION)
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let by = varied
        .iter()
        .rfind(|setting| setting.name != across)
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let grouping = group_runs(&runs, &GroupingChoice { by, across, ..GroupingChoice::default() });
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    vec![sweep_charts_block(&Comparison::new(
        &grouping,
        &views,
        Measure::Cluster,
        Percentile::P50,
        None,
    ))]
}

/// The previous run, with its style and that of the run in progress.
fn watch_baseline(actions: PageActions) -> Memo<Option<(Arc<OpenedRun>, Vec<RunStyle>)>> {
    memo_without_eq(move || {
        let run = match &*actions.sweep.read() {
            _ if actions.engine.experiment.read_untracked().is_some() => return None,
            Some(sweep) => sweep.latest_run()?,
            None => actions.pending_baseline.read().as_ref()?.last()?.clone(),
        };
        let plan = to_plan_file(actions.engine.plan.read().as_ref()?);
        let styles = style_rerun(&run.view, plan);
        Some((run, styles))
    })
}

/// The styles of both runs, while the first of two is in progress.
fn style_first_of_pair(actions: PageActions) -> Option<Vec<RunStyle>> {
    let sweep = actions.sweep.read();
    let [first, second] = &sweep.as_ref().filter(|it| it.finished_count() == 0)?.planned[..] else {
        return None;
    };
    Some(style_planned_pair([first, second].map(|run| to_plan_file(&run.plan))))
}

/// `findings` are those of a sweep or an experiment so far.
pub fn render_live_frame(
    engine: EngineClient,
    style: Signal<RunStyle>,
    findings: Memo<Vec<Block>>,
    progress: AnyView,
) -> AnyView {
    let actions = expect_context::<PageActions>();
    let plan = engine.plan.get_untracked();
    let baseline = watch_baseline(actions);
    let is_alone =
        actions.sweep.read_untracked().is_none() && engine.experiment.read_untracked().is_none();
    let view_state = ResultFilters::unset();
    let has_picture = Memo::new(move |_| {
        engine.plan.read().as_ref().map(to_plan_file).as_ref().is_some_and(leads_with_cluster)
    });
    let has_several_nodes = plan.as_ref().is_some_and(|plan| plan.cluster.nodes.len() > 1);
    if is_alone && has_several_nodes && !has_picture.get_untracked() {
        view_state.tab.set(ResultTab::Nodes);
    }
    let pair = Memo::new(move |_| style_first_of_pair(actions));
    let style = Memo::new(move |_| match (&*baseline.read(), pair.get()) {
        (Some((_, styles)), _) => styles[1].clone(),
        (None, Some(pair)) => pair[0].clone(),
        (None, None) => style.get(),
    });
    let source = Callback::new(move |tabs| {
        let (live, style, pair) = (engine.live.read(), style.read(), pair.read());
        let total_s =
            engine.plan.read().as_ref().map_or(0.0, |plan| plan.load.total_duration().as_secs());
        let seconds = engine.history.read();
        let baseline = baseline.read();
        let findings = findings.read();
        live_document(
            LiveInput {
                live: &live,
                next: pair.as_ref().map(|pair| &pair[1]),
                seconds: &seconds,
                total_s,
                style: &style,
                baseline: baseline.as_ref().map(|(run, styles)| (&run.view, &styles[0])),
                findings: &findings,
            },
            tabs,
        )
    });
    let controls = (is_alone && !engine.is_simulated()).then(|| view! { <LiveControls engine /> });
    let is_compared = Signal::derive(move || !is_alone || baseline.read().is_some());
    let picture = view! { <Show when=move || has_picture.get()><LiveCluster engine style is_compared /></Show> };
    let interaction =
        DocumentInteraction { cursor: Some(RwSignal::new(None)), ..DocumentInteraction::default() };
    let parts = FrameParts {
        keys: None,
        actions: progress,
        filters: controls.into_any(),
        lead: Some(picture.into_any()),
    };
    view! {
        <UnresponsiveWorkerWarning engine />
        <ManualSteps engine />
        <article class="frame live" class:has-findings=move || !findings.read().is_empty()>{render_frame(source, view_state, interaction, parts)}</article>
    }
    .into_any()
}

/// Warns when the worker has stopped responding, and offers to terminate it.
#[component]
fn UnresponsiveWorkerWarning(engine: EngineClient) -> impl IntoView {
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
                        <Icon name=IconName::Stop />
                        "End it now"
                    </button>
                </div>
            }
        })
    }
}

#[component]
fn RunProgressBar(engine: EngineClient) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == EngineStatus::Stopping);
    let phase = Memo::new(move |_| engine.live.with(|l| l.phase));
    let actions = expect_context::<PageActions>();
    let label = move || match (actions.sweep.read().as_ref(), phase.get()) {
        _ if stopping.get() => "stopping".into(),
        (Some(sweep), _) => {
            format!("Run {} of {}", sweep.finished_count() + 1, sweep.planned.len())
        }
        (None, LiveRunPhase::Warmup | LiveRunPhase::Measuring) => String::new(),
        (None, phase) => {
            messages::phase_label(phase, engine.live.read_untracked().view.file.plan.verify).into()
        }
    };
    let is_simulated = engine.is_simulated();
    let time_left = Memo::new(move |_| {
        let times = LoadTimes::current(actions);
        match is_simulated {
            true => describe_simulation_time_left(times, engine.elapsed_s()),
            false => describe_time_left(&engine.live.read(), times),
        }
    });
    let progress_permille = Memo::new(move |_| LoadTimes::current(actions).permille_done());
    // For screen readers: a message that changes after each tenth of the run.
    let announcement = Memo::new(move |_| engine.live.with(messages::accessible_progress_message));
    let label = view! { <span class="progress-phase" data-phase=move || phase_attribute(phase.get())>{label}</span> };
    render_progress(engine, label.into_any(), progress_permille, time_left, announcement)
}

/// `wall_time_s` is that of the current run.
fn describe_simulation_time_left(times: LoadTimes, wall_time_s: f64) -> String {
    let total_us = times.in_run_us.saturating_add(times.remaining_us);
    let progress = SimulationProgress { elapsed_us: times.in_run_us, total_us, wall_time_s };
    simulated::describe_time_remaining(progress).unwrap_or_default()
}

/// One timer covers all runs.
fn describe_time_left(live: &LiveSnapshot, times: LoadTimes) -> String {
    let is_between_runs = times.remaining_us > 0 && times.elapsed_us > 0;
    match (&live.progress, live.phase) {
        (Some(progress), _) if !is_between_runs => progress.clone(),
        (None, LiveRunPhase::Draining) if !is_between_runs => match live.view.file.plan.verify {
            true => "up to two minutes left".into(),
            false => "a few seconds left".into(),
        },
        _ => format!("{} left", number_format::format_stopwatch_time(times.remaining_us)),
    }
}

/// The progress bar and the Stop button. `announcement` is for screen readers.
pub fn render_progress(
    engine: EngineClient,
    label: AnyView,
    permille: Memo<u32>,
    time_left: Memo<String>,
    announcement: Memo<String>,
) -> AnyView {
    view! {
        <div class="progress">
            {label}
            <progress max="1000" prop:value=permille aria-label="Progress"></progress>
            <span class="progress-left">{time_left}</span>
            <button
                type="button"
                class="button button-main"
                disabled=move || engine.status.get() == EngineStatus::Stopping
                title="End it now; what is finished counts (s)"
                on:click=move |_| engine.stop()
            >
                <Icon name=IconName::Stop />
                "Stop"
            </button>
            <p class="visually-hidden" aria-live="polite">{announcement}</p>
        </div>
    }
    .into_any()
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
