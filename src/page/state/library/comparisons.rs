//! Confidence intervals of separate runs, with a cache, and the search for a control run.

use std::sync::Arc;

use fwit_analysis::run::intervals::{ComparisonIntervals, have_same_settings, settings_hash};
use fwit_analysis::run::view::Measure;
use fwit_view_model::library::nearest_run_with_settings_hash;
use fwit_worker_protocol::{OpenedRun, RunKey};
use leptos::prelude::*;

use super::{MAX_CACHED_ITEMS, RunLibrary};
use crate::page::state::{ComparisonHandle, ComparisonUpdate};

impl RunLibrary {
    /// Like the analysis client's `compare_separate_runs`, but reuses a cached result.
    pub fn compare_separate_runs(
        self,
        runs: Vec<Arc<OpenedRun>>,
        measure: Measure,
        on_update: impl Fn(ComparisonUpdate) + 'static,
    ) -> Result<ComparisonHandle, String> {
        let ids: Vec<RunKey> = runs.iter().map(|run| RunKey::from_run(run)).collect();
        let (analysis, cached) = self.inner.with_value(|inner| {
            let cached =
                inner.comparisons.iter().find(|(keys, c)| *keys == ids && c.measure == measure);
            (inner.analysis.clone(), cached.map(|(_, c)| c.clone()))
        });
        if let Some(cached) = cached {
            on_update(ComparisonUpdate::Intervals(cached, true));
            return Ok(analysis.noop_comparison_handle());
        }
        analysis.compare_separate_runs(runs, measure, move |update| {
            if let ComparisonUpdate::Intervals(intervals, true) = &update {
                self.inner.try_update_value(|inner| {
                    inner.comparisons.push_back((ids.clone(), intervals.clone()));
                    if inner.comparisons.len() > MAX_CACHED_ITEMS {
                        inner.comparisons.pop_front();
                    }
                });
            }
            on_update(update);
        })
    }

    /// Computes the confidence intervals of separate runs, and waits for the final result.
    ///
    /// # Errors
    /// If the worker cannot be started, or a run cannot be read.
    pub async fn compute_final_intervals(
        self,
        runs: Vec<Arc<OpenedRun>>,
        measure: Measure,
    ) -> Result<Arc<ComparisonIntervals>, String> {
        let (send, receive) = futures_channel::oneshot::channel();
        let send = std::cell::RefCell::new(Some(send));
        let _pending = self.compare_separate_runs(runs, measure, move |update| {
            let result = match update {
                ComparisonUpdate::Intervals(intervals, true) => Ok(intervals),
                ComparisonUpdate::Failed(error) => Err(error),
                ComparisonUpdate::Intervals(..) | ComparisonUpdate::Progress(_) => return,
            };
            if let Some(send) = send.borrow_mut().take() {
                // The caller may no longer wait.
                let _ = send.send(result);
            }
        })?;
        receive
            .await
            .unwrap_or_else(|_| Err("The worker that compares runs stopped. Try again.".into()))
    }

    /// Finds another saved run with the same settings as the first of these runs. It shows how much
    /// the results vary when nothing changes.
    pub async fn find_run_with_same_settings(
        self,
        runs: &[Arc<OpenedRun>],
    ) -> Option<Arc<OpenedRun>> {
        let first = &runs.first()?.view;
        self.ensure_cards_loaded().await;
        let key = settings_hash(&first.file.plan);
        let others: Vec<&str> = runs.iter().map(|r| r.view.file.id.as_str()).collect();
        let id = self.cards.with_untracked(|cards| {
            nearest_run_with_settings_hash(cards.as_deref()?, key, &others, &first.file.started_at)
        })?;
        let run = self.open_run(&id).await.ok()?;
        have_same_settings(&first.file.plan, &run.view.file.plan).then_some(run)
    }
}
