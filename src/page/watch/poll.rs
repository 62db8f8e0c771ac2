//! Polls the state of a run from `fwit run`, which serves this page.

use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use crate::browser::fetch::fetch_text;

/// The URL of the run's state, and the interval between requests for it.
const STATE_URL: &str = "watch.json";

const POLL_INTERVAL_MS: u32 = 1_000;

/// The CLI has exited if this many requests in a row fail.
const MAX_FAILED_POLLS: u32 = 5;

/// Enough for an hour of per-second data and a few thousand browsers.
const MAX_RESPONSE_BYTES: usize = 10_000_000;

/// Updates `state` until the view is gone, or until the CLI has exited, which sets `fetch_error`.
pub(super) async fn poll_state(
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
