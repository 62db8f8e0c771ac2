//! The view of a run that other browsers execute.

use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use fwit_view_model::document::watch::watch_document;
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use super::blocks::DocumentInteraction;
use super::frame::{FrameParts, render_frame};
use crate::browser::fetch::fetch_text;

/// Polls and shows the run's state until the CLI exits.
#[component]
pub fn WatchView() -> impl IntoView {
    let state = RwSignal::new(None::<RemoteProgressWithHistory>);
    let fetch_error = RwSignal::new(None::<String>);
    leptos::task::spawn_local(poll_state(state, fetch_error));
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
    let permille = move || {
        let now = &watched.read().now;
        (1_000 * now.elapsed.min(now.total).0).checked_div(now.total.0).unwrap_or(0) as u32
    };
    let source = Callback::new(move |tabs| watch_document(&watched.read(), is_over, tabs));
    let actions = view! { <div class="progress"><progress max="1000" prop:value=permille aria-label="Progress"></progress></div> };
    let parts =
        FrameParts { lead: None, keys: None, actions: actions.into_any(), filters: ().into_any() };
    let frame = render_frame(
        source,
        super::state::ResultFilters::unset(),
        DocumentInteraction::default(),
        parts,
    );
    view! { <article class="frame">{frame}</article> }
}

/// The URL of the run's state, and the interval between requests for it.
const STATE_URL: &str = "watch.json";

const POLL_INTERVAL_MS: u32 = 1_000;

/// The CLI has exited if this many requests in a row fail.
const MAX_FAILED_POLLS: u32 = 5;

/// Enough for an hour of per-second data and a few thousand browsers.
const MAX_RESPONSE_BYTES: usize = 10_000_000;

/// Updates `state` until the view is gone, or until the CLI has exited, which sets `fetch_error`.
async fn poll_state(
    state: RwSignal<Option<RemoteProgressWithHistory>>,
    fetch_error: RwSignal<Option<String>>,
) {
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
}
