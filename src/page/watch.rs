//! Watches a run that other browsers execute. `fwit run` serves this page and reports the run's
//! state to it.

use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use super::blocks::render_plain_blocks;
use crate::browser::fetch::fetch_text;
use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use fwit_view_model::charts::{self, TimelineMarks};
use fwit_view_model::document::{
    Block, ChartSync, DocumentTable, MetricTile, TableCell, charts_block, number_column,
    text_column,
};
use fwit_view_model::page::watch::{
    WATCH_HEADINGS, progress_cells, progress_label, watched_browser_rows,
};
use fwit_view_model::tone::ColorTone;

/// The URL of the run's state, and the interval between requests for it.
const STATE_URL: &str = "watch.json";
const POLL_INTERVAL_MS: u32 = 1_000;
/// The CLI has exited if this many requests in a row fail.
const MAX_FAILED_POLLS: u32 = 5;
/// Enough for an hour of per-second data and a few thousand browsers.
const MAX_RESPONSE_BYTES: usize = 10_000_000;

/// Polls and shows the run's state until the CLI exits.
#[component]
pub fn WatchView() -> impl IntoView {
    let (state, fetch_error) =
        (RwSignal::new(None::<RemoteProgressWithHistory>), RwSignal::new(None::<String>));
    leptos::task::spawn_local(async move {
        let mut failed_polls = 0;
        loop {
            let text = fetch_text(STATE_URL, MAX_RESPONSE_BYTES).await;
            let update = text.and_then(|text| {
                fwit_plan::json::parse_json::<RemoteProgressWithHistory>(text.as_bytes())
                    .map_err(|e| e.to_string())
            });
            failed_polls = if update.is_ok() { 0 } else { failed_polls + 1 };
            // `try_set` returns the value if the view no longer exists.
            let is_over = match update {
                Ok(update) => state.try_set(Some(update)).is_some(),
                Err(_) if failed_polls < MAX_FAILED_POLLS => state.is_disposed(),
                Err(reason) => {
                    fetch_error.try_set(Some(reason));
                    true
                }
            };
            if is_over {
                break;
            }
            TimeoutFuture::new(POLL_INTERVAL_MS).await;
        }
    });
    let is_known = Memo::new(move |_| state.with(Option::is_some));
    move || match (is_known.get(), fetch_error.get()) {
        (false, None) => view! { <p class="hint">"Looking for the run."</p> }.into_any(),
        (false, Some(reason)) => view! { <NoWatchedRunMessage reason /> }.into_any(),
        (true, fetch_error) => {
            let watched = Signal::derive(move || state.get().unwrap_or_default());
            view! { <WatchedRunView watched is_over=fetch_error.is_some() /> }.into_any()
        }
    }
}

#[component]
fn NoWatchedRunMessage(reason: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"No run in other browsers to show"</h1>
            <p>
                "A run is shown here while " <code>"fwit run PLAN --browsers 8"</code>
                " runs it, at the address that it prints."
            </p>
            <p class="hint">{reason}</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn WatchedRunView(watched: Signal<RemoteProgressWithHistory>, is_over: bool) -> impl IntoView {
    let text_of = move |text: fn(&RemoteProgressWithHistory) -> String| {
        Signal::derive(move || watched.with(text))
    };
    let progress_permille = Memo::new(move |_| {
        watched.with(|w| {
            (1_000 * w.now.elapsed.min(w.now.total).0).checked_div(w.now.total.0).unwrap_or(0)
        })
    });
    view! {
        <div class="view-head">
            <h1>{text_of(|w| w.name.clone())}</h1>
            <p class="lead">
                {text_of(|w| match w.now.browsers.len() {
                    1 => "One browser runs it.".into(),
                    n => format!("{n} browsers run it together."),
                })}
            </p>
        </div>
        {is_over
            .then(|| {
                view! {
                    <p class="note" role="status">
                        "fwit no longer sends updates: the run is over, or was ended. It is saved where \
                         fwit was started; its file can be dropped here."
                    </p>
                }
            })}
        <div class="progress">
            <progress
                max="1000"
                prop:value=move || progress_permille.get() as u32
                aria-label="Progress of the run"
            ></progress>
            <span>{text_of(|w| progress_label(&w.now))}</span>
        </div>
        {render_plain_blocks(move || watched.with(watched_run_blocks))}
    }
}

fn watched_run_blocks(watched: &RemoteProgressWithHistory) -> Vec<Block> {
    let [answers, rate, errors, p50, p99, in_flight] = progress_cells(&watched.now.sum);
    let tile = |name, value, unit| MetricTile {
        name,
        value,
        unit,
        note: String::new(),
        tone: ColorTone::Plain,
    };
    let tiles = vec![
        MetricTile {
            note: format!("{answers} successful requests"),
            ..tile("Throughput", rate, "/s")
        },
        tile("p50 latency", p50, "ms"),
        tile("p99 latency", p99, "ms"),
        tile("Errors", errors, ""),
        tile("In flight", in_flight, ""),
    ];
    let (seconds, marks) = (&watched.seconds, TimelineMarks::default());
    let charts = [
        charts::live_throughput_chart(seconds, marks, 0.0),
        charts::concurrency_chart(seconds, marks),
    ];
    let heads =
        ["browser", "state"].map(text_column).into_iter().chain(WATCH_HEADINGS.map(number_column));
    let rows = watched_browser_rows(&watched.now).into_iter().map(|browser| {
        let state = TableCell::with_tone(
            browser.status,
            if browser.is_warning { ColorTone::Bad } else { ColorTone::Plain },
        );
        [browser.name.into(), state].into_iter().chain(browser.cells.map(TableCell::from)).collect()
    });
    let table = DocumentTable::new("Browsers", heads.collect(), rows.collect());
    vec![
        Block::Tiles(tiles),
        charts_block(220.0, ChartSync::None, charts.into()),
        table.into_block(),
    ]
}
