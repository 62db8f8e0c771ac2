//! Serves the progress of a run in browsers, for the page that watches it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use axum::Router;
use axum::http::header;
use axum::routing::get;
use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use fwit_quantities::units::Micros;
use fwit_webdriver::RemoteProgressSnapshot;

/// The state of a run for the page, which reads it from `watch.json`. Clones share it.
#[derive(Clone, Debug)]
pub struct SharedWatchedRun {
    start: Instant,
    watched: Arc<Mutex<RemoteProgressWithHistory>>,
}

impl SharedWatchedRun {
    /// The state of a run whose plan has this name.
    pub fn new(name: &str) -> SharedWatchedRun {
        SharedWatchedRun {
            start: Instant::now(),
            watched: Arc::new(Mutex::new(RemoteProgressWithHistory::new(name))),
        }
    }

    pub fn update(&self, status: &RemoteProgressSnapshot) {
        let elapsed = Micros(u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX));
        self.watched.lock().unwrap_or_else(PoisonError::into_inner).update(status, elapsed);
    }

    /// The router that serves `watch.json`.
    pub fn watch_json_router(&self) -> Router {
        let watched = self.watched.clone();
        let handler = async move || {
            let text = fwit_plan::json::to_compact_string(
                &*watched.lock().unwrap_or_else(PoisonError::into_inner),
            );
            ([(header::CONTENT_TYPE, "application/json")], text)
        };
        Router::new().route("/watch.json", get(handler))
    }
}
