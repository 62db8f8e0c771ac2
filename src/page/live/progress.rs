//! The progress bar of the live view.

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot};
use fwit_view_model::number_format;
use fwit_view_model::run::simulated::SimulationProgress;
use fwit_view_model::run::{messages, simulated};
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::components::{Icon, IconName};
use crate::page::state::{EngineClient, EngineStatus};

#[component]
pub(super) fn RunProgressBar(engine: EngineClient) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == EngineStatus::Stopping);
    let phase = Memo::new(move |_| engine.live.with(|l| l.phase));
    let actions = expect_context::<PageActions>();
    let label = move || match (actions.sweep.read().as_ref(), phase.get()) {
        _ if stopping.get() => "stopping".into(),
        (Some(sweep), _) => {
            format!("Run {} of {}", sweep.finished_runs().len() + 1, sweep.planned.len())
        }
        (None, LiveRunPhase::Warmup | LiveRunPhase::Measuring) => String::new(),
        (None, phase) => {
            messages::phase_label(phase, engine.live.read_untracked().view.file.plan.verify).into()
        }
    };
    let is_simulated = engine.is_simulated();
    // In a simulated experiment, do not show the remaining time of a single period: it says little
    // about the total.
    let is_experiment = engine.experiment.with_untracked(Option::is_some);
    let time_left = Memo::new(move |_| {
        engine.live.with(|live| match (is_simulated, is_experiment) {
            (true, true) => String::new(),
            (true, false) => describe_simulation_time_left(live, engine.elapsed_s()),
            (false, _) => describe_time_left(live),
        })
    });
    let progress_permille = Memo::new(move |_| {
        engine.live.with(|l| {
            (1_000 * l.elapsed_us.min(l.total_us)).checked_div(l.total_us).unwrap_or(0) as u32
        })
    });
    // For screen readers: a message that changes after each tenth of the run.
    let announcement = Memo::new(move |_| engine.live.with(messages::accessible_progress_message));
    let label = view! { <span class="progress-phase" data-phase=move || phase_attribute(phase.get())>{label}</span> };
    render_progress(engine, label.into_any(), progress_permille, time_left, announcement)
}

fn describe_simulation_time_left(live: &LiveSnapshot, wall_time_s: f64) -> String {
    let progress =
        SimulationProgress { elapsed_us: live.elapsed_us, total_us: live.total_us, wall_time_s };
    simulated::describe_time_remaining(progress).unwrap_or_default()
}

fn describe_time_left(live: &LiveSnapshot) -> String {
    if let Some(progress) = &live.progress {
        return progress.clone();
    }
    match live.phase {
        LiveRunPhase::Starting => String::new(),
        LiveRunPhase::Warmup | LiveRunPhase::Measuring => {
            let left_us = live.total_us.saturating_sub(live.elapsed_us);
            format!("{} left", number_format::format_stopwatch_time(left_us))
        }
        LiveRunPhase::Draining if live.view.file.plan.verify => "up to two minutes left".into(),
        LiveRunPhase::Draining => "a few seconds left".into(),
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
