//! A run in other browsers. `fwit run` serves this page and reports the run's state to it.

use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use super::blocks::plain;
use crate::browser::links::fetch_text;
use fwit_present::charts::{self, Marks};
use fwit_present::document::{Block, Cell, Link, Table, Tile, Tone, number, pictures, words};
use fwit_present::watch::{HEADS, cells, place, rows};
use fwit_report::run::watch::Watched;

/// The address of the state, and the time between two requests, ms.
const ADDRESS: &str = "watch.json";
const EVERY_MS: u32 = 1_000;
/// Maximum size of a response: an hour of seconds and some thousands of browsers.
const BYTES_MAX: usize = 10_000_000;

/// Shows the current state until the program ends.
#[component]
pub fn WatchView() -> impl IntoView {
    let (seen, silent) = (RwSignal::new(None::<Watched>), RwSignal::new(None::<String>));
    leptos::task::spawn_local(async move {
        loop {
            let text = fetch_text(ADDRESS, BYTES_MAX).await;
            let news = text.and_then(|text| {
                fwit_model::json::read::<Watched>(text.as_bytes()).map_err(|e| e.to_string())
            });
            // `try_set` returns the value if the view no longer exists.
            let is_over = match news {
                Ok(news) => seen.try_set(Some(news)).is_some(),
                Err(why) => {
                    silent.try_set(Some(why));
                    true
                }
            };
            if is_over {
                break;
            }
            TimeoutFuture::new(EVERY_MS).await;
        }
    });
    let is_known = Memo::new(move |_| seen.with(Option::is_some));
    move || match (is_known.get(), silent.get()) {
        (false, None) => view! { <p class="hint">"Looking for the run."</p> }.into_any(),
        (false, Some(why)) => view! { <Nothing why /> }.into_any(),
        (true, silent) => {
            let watched = Signal::derive(move || seen.get().unwrap_or_default());
            view! { <Under watched is_over=silent.is_some() /> }.into_any()
        }
    }
}

#[component]
fn Nothing(why: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"No run in other browsers to show"</h1>
            <p>
                "A run is shown here while " <code>"fwit run PLAN --browsers 8"</code>
                " runs it, at the address that it prints."
            </p>
            <p class="hint">{why}</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn Under(watched: Signal<Watched>, is_over: bool) -> impl IntoView {
    let text_of = move |text: fn(&Watched) -> String| Signal::derive(move || watched.with(text));
    let share = Memo::new(move |_| {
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
                prop:value=move || share.get() as u32
                aria-label="Progress of the run"
            ></progress>
            <span>{text_of(|w| place(&w.now))}</span>
        </div>
        {plain(move || watched.with(numbers))}
    }
}

fn numbers(watched: &Watched) -> Vec<Block> {
    let [answers, rate, errors, p50, p99, in_flight] = cells(&watched.now.sum);
    let tile =
        |name, value, unit| Tile { name, value, unit, note: String::new(), tone: Tone::Plain };
    let tiles = vec![
        Tile { note: format!("{answers} answers"), ..tile("Throughput", rate, "/s") },
        tile("p50 latency", p50, "ms"),
        tile("p99 latency", p99, "ms"),
        tile("Errors", errors, ""),
        tile("In flight", in_flight, ""),
    ];
    let charts = [charts::throughput, charts::concurrency]
        .map(|chart| chart(&watched.seconds, Marks::default()));
    let heads = ["browser", "state"].map(words).into_iter().chain(HEADS.map(number));
    let rows = rows(&watched.now).into_iter().map(|browser| {
        let state = Cell::toned(browser.says, if browser.doubt { Tone::Bad } else { Tone::Plain });
        [browser.name.into(), state].into_iter().chain(browser.cells.map(Cell::from)).collect()
    });
    let table = Table::new("Browsers", heads.collect(), rows.collect());
    vec![Block::Tiles(tiles), pictures(220.0, Link::None, charts.into()), table.block()]
}
