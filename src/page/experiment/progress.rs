//! The current experiment: its progress, the remaining time, and the run of the current period.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::blocks::render_plain_blocks;
use crate::page::components::{Icon, SimulatedBadge, StatisticalMethodLink};
use crate::page::live::UnresponsiveWorkerWarning;
use crate::page::state::{EngineClient, EngineStatus};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::LiveRunPhase;
use fwit_view_model::charts::{self, TimelineMarks};
use fwit_view_model::document::experiment::period_charts_block;
use fwit_view_model::document::lead::key_metric_tiles;
use fwit_view_model::document::{ChartSync, charts_block, hint_block};
use fwit_view_model::run::simulated::{self, SimulationProgress};
use fwit_view_model::statistical_methods::E_VALUES;
use fwit_view_model::{experiment as experiment_text, number_format};

#[component]
pub fn RunningExperimentView() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let name =
        move || engine.experiment.with(|e| e.as_ref().map(|e| e.name.clone()).unwrap_or_default());
    view! {
        <div class="view-head">
            <h1>{name}</h1>
            <p class="lead">
                "Periods of each variant in turn. Stop keeps the pairs that are finished."
            </p>
            {move || {
                engine.plan.track();
                engine.is_simulated().then(|| view! { <p class="badges"><SimulatedBadge /></p> })
            }}
        </div>
        <UnresponsiveWorkerWarning engine />
        <ExperimentProgressBar engine />
        <ConfirmedFindings engine />
        <FinishedPairs engine />
        <h2>"This period"</h2>
        {render_plain_blocks(move || engine.live.with(|live| {
            let total_s = live.total_us as f64 / 1e6;
            let chart = charts::live_latency_chart(&engine.history.read(), TimelineMarks::from_run(&live.view), total_s);
            vec![key_metric_tiles(&live.view), charts_block(220.0, ChartSync::None, vec![chart])]
        }))}
        <p class="more-link"><a class="button" href="#/run">"See this period live"</a></p>
    }
}

/// Findings that are already valid, however often the user has looked at the interim results.
#[component]
fn ConfirmedFindings(engine: EngineClient) -> impl IntoView {
    let claims = Memo::new(move |_| {
        engine.experiment.with(|e| {
            let progress = e.as_ref().and_then(|e| e.progress.as_ref())?;
            (!progress.claims.is_empty()).then(|| experiment_text::anytime_valid_claims(progress))
        })
    });
    move || {
        claims.get().map(|claims| {
            let lines = if claims.is_empty() {
                view! { <p class="hint">"No result is certain yet."</p> }.into_any()
            } else {
                let lines = claims.into_iter().map(|c| view! { <li>{c}</li> }).collect_view();
                view! { <ul class="verdict-lines">{lines}</ul> }.into_any()
            };
            view! {
                <section class="panel">
                    <h2>"Certain so far " <StatisticalMethodLink method=E_VALUES /></h2>
                    {lines}
                </section>
            }
        })
    }
}

/// The finished pairs.
#[component]
fn FinishedPairs(engine: EngineClient) -> impl IntoView {
    let view = Memo::new_with_compare(
        move |_| engine.experiment.with(|e| e.as_ref()?.interim_result.clone()),
        |old, new| {
            // Every period changes the experiment's state, but the view changes only when a pair is
            // finished.
            let pointer = |view: Option<&Option<Arc<ExperimentView>>>| {
                view.and_then(Option::as_ref).map(Arc::as_ptr)
            };
            pointer(old) != pointer(new)
        },
    );
    render_plain_blocks(move || match view.get() {
        None => vec![hint_block("The first pair is running. Each finished pair appears here.")],
        Some(view) => {
            vec![
                period_charts_block(&view),
                hint_block("This may still be chance: the result says what is proven."),
            ]
        }
    })
}

#[component]
fn ExperimentProgressBar(engine: EngineClient) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == EngineStatus::Stopping);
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
        })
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
    view! {
        <div class="progress">
            <progress
                max="1000"
                prop:value=move || progress_permille.get() as u32
                aria-label="Progress of the experiment"
            ></progress>
            <span class="progress-phase">
                {move || if stopping.get() { "stopping".to_string() } else { text.get() }}
            </span>
            <span class="progress-left">{time_left}</span>
            <button
                type="button"
                class="button button-stop"
                disabled=move || stopping.get()
                title="End the experiment now; finished pairs count"
                on:click=move |_| engine.stop()
            >
                <Icon name="stop" />
                "Stop"
            </button>
            <p class="visually-hidden" aria-live="polite">{text}</p>
        </div>
    }
}
