//! The live view of the current experiment.

use std::sync::Arc;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::experiment::pair_charts_block;
use fwit_view_model::document::{hint_block, text_block};
use fwit_view_model::run::simulated::{self, SimulationProgress};
use fwit_view_model::{experiment as experiment_text, number_format};
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::live::{render_live_frame, render_progress};
use crate::page::load_times::LoadTimes;
use crate::page::memo::memo_without_eq;
use crate::page::state::EngineClient;

#[component]
pub fn RunningExperimentView() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let style = Signal::derive(move || {
        let experiment = engine.experiment.read();
        let style = experiment.as_ref().and_then(|experiment| {
            let variant = experiment.progress.as_ref().map_or(0, |progress| progress.variant);
            RunStyle::for_names(&experiment.variants).get(variant as usize).cloned()
        });
        style.unwrap_or_else(|| RunStyle::default_for_index(0))
    });
    // Every period changes the experiment's state, but its result only when a pair is finished.
    let interim = Memo::new_with_compare(
        move |_| engine.experiment.read().as_ref()?.interim_result.clone(),
        |old, new| {
            let pointer = |view: Option<&Option<Arc<ExperimentView>>>| {
                view.and_then(Option::as_ref).map(Arc::as_ptr)
            };
            pointer(old) != pointer(new)
        },
    );
    // These are valid however often the user has looked.
    let claims = Memo::new(move |_| {
        let experiment = engine.experiment.read();
        let progress = experiment.as_ref().and_then(|experiment| experiment.progress.as_ref());
        progress.map(experiment_text::anytime_valid_claims).unwrap_or_default()
    });
    let findings = memo_without_eq(move || {
        let Some(view) = interim.get() else {
            return vec![hint_block("Each finished pair appears here.")];
        };
        let mut blocks = vec![pair_charts_block(&view)];
        blocks.extend(
            claims.get().iter().map(|claim| text_block(format!("Certain so far: {claim}"))),
        );
        blocks.extend(claims.read().is_empty().then(|| hint_block("This may still be chance.")));
        blocks
    });
    render_live_frame(
        engine,
        style,
        findings,
        view! { <ExperimentProgressBar engine /> }.into_any(),
    )
}

/// The progress bar of the current experiment.
#[component]
fn ExperimentProgressBar(engine: EngineClient) -> impl IntoView {
    let text = Memo::new(move |_| {
        engine.experiment.with(|e| match e.as_ref() {
            Some(e) => e.progress.as_ref().map_or_else(
                || "Starting".into(),
                |p| experiment_text::experiment_progress_message(p, &e.variants),
            ),
            None => String::new(),
        })
    });
    let actions = expect_context::<PageActions>();
    let progress_permille = Memo::new(move |_| LoadTimes::current(actions).permille_done());
    let time_left = Memo::new(move |_| describe_time_left(engine, LoadTimes::current(actions)));
    let label = view! { <span class="progress-phase">{text}</span> }.into_any();
    render_progress(engine, label, progress_permille, time_left, text)
}

fn describe_time_left(engine: EngineClient, times: LoadTimes) -> String {
    let LoadTimes { elapsed_us, remaining_us, .. } = times;
    if engine.is_simulated() {
        let total_us = elapsed_us.saturating_add(remaining_us);
        let done = SimulationProgress { elapsed_us, total_us, wall_time_s: engine.elapsed_s() };
        return simulated::describe_time_remaining(done).unwrap_or_default();
    }
    if remaining_us == 0 {
        return String::new();
    }
    format!("about {} left", number_format::format_stopwatch_time(remaining_us))
}
