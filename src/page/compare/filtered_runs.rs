//! Applies the filter bar and the pairs of operations to each compared run.

use std::sync::Arc;

use futures_util::future::join_all;
use fwit_analysis::run::select::{ComparedPart, RunSelection};
use leptos::prelude::*;

use crate::page::intervals::OpenedComparisonRuns;
use crate::page::latest::compute_latest;
use crate::page::state::{CurrentRoute, ResultFilters, RunLibrary};

#[derive(Clone, Copy)]
pub(super) struct FilteredRuns {
    /// The selected part of each run. Until the first one is computed, the whole runs.
    pub runs: RwSignal<OpenedComparisonRuns>,
    /// The selection that `runs` was computed for.
    pub selection: RwSignal<RunSelection>,
    /// Whether `runs` does not match the filter bar yet.
    pub is_outdated: Memo<bool>,
    /// Why the filter can't be applied.
    pub error: RwSignal<Option<String>>,
}

impl FilteredRuns {
    pub fn new(whole: OpenedComparisonRuns, filters: ResultFilters) -> FilteredRuns {
        let library = expect_context::<RunLibrary>();
        let route = expect_context::<CurrentRoute>();
        let runs = RwSignal::new(whole.clone());
        let selection = RwSignal::new(RunSelection::default());
        let error = RwSignal::new(None);
        let whole = StoredValue::new(whole);
        let requested = Memo::new(move |_| {
            let whole = whole.read_value();
            ComparedPart::new(
                whole.iter().map(|run| &run.view.file),
                filters.selection(),
                route.compared_runs().pairs,
            )
        });
        let is_outdated = compute_latest(requested, move |part| async move {
            let Some(whole) = whole.try_get_value() else { return };
            let result = extract_parts(library, &whole, &part).await;
            error.try_set(result.as_ref().err().cloned());
            selection.try_set(if result.is_ok() {
                part.selection
            } else {
                RunSelection::default()
            });
            let parts = result.unwrap_or(whole);
            let is_same = |old: &OpenedComparisonRuns| {
                old.iter().zip(parts.iter()).all(|(a, b)| Arc::ptr_eq(a, b))
            };
            if runs.try_with_untracked(is_same) == Some(false) {
                runs.set(parts);
            }
        });
        FilteredRuns { runs, selection, is_outdated, error }
    }
}

async fn extract_parts(
    library: RunLibrary,
    whole_runs: &OpenedComparisonRuns,
    part: &ComparedPart,
) -> Result<OpenedComparisonRuns, String> {
    // With all requests sent at once, the worker computes a part while the page reads the last one.
    let parts = whole_runs.iter().enumerate().map(async |(index, run)| {
        let mut part = part.clone();
        // The baseline keeps the names of its operations.
        part.aliases.retain(|_, _| index > 0);
        if part.is_whole(&run.view) {
            return Ok(run.clone());
        }
        library.analysis_client().extract_compared_part(run, part).await
    });
    join_all(parts).await.into_iter().collect::<Result<_, _>>().map(Arc::new)
}
