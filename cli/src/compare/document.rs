//! Builds the comparison of several runs.

use std::rc::Rc;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::run::compare::{RunComparison, build_run_comparison};
use fwit_analysis::run::intervals::{
    ComparisonIntervalsJob, PerSecondLatencies, add_intervals_to_comparison,
};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};

use crate::files::LoadedRun;

pub fn build_document(runs: &[LoadedRun], grouping: &Grouping) -> Document {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let names = grouping.run_names(&views);
    let comparison = if grouping.is_by_single_run {
        compare_with_confidence_intervals(runs, &names)
    } else {
        build_run_comparison(&views, &names, Measure::Cluster)
    };
    let styles = RunStyle::for_names(&names);
    comparison_document(ComparisonInput {
        comparison: &comparison,
        runs: &views,
        whole_runs: &views,
        styles: &styles,
        intervals: None,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(grouping),
        tabs: BuiltTabs::All,
    })
}

pub fn compare_with_confidence_intervals(runs: &[LoadedRun], names: &[String]) -> RunComparison {
    let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
    let mut comparison = build_run_comparison(&views, names, Measure::Cluster);
    let measure = comparison.measure;
    let seconds =
        runs.iter().map(|run| Rc::new(PerSecondLatencies::from_run(&run.file, measure))).collect();
    let mut job = ComparisonIntervalsJob::new(seconds, measure);
    while job.process_next_run() {}
    let control = comparison.control.clone();
    add_intervals_to_comparison(&mut comparison, &job.into_results(), control);
    comparison
}
