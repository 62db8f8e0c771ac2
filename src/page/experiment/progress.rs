//! The current experiment: its progress, the remaining time, and the run of the current period.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::blocks::plain;
use crate::page::live::Silent;
use crate::page::parts::{Icon, MethodLink, Simulated};
use crate::page::state::{Engine, Status};
use fwit_present::charts::{self, Marks};
use fwit_present::document::experiment::periods;
use fwit_present::document::lead::tiles;
use fwit_present::document::{Link, hint, pictures};
use fwit_present::method::E_VALUES;
use fwit_present::simulated::{self, Done};
use fwit_present::{experiment as words, figure};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::run::view::Phase;

#[component]
pub fn UnderWayView() -> impl IntoView {
    let engine = expect_context::<Engine>();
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
                engine.is_simulated().then(|| view! { <p class="badges"><Simulated /></p> })
            }}
        </div>
        <Silent engine />
        <Progress engine />
        <Safe engine />
        <SoFar engine />
        <h2>"This period"</h2>
        {plain(move || engine.live.with(|live| {
            let total_s = live.total_us as f64 / 1e6;
            let chart = charts::live(&engine.history.read(), Marks::of(live), total_s);
            vec![tiles(live), pictures(220.0, Link::None, vec![chart])]
        }))}
        <p class="more-link"><a class="button" href="#/run">"See this period live"</a></p>
    }
}

/// Findings that are already valid, even if the user has looked at the results many times.
#[component]
fn Safe(engine: Engine) -> impl IntoView {
    let claims = Memo::new(move |_| {
        engine.experiment.with(|e| {
            let progress = e.as_ref().and_then(|e| e.progress.as_ref())?;
            (!progress.claims.is_empty()).then(|| words::safe(progress))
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
                    <h2>"Certain so far " <MethodLink method=E_VALUES /></h2>
                    {lines}
                </section>
            }
        })
    }
}

/// The finished pairs.
#[component]
fn SoFar(engine: Engine) -> impl IntoView {
    let view = Memo::new_with_compare(
        move |_| engine.experiment.with(|e| e.as_ref()?.so_far.clone()),
        |old, new| {
            // Each period changes the experiment, but its pairs change only when one is over.
            let place = |view: Option<&Option<Arc<ExperimentView>>>| {
                view.and_then(Option::as_ref).map(Arc::as_ptr)
            };
            place(old) != place(new)
        },
    );
    plain(move || match view.get() {
        None => vec![hint("The first pair is running. Each finished pair appears here.")],
        Some(view) => {
            vec![periods(&view), hint("This may still be chance: the result says what is proven.")]
        }
    })
}

#[component]
fn Progress(engine: Engine) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == Status::Stopping);
    let text = Memo::new(move |_| {
        engine.experiment.with(|e| match e.as_ref() {
            Some(e) => e
                .progress
                .as_ref()
                .map_or_else(|| "Starting".into(), |p| words::progress(p, &e.variants)),
            None => String::new(),
        })
    });
    // The snapshot knows the current period better than the experiment's own progress.
    let within = move || {
        engine.live.with(|l| match l.phase {
            Phase::Starting => 0,
            Phase::Draining => l.total_us,
            _ => l.elapsed_us.min(l.total_us),
        })
    };
    let value_of = move |get: fn(&fwit_report::experiment::view::Progress, u64) -> u64| {
        let within = within();
        engine
            .experiment
            .with(|e| e.as_ref().and_then(|e| e.progress.as_ref()).map_or(0, |p| get(p, within)))
    };
    let share = Memo::new(move |_| {
        value_of(|p, within| {
            let done = p.elapsed_us.saturating_add(within);
            let all = p.elapsed_us.saturating_add(p.left_us);
            done.saturating_mul(1_000).checked_div(all).unwrap_or(0).min(1_000)
        })
    });
    let left = Memo::new(move |_| {
        let rest = value_of(|p, within| p.left_us.saturating_sub(within));
        if engine.is_simulated() {
            let elapsed_us = value_of(|p, within| p.elapsed_us.saturating_add(within));
            let total_us = elapsed_us.saturating_add(rest);
            let done = Done { elapsed_us, total_us, passed_s: engine.passed_s() };
            return simulated::left(done).unwrap_or_default();
        }
        if rest == 0 { String::new() } else { format!("about {} left", figure::clock(rest)) }
    });
    view! {
        <div class="progress">
            <progress
                max="1000"
                prop:value=move || share.get() as u32
                aria-label="Progress of the experiment"
            ></progress>
            <span class="progress-phase">
                {move || if stopping.get() { "stopping".to_string() } else { text.get() }}
            </span>
            <span class="progress-left">{left}</span>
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
