//! Confidence intervals of separate runs, with a cache.

use std::sync::Arc;

use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::Measure;
use fwit_worker_protocol::{OpenedRun, RunKey};
use leptos::prelude::*;

use super::RunLibrary;
use super::open::MAX_CACHED_ITEMS;
use crate::page::state::{ComparisonHandle, ComparisonUpdate};

pub(super) struct CachedComparison {
    runs: Vec<RunKey>,
    intervals: Arc<ComparisonIntervals>,
}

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
            let cached = inner
                .comparisons
                .iter()
                .find(|cached| cached.runs == ids && cached.intervals.measure == measure);
            (inner.analysis.clone(), cached.map(|cached| cached.intervals.clone()))
        });
        if let Some(cached) = cached {
            on_update(ComparisonUpdate::Intervals { intervals: cached, is_final: true });
            return Ok(analysis.noop_comparison_handle());
        }
        analysis.compare_separate_runs(runs, measure, move |update| {
            if let ComparisonUpdate::Intervals { intervals, is_final: true } = &update {
                self.inner.try_update_value(|inner| {
                    inner.comparisons.push_back(CachedComparison {
                        runs: ids.clone(),
                        intervals: intervals.clone(),
                    });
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
                ComparisonUpdate::Intervals { intervals, is_final: true } => Ok(intervals),
                ComparisonUpdate::Failed(error) => Err(error),
                ComparisonUpdate::Intervals { .. } | ComparisonUpdate::Progress(_) => return,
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
}
