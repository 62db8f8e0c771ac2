//! Computes the view of a run from its file.

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::histogram_codec::{self, round_to_three_decimals};
use fwit_run_file::import_source::ReportedSummary;
use fwit_run_file::leadership::LeadershipHistory;
use fwit_run_file::measurements::{Measurements, RunPhase};
use fwit_stats::histogram::quantile_curve;
use fwit_stats::sparse::SparseHistogram;

use super::find_problems::find_problems;
use super::heat_map::{self, build_log_histogram};
use super::rough_percentiles::RoughPercentiles;
use super::selection::RunSelection;
use super::time_buckets::{BucketGrid, build_time_buckets};
use super::view::{
    ClientGroups, ClientOpStats, KindDistribution, LatencyBreakdown, LatencyPercentileCurve,
    LatencySummary, LogHistogram, Measure, OpSeries, PerSecondView, RunView, StatsRow,
    VirtualClientView,
};
use crate::judgement::Scope;

pub(super) use super::row_figures::rate_per_second;
pub use super::row_figures::{summarize_histogram, summarize_with_censored};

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
        distributions_by_kind: build_kind_distributions(&measured, &view),
        heat: heat_map::build_heat_map(file, &times),
        rough_percentiles: find_rough_percentiles(file, &measured, &view),
        ..view
    };
    add_percentile_curves(file, &measured, &mut view);
    add_sample(file, &measured, &mut view);
    super::exact_figures::apply_exact_figures(file, &mut view);
    view
}

/// A link has no sample, but the explanations that its sender had.
fn add_sample(file: &RunFile, measured: &Measurements, view: &mut RunView) {
    if !file.sample.is_empty() {
        view.file.explanations = super::explain::explain_run(file, measured);
        view.file.sample.clone_from(&file.sample);
    }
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
    view.rough_percentiles = find_rough_percentiles(file, &measured, &view);
    view.distributions_by_kind = build_kind_distributions(&measured, &view);
    [view.cluster_curves, view.response_curves] = [Measure::Cluster, Measure::Response]
        .map(|measure| percentile_curves(file, &measured, measure, &[], &[]));
    add_sample(file, &measured, &mut view);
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
    let used = Vec::from_iter(file.used_operations().map(|op| (op.name.clone(), op.kind)));
    let row =
        |op: Option<&str>, node: Option<&str>| measured_row(file, measured, measures, op, node);
    let nodes = node_names(file);
    let total = row(None, None);
    let outages = super::outages::find_outages(file);
    let problems = find_problems(file, &total, &outages);
    let sums: Vec<OperationSecondStats> =
        file.series.seconds.iter().map(PerSecondRecord::sum_over_operations).collect();
    let seconds =
        file.series.seconds.iter().zip(&sums).map(|(cell, sum)| build_second_view(cell, sum));
    let seconds = seconds.collect();
    let times: Vec<SparseHistogram> = sums.into_iter().map(|sum| sum.cluster).collect();
    // Otherwise the figures of reads and writes would be guesses.
    let has_kinds =
        !file.operations.iter().any(|op| op.is_kind_unknown && file.totals.contains_key(&op.name));
    let by_op = Vec::from_iter(used.iter().map(|(op, _)| row(Some(op), None)));
    let mut view = RunView {
        reads_by_node: summarize_reads_by_node(measured, &used, file),
        by_kind: if has_kinds { summarize_kinds(measured, &used) } else { Vec::new() },
        total,
        flow_steps: super::flows::build_step_rows(file, &by_op),
        by_op,
        flows: super::flows::build_flow_rows(file),
        by_node: nodes.iter().map(|node| row(None, Some(node))).collect(),
        buckets: build_time_buckets(
            file,
            &RunSelection::default(),
            BucketGrid::for_run(file, &RunSelection::default()),
        ),
        outages,
        silent_nodes: super::silent_nodes::SilentNodes::find(file),
        faults: super::fault_phases::list_fault_phases(file, &RunSelection::default()),
        stages: super::stages::StageResults::from_run(file),
        seconds,
        problems,
        common_page: crate::checks::describe_common_page(file),
        inconclusive_reason: super::useless_responses::describe_useless_operation(file),
        clients: build_client_views(file, &used),

        event_impacts: super::event_impact::compute_event_impacts(file),
        ops: used,
        warnings: list_count_warnings(file),
        ..RunView::new(file_for_view(file))
    };
    view.client_groups = ClientGroups::from_run(file, view.is_steady());
    view.latency_groups = super::latency_groups::latency_groups_of_run(file, &view.client_groups);
    (view, times)
}

fn find_rough_percentiles(
    file: &RunFile,
    measured: &Measurements,
    view: &RunView,
) -> RoughPercentiles {
    let mut rough = RoughPercentiles::default();
    for row in [&view.total].into_iter().chain(&view.by_op) {
        let scope = Scope::of_operation(row.op.as_deref());
        for measure in [Measure::Cluster, Measure::Response] {
            rough.add_requests((&scope, measure), row.latency(measure), measured, &view.ops);
        }
    }
    for (kind, summary) in &view.by_kind {
        rough.add_requests((&Scope::Kind(*kind), Measure::Cluster), summary, measured, &view.ops);
    }
    for (flow, row) in file.flows.iter().zip(&view.flows) {
        rough.add_passes(flow, &row.cluster);
    }
    rough
}

/// The run without its measurements, but with the checks and write gaps that follow from them.
fn file_for_view(file: &RunFile) -> RunFile {
    RunFile {
        checks: crate::checks::evaluate_checks(file),
        leadership: file.leadership.clone().map(|history| LeadershipHistory {
            gaps: super::outages::shown_write_gaps(file),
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

fn measured_row(
    file: &RunFile,
    measured: &Measurements,
    measures: &[Measure],
    op: Option<&str>,
    node: Option<&str>,
) -> StatsRow {
    let length_s = file.window.measured_s;
    let row = build_stats_row(measured, RunPhase::Measured, measures, op, node, length_s);
    apply_reported_figures(file, StatsRow { missing_failures: file.missing_failures(), ..row })
}

/// Builds a table row: the sums of an operation, a node, both, or all, over a window of this
/// length. Only the latencies of `measures` are filled in.
pub fn build_stats_row(
    measured: &Measurements,
    window: RunPhase,
    measures: &[Measure],
    op: Option<&str>,
    node: Option<&str>,
    length_s: f64,
) -> StatsRow {
    let is_selected =
        |o: &str, n: &str| op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n);
    let counts = measured.total_counts(window, &is_selected);
    let mut row = StatsRow {
        op: op.map(Into::into),
        node: node.map(Into::into),
        issued: counts.issued,
        outcomes: counts.outcomes,
        last_hop_outcomes: Some(counts.last_hop_outcomes).filter(|last| *last != counts.outcomes),
        redirected: counts.redirected,
        preflights: counts.preflights,
        completed: counts.completed,
        rate_per_s: rate_per_second(counts.completed, length_s),
        bytes: Some(counts.bytes).filter(|_| !counts.lacks_bytes && counts.completed > 0),
        parts: LatencyBreakdown::from_sums(&measured.total_latency_breakdown(&is_selected)),
        ..StatsRow::default()
    };
    for measure in measures {
        *row.latency_mut(*measure) = summarize_with_censored(
            &measured.success_latency_histogram(*measure, &is_selected),
            &measured.censored_histogram(*measure, &is_selected),
            row.timeouts_in(*measure),
        );
    }
    row
}

/// See [`RunView::reads_by_node`].
pub fn summarize_reads_by_node(
    measured: &Measurements,
    ops: &[(String, OperationKind)],
    file: &RunFile,
) -> Vec<LatencySummary> {
    let of_node = |node| summarize_operation_kind(measured, ops, OperationKind::Read, Some(node));
    node_names(file).into_iter().map(of_node).collect()
}

/// Latencies at the cluster for all reads, or for all writes.
fn summarize_operation_kind(
    measured: &Measurements,
    ops: &[(String, OperationKind)],
    kind: OperationKind,
    node: Option<&str>,
) -> LatencySummary {
    let is_selected = |op: &str, first: &str| {
        node.is_none_or(|node| node == first) && ops.contains(&(op.to_string(), kind))
    };
    summarize_with_censored(
        &measured.success_latency_histogram(Measure::Cluster, &is_selected),
        &measured.censored_histogram(Measure::Cluster, &is_selected),
        measured.total_counts(RunPhase::Measured, &is_selected).outcomes
            [RequestOutcome::Timeout.index()],
    )
}

/// A second of a run in progress.
pub fn build_live_second_view(cell: &PerSecondRecord, file: &RunFile) -> PerSecondView {
    let live = super::live_second::LiveSecond::new(cell, file);
    PerSecondView { live, ..build_second_view(cell, &cell.sum_over_operations()) }
}

/// A second of a run, with the sum of its operations.
pub fn build_second_view(cell: &PerSecondRecord, sum: &OperationSecondStats) -> PerSecondView {
    let second = build_op_second_view(cell.t_s, sum);
    PerSecondView {
        in_flight: cell.in_flight,
        waiting: cell.waiting,
        cluster_us: second.cluster_us.or(cell.reported_us),
        littles_law_ratio: cell.littles_law_ratio,
        target: cell.target,
        slowest: cell.slowest.clone(),
        ..second
    }
}

fn build_op_second_view(t_s: u32, op: &OperationSecondStats) -> PerSecondView {
    PerSecondView {
        t_s,
        successes: op.successes,
        errors: op.errors,
        kinds: op.kinds.iter().map(|(kind, n)| (*kind, *n)).collect(),
        cluster_us: histogram_codec::p50_and_p99(&op.cluster),
        response_us: histogram_codec::p50_and_p99(&op.response),
        ..PerSecondView::default()
    }
}

/// The seconds of each operation. Another tool may have them only for all operations together.
fn series_by_operation(file: &RunFile, ops: &[(String, OperationKind)]) -> Vec<OpSeries> {
    let cells = &file.series.seconds;
    let known = ops.iter().filter(|(op, _)| cells.iter().any(|cell| cell.ops.contains_key(op)));
    let series = |(op, _): &(String, OperationKind)| {
        let second = |cell: &PerSecondRecord| match cell.ops.get(op) {
            Some(op_cell) => build_op_second_view(cell.t_s, op_cell),
            None => PerSecondView { t_s: cell.t_s, ..PerSecondView::default() },
        };
        OpSeries { op: op.clone(), seconds: cells.iter().map(second).collect() }
    };
    known.map(series).collect()
}

fn percentile_curves(
    file: &RunFile,
    measured: &Measurements,
    measure: Measure,
    ops: &[(String, OperationKind)],
    nodes: &[&str],
) -> Vec<LatencyPercentileCurve> {
    let curve = |op: Option<&str>, node: Option<&str>| {
        let h = measured.success_latency_histogram(measure, &|o, n| {
            op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n)
        });
        if let Some(reported) = find_reported_summary(file, op, node)
            .filter(|_| h.is_empty() && measure == Measure::Cluster)
        {
            return curve_from_reported_summary(reported);
        }
        LatencyPercentileCurve {
            op: op.map(Into::into),
            node: node.map(Into::into),
            count: h.len(),
            points: quantile_curve(&h),
        }
    };
    std::iter::once(curve(None, None))
        .chain(ops.iter().map(|(op, _)| curve(Some(op), None)))
        .chain(nodes.iter().map(|node| curve(None, Some(node))))
        .filter(|c| c.count > 0)
        .collect()
}

fn build_kind_distributions(measured: &Measurements, view: &RunView) -> Vec<KindDistribution> {
    if view.by_kind.len() < 2 {
        return Vec::new();
    }
    let distribution = |&(kind, _): &(OperationKind, LatencySummary)| {
        let is_selected = |op: &str, _: &str| view.ops.contains(&(op.to_string(), kind));
        let latencies = measured.success_latency_histogram(Measure::Cluster, &is_selected);
        let curve = LatencyPercentileCurve {
            op: None,
            node: None,
            count: latencies.len(),
            points: quantile_curve(&latencies),
        };
        KindDistribution { kind, histogram: build_log_histogram(None, &latencies), curve }
    };
    view.by_kind.iter().map(distribution).collect()
}

fn build_log_histograms(
    measured: &Measurements,
    ops: &[(String, OperationKind)],
) -> Vec<LogHistogram> {
    let histogram = |op: Option<&str>| {
        let h = measured
            .success_latency_histogram(Measure::Cluster, &|o, _| op.is_none_or(|op| op == o));
        build_log_histogram(op, &h)
    };
    std::iter::once(histogram(None))
        .chain(ops.iter().map(|(op, _)| histogram(Some(op))))
        .filter(|h| !h.counts.is_empty())
        .collect()
}

/// Replaces the row's figures with those that the file reports, where its histograms are less
/// exact.
fn apply_reported_figures(file: &RunFile, mut row: StatsRow) -> StatsRow {
    let op = row.op.clone();
    let node = row.node.clone();
    let op = op.as_deref();
    let node = node.as_deref();
    let is_selected =
        |o: &str, n: &str| op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n);
    if !file.left_out.is_empty() {
        // A link keeps exact percentiles, but not the other values.
        for measure in Measure::ALL {
            row.latency_mut(measure).mean_us =
                mean_latency_from_file(file, &is_selected, measure).unwrap_or_default();
        }
    }
    if file.source.is_some() {
        apply_exact_mean_and_max(file, &is_selected, &mut row.cluster);
    }
    if let Some(reported) = find_reported_summary(file, op, node)
        .filter(|_| row.cluster.count_including_censored() == 0)
    {
        row.cluster = fwit_run_file::import_source::to_latency_summary(reported);
    }
    row
}

/// Sets mean and maximum to those of another tool, because its histogram may be less exact.
fn apply_exact_mean_and_max(
    file: &RunFile,
    is_selected: &dyn Fn(&str, &str) -> bool,
    summary: &mut LatencySummary,
) {
    if let Some(mean) = mean_latency_from_file(file, is_selected, Measure::Cluster) {
        summary.mean_us = mean;
        // The entries have only successful requests.
        if summary.is_max_lower_bound() {
            return;
        }
        let entries = file.latency.iter().filter(|e| e.measure == Measure::Cluster);
        let matching = entries.filter(|e| is_selected(&e.op, &e.node));
        summary.max_us = matching.map(|e| e.max_us).max().unwrap_or_default();
        // The tool or the histogram may have rounded them up.
        if summary.max_us > 0 {
            summary.at_us = summary.at_us.map(|us| us.min(summary.max_us));
        }
    }
}

/// The mean of these latencies, from the means in the file; `None` without latencies.
fn mean_latency_from_file(
    file: &RunFile,
    is_selected: &dyn Fn(&str, &str) -> bool,
    measure: Measure,
) -> Option<f64> {
    let entries = || {
        let all = file.latency.iter().filter(|e| e.measure == measure);
        all.filter(|e| is_selected(&e.op, &e.node))
    };
    let count: f64 = entries().map(|e| e.count as f64).sum();
    let sum: f64 = entries().map(|e| e.mean_us * e.count as f64).sum();
    (count > 0.0).then(|| round_to_three_decimals(sum / count))
}

/// Another tool's figures for exactly this operation and node.
fn find_reported_summary<'f>(
    file: &'f RunFile,
    op: Option<&str>,
    node: Option<&str>,
) -> Option<&'f ReportedSummary> {
    file.reported.iter().find(|g| g.op.as_deref() == op && g.node.as_deref() == node)
}

/// The percentiles as a curve. It ends at the last known percentile, because a line from there to
/// the maximum would be invented.
fn curve_from_reported_summary(reported: &ReportedSummary) -> LatencyPercentileCurve {
    let inner = reported.percentiles.iter().filter(|(p, _)| *p < 1.0);
    let points: Vec<(f64, u64)> = inner.copied().collect();
    // A curve needs at least three points.
    let count = if points.len() < 3 { 0 } else { reported.count };
    LatencyPercentileCurve { op: reported.op.clone(), node: reported.node.clone(), count, points }
}

/// One sentence for each contradiction in the totals.
fn list_count_warnings(file: &RunFile) -> Vec<String> {
    let known = BTreeSet::from_iter(file.operations.iter().map(|op| &op.name));
    let mut warnings = Vec::new();
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        if !counts.outcomes_sum_to_issued() {
            warnings.push(format!(
                "The counts of “{op}” do not add up: {} issued, {} ended.",
                counts.issued,
                counts.counts_by_outcome().iter().sum::<u64>()
            ));
        }
        if !known.contains(op) {
            warnings.push(format!("“{op}” has counts, but this run has no such operation."));
        }
    }
    warnings
}

/// The cluster latencies of reads and of writes, if there are any.
pub fn summarize_kinds(
    measured: &Measurements,
    ops: &[(String, OperationKind)],
) -> Vec<(OperationKind, LatencySummary)> {
    let all = [OperationKind::Read, OperationKind::Write]
        .map(|kind| (kind, summarize_operation_kind(measured, ops, kind, None)));
    all.into_iter().filter(|(_, summary)| summary.count_including_censored() > 0).collect()
}
