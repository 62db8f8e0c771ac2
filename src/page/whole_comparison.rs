//! Compares whole runs outside of the comparison view, with the result that it would show.

use std::sync::Arc;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::run::compare::{ControlRun, compared_measure, find_control_run};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::view_state::ResultTab;
use fwit_worker_protocol::OpenedRun;

use super::intervals::control_from_saved_run;
use super::state::RunLibrary;

/// The final confidence intervals of whole runs, and the control run among them.
pub async fn compute_intervals(
    library: RunLibrary,
    runs: &[Arc<OpenedRun>],
) -> Result<(Arc<ComparisonIntervals>, Option<ControlRun>), String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let mut control = find_control_run(&views);
    let mut all = runs.to_vec();
    if control.is_none()
        && let Some(run) = library.find_run_with_same_settings(runs).await
    {
        control = Some(control_from_saved_run(&run));
        all.push(run);
    }
    let measure = compared_measure(&views, Measure::Cluster);
    Ok((library.compute_final_intervals(all, measure).await?, control))
}

/// The document with the summary of whole runs, as their comparison shows it without any filter.
pub fn summary_document(
    intervals: Option<&ComparisonIntervals>,
    views: &[&RunView],
    styles: &[RunStyle],
    grouping: &Grouping,
) -> Document {
    comparison_document(ComparisonInput {
        measure: Measure::Cluster,
        runs: views,
        whole_runs: views,
        styles,
        intervals,
        control: None,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(grouping),
        tabs: BuiltTabs::Only(ResultTab::Summary),
    })
}
