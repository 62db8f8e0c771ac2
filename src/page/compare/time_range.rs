//! Selects what is compared of each run: the time range that the time charts show, with paired
//! operations renamed as in the baseline.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::intervals::OpenedComparisonRuns;
use crate::page::state::{CurrentRoute, RunLibrary};
use fwit_analysis::run::operation_aliases::{OperationAliases, applicable_aliases};
use fwit_analysis::run::select::RunSelection;
use fwit_view_model::run::selection::round_out_to_seconds;

/// The runs of a comparison, restricted to a common time range.
#[derive(Clone, Copy)]
pub(super) struct RunsInTimeRange {
    /// The charts' time range in seconds since the end of each run's warm-up. `None` for the whole
    /// runs.
    pub time_range: RwSignal<Option<[f64; 2]>>,
    /// The whole runs, or this time range of each.
    pub runs: RwSignal<OpenedComparisonRuns>,
    /// The range of seconds that `runs` covers, if they are not the whole runs.
    pub seconds: RwSignal<Option<(u32, u32)>>,
    /// Why the time range can't be compared.
    pub error: RwSignal<Option<String>>,
}

impl RunsInTimeRange {
    /// Compares the whole runs until the user selects a time range.
    pub fn new(whole: OpenedComparisonRuns) -> RunsInTimeRange {
        let compared = RunsInTimeRange {
            time_range: RwSignal::new(None),
            runs: RwSignal::new(whole.clone()),
            seconds: RwSignal::new(None),
            error: RwSignal::new(None),
        };
        let library = expect_context::<RunLibrary>();
        let route = expect_context::<CurrentRoute>();
        let requested = Memo::new(move |_| {
            (compared.time_range.get().map(round_out_to_seconds), route.compared_runs().pairs)
        });
        // What `runs` was computed for, and whether a computation is in progress.
        let (computed_for, busy) =
            (StoredValue::new((None, OperationAliases::new())), StoredValue::new(false));
        Effect::new(move |_| {
            requested.track();
            // Compute one range at a time. When it is done, continue with the range that is
            // selected by then.
            if busy.get_value() {
                return;
            }
            busy.set_value(true);
            let whole = whole.clone();
            leptos::task::spawn_local(async move {
                while let Some((seconds, pairs)) = requested.try_get_untracked()
                    && computed_for.try_with_value(|computed_for| {
                        (computed_for.0, &computed_for.1) != (seconds, &pairs)
                    }) == Some(true)
                {
                    let (runs, compared_seconds, error_message) =
                        match slice_runs_and_rename_operations(library, &whole, seconds, &pairs)
                            .await
                        {
                            Ok(runs) => (runs, seconds, None),
                            Err(error) => (whole.clone(), None, Some(error)),
                        };
                    compared.error.try_set(error_message);
                    compared.seconds.try_set(compared_seconds);
                    compared.runs.try_set(runs);
                    computed_for.try_set_value((seconds, pairs));
                }
                busy.try_set_value(false);
            });
        });
        compared
    }
}

/// Restricts each run to these seconds, counted from the end of its warm-up, and renames paired
/// operations.
async fn slice_runs_and_rename_operations(
    library: RunLibrary,
    whole_runs: &OpenedComparisonRuns,
    seconds: Option<(u32, u32)>,
    aliases: &OperationAliases,
) -> Result<OpenedComparisonRuns, String> {
    let (analysis, mut parts) = (library.analysis_client(), whole_runs.to_vec());
    for (index, run) in parts.iter_mut().enumerate() {
        if let Some((from, to)) = seconds {
            let first = run.view.file.window.warmup_s.ceil() as u32;
            let selection = RunSelection {
                seconds: Some((first + from, first + to)),
                ..RunSelection::default()
            };
            *run = analysis.slice_run(run, selection).await?;
        }
        if index > 0 && !applicable_aliases(aliases, &run.view.op_names()).is_empty() {
            *run = analysis.rename_paired_operations(run, aliases.clone()).await?;
        }
    }
    Ok(Arc::new(parts))
}
