//! Computes the view of a run from its file.

mod count_warnings;
mod distributions;
mod last_hops;
mod reported;
mod rows;
mod seconds;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::leadership::LeadershipHistory;
use fwit_run_file::measurements::Measurements;
use fwit_stats::sparse::SparseHistogram;

use self::count_warnings::list_count_warnings;
use self::distributions::{build_log_histograms, percentile_curves};
use self::last_hops::with_last_hops_of_older_file;
pub use self::rows::build_stats_row;
use self::rows::{measured_row, summarize_operation_kind};
use self::seconds::series_by_operation;
pub use self::seconds::{build_live_second_view, build_second_view};
pub(super) use super::row_figures::rate_per_second;
pub use super::row_figures::{summarize_histogram, summarize_with_censored};
use super::selection::RunSelection;
use super::time_buckets::{BucketGrid, build_time_buckets};
use super::view::{ClientOpStats, Measure, RunView, VirtualClientView};
use super::{headline_warnings, heat_map};

/// Computes the view of a run.
pub fn build_run_view(file: &RunFile) -> RunView {
    let measured = Measurements::from_run(file);
    let (view, times) = build_overview(file, &measured, &Measure::ALL);
    let used = &view.ops;
    let nodes = node_names(file);
    let cells = used.iter().flat_map(|(op, _)| {
        nodes.iter().map(|node| measured_row(file, &measured, &Measure::ALL, Some(op), Some(node)))
    });
    let mut view = RunView {
        intervals: super::intervals::single_run_intervals(file, &times),
        by_op_node: cells.filter(|row| row.issued > 0).collect(),
        op_seconds: series_by_operation(file, used),
        histograms: build_log_histograms(&measured, used),
        heat: heat_map::build_heat_map(file, &times),
        ..view
    };
    add_percentile_curves(file, &measured, &mut view);
    super::exact_figures::apply_exact_figures(file, &mut view);
    view
}

/// Computes only what a result's first screen shows, so that a link's first chart needs less code
/// and time.
pub fn build_first_screen_view(file: &RunFile, measure: Measure) -> RunView {
    let measured = Measurements::from_run(file);
    let mut measures = vec![Measure::Cluster, measure];
    measures.dedup();
    let (mut view, _) = build_overview(file, &measured, &measures);
    if view.seconds.is_empty() {
        add_percentile_curves(file, &measured, &mut view);
    }
    super::exact_figures::apply_exact_figures(file, &mut view);
    view
}

/// Computes only what a comparison shows of a part of a run.
pub(super) fn build_compared_view(file: &RunFile) -> RunView {
    let measured = Measurements::from_run(file);
    let (mut view, _) = build_overview(file, &measured, &Measure::ALL);
    view.histograms = build_log_histograms(&measured, &[]);
    [view.cluster_curves, view.response_curves] = [Measure::Cluster, Measure::Response]
        .map(|measure| percentile_curves(file, &measured, measure, &[], &[]));
    super::exact_figures::apply_exact_figures(file, &mut view);
    view
}

fn node_names(file: &RunFile) -> Vec<&str> {
    file.nodes.iter().map(|node| node.name.as_str()).collect()
}

fn add_percentile_curves(file: &RunFile, measured: &Measurements, view: &mut RunView) {
    [view.cluster_curves, view.response_curves] = [Measure::Cluster, Measure::Response]
        .map(|measure| percentile_curves(file, measured, measure, &view.ops, &node_names(file)));
}

/// Also returns the cluster latencies of each second.
fn build_overview(
    file: &RunFile,
    measured: &Measurements,
    measures: &[Measure],
) -> (RunView, Vec<SparseHistogram>) {
    let used = used_operations(file);
    let row =
        |op: Option<&str>, node: Option<&str>| measured_row(file, measured, measures, op, node);
    let nodes = node_names(file);
    let total = row(None, None);
    let headlines = headline_warnings::run_headline_warnings(file, &total);
    let sums: Vec<OperationSecondStats> =
        file.series.seconds.iter().map(PerSecondRecord::sum_over_operations).collect();
    let seconds =
        file.series.seconds.iter().zip(&sums).map(|(cell, sum)| build_second_view(cell, sum));
    let seconds = seconds.collect();
    let times: Vec<SparseHistogram> = sums.into_iter().map(|sum| sum.cluster).collect();
    // Otherwise the figures of reads and writes would be guesses.
    let has_kinds =
        !file.operations.iter().any(|op| op.is_kind_unknown && file.totals.contains_key(&op.name));
    let view = RunView {
        by_kind: [OperationKind::Read, OperationKind::Write]
            .map(|kind| (kind, summarize_operation_kind(measured, &used, kind)))
            .into_iter()
            .filter(|(_, summary)| has_kinds && summary.count_including_censored() > 0)
            .collect(),
        total,
        by_op: used.iter().map(|(op, _)| row(Some(op), None)).collect(),
        flows: super::flows::build_flow_rows(file),
        by_node: with_last_hops_of_older_file(
            file,
            nodes.iter().map(|node| row(None, Some(node))).collect(),
        ),
        buckets: build_time_buckets(
            file,
            &RunSelection::default(),
            BucketGrid::for_run(file, &RunSelection::default()),
        ),
        outages: super::outages::find_outages(file),
        faults: super::fault_phases::list_fault_phases(file, &RunSelection::default()),
        seconds,
        headlines,
        common_page: crate::checks::describe_common_page(file),
        inconclusive_reason: super::useless_responses::describe_useless_operation(file),
        clients: build_client_views(file, &used),
        latency_groups: super::latency_groups::latency_groups_of_run(file),
        event_impacts: super::event_impact::compute_event_impacts(file),
        ops: used,
        warnings: list_count_warnings(file),
        ..RunView::new(file_for_view(file))
    };
    (view, times)
}

/// The operations that have a weight in the mix, or requests.
fn used_operations(file: &RunFile) -> Vec<(String, OperationKind)> {
    let is_used = |op: &String| {
        file.plan.mix.get(op).is_some_and(|weight| *weight > 0)
            || file.totals.get(op).is_some_and(|counts| counts.issued > 0)
    };
    let used = file.operations.iter().filter(|op| is_used(&op.name));
    used.map(|op| (op.name.clone(), op.kind)).collect()
}

/// The run without its measurements, but with the checks and write gaps that follow from them.
fn file_for_view(file: &RunFile) -> RunFile {
    RunFile {
        checks: crate::checks::evaluate_checks(file),
        leadership: file.leadership.clone().map(|history| LeadershipHistory {
            gaps: super::outages::write_gaps_of_cluster(file),
            ..history
        }),
        ..file.without_measurements()
    }
}

fn build_client_views(file: &RunFile, ops: &[(String, OperationKind)]) -> Vec<VirtualClientView> {
    let client = |e: &fwit_run_file::format::ClientRecord| VirtualClientView {
        name: e.name.clone(),
        home: e.home.clone(),
        sticky_node: e.sticky_node.clone(),
        ops: ops
            .iter()
            .map(|(op, _)| {
                e.ops.get(op).map_or_else(ClientOpStats::default, |o| ClientOpStats {
                    count: o.count,
                    mean_us: o.mean_us,
                    sd_us: o.sd_us,
                })
            })
            .collect(),
        errors: e.errors,
    };
    file.clients.iter().map(client).collect()
}
