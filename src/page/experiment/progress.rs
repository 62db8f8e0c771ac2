//! The current experiment: its progress, the remaining time, and the run of the current period.

use std::sync::Arc;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::LiveRunPhase;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::experiment::pair_charts_block;
use fwit_view_model::document::{hint_block, text_block};
use fwit_view_model::run::simulated::{self, SimulationProgress};
use fwit_view_model::{experiment as experiment_text, number_format};
use leptos::prelude::*;

use crate::page::blocks::memo_without_eq;
use crate::page::live::{render_live_frame, render_progress};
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
    // The live snapshot is more up to date about the current period than the experiment's progress.
    let period_elapsed_us = move || {
        engine.live.with(|l| match l.phase {
            LiveRunPhase::Starting => 0,
            LiveRunPhase::Draining => l.total_us,
            _ => l.elapsed_us.min(l.total_us),
        })
    };
    let value_of =
        move |get: fn(&fwit_analysis::experiment::view::ExperimentProgress, u64) -> u64| {
            let period_elapsed_us = period_elapsed_us();
            engine.experiment.with(|e| {
                e.as_ref()
                    .and_then(|e| e.progress.as_ref())
                    .map_or(0, |p| get(p, period_elapsed_us))
            })
        };
    let progress_permille = Memo::new(move |_| {
        value_of(|p, period_elapsed_us| {
            let done = p.elapsed_us.saturating_add(period_elapsed_us);
            let all = p.elapsed_us.saturating_add(p.left_us);
            done.saturating_mul(1_000).checked_div(all).unwrap_or(0).min(1_000)
        }) as u32
    });
    let time_left = Memo::new(move |_| {
        let remaining_us =
            value_of(|p, period_elapsed_us| p.left_us.saturating_sub(period_elapsed_us));
        if engine.is_simulated() {
            let elapsed_us =
                value_of(|p, period_elapsed_us| p.elapsed_us.saturating_add(period_elapsed_us));
            let total_us = elapsed_us.saturating_add(remaining_us);
            let done = SimulationProgress { elapsed_us, total_us, wall_time_s: engine.elapsed_s() };
            return simulated::describe_time_remaining(done).unwrap_or_default();
        }
        if remaining_us == 0 {
            String::new()
        } else {
            format!("about {} left", number_format::format_stopwatch_time(remaining_us))
        }
    });
    let label = view! { <span class="progress-phase">{text}</span> }.into_any();
    render_progress(engine, label, progress_permille, time_left, text)
}
