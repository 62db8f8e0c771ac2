//! Compares whole runs outside of the comparison view, with the result that it would show.

use std::sync::Arc;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::run::compare::{RunComparison, build_run_comparison};
use fwit_analysis::run::intervals::{ComparisonIntervals, add_intervals_to_comparison};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::view_state::ResultTab;
use fwit_worker_protocol::OpenedRun;

use super::intervals::control_from_saved_run;
use super::state::RunLibrary;

/// The comparison of whole runs with its final confidence intervals, as its view ends up showing it.
pub async fn compare_with_intervals(
    library: RunLibrary,
    runs: &[Arc<OpenedRun>],
    names: &[String],
) -> Result<(RunComparison, Arc<ComparisonIntervals>), String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let mut comparison = build_run_comparison(&views, names, Measure::Cluster);
    let mut control = comparison.control.clone();
    let mut all = runs.to_vec();
    if control.is_none()
        && let Some(run) = library.find_run_with_same_settings(runs).await
    {
        control = Some(control_from_saved_run(&run));
        all.push(run);
    }
    let intervals = library.compute_final_intervals(all, comparison.measure).await?;
    add_intervals_to_comparison(&mut comparison, &intervals, control);
    Ok((comparison, intervals))
}

/// The document with the summary of whole runs, as their comparison shows it without any filter.
pub fn summary_document(
    comparison: &RunComparison,
    intervals: Option<&ComparisonIntervals>,
    views: &[&RunView],
    styles: &[RunStyle],
    grouping: &Grouping,
) -> Document {
    comparison_document(ComparisonInput {
        comparison,
        runs: views,
        whole_runs: views,
        styles,
        intervals,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(grouping),
        tabs: BuiltTabs::Only(ResultTab::Summary),
    })
}
