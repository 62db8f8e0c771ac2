//! Sums a run's measurements into table rows.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;
use fwit_run_file::measurements::{Measurements, RunPhase};

use super::reported::apply_reported_figures;
use crate::run::row_figures::{rate_per_second, summarize_with_censored};
use crate::run::view::{LatencyBreakdown, LatencySummary, Measure, StatsRow};

pub(super) fn measured_row(
    file: &RunFile,
    measured: &Measurements,
    measures: &[Measure],
    op: Option<&str>,
    node: Option<&str>,
) -> StatsRow {
    let length_s = file.window.measured_s;
    let row = build_stats_row(measured, RunPhase::Measured, measures, op, node, length_s);
    apply_reported_figures(file, row)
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
        );
    }
    row
}

/// Latencies at the cluster for all reads, or for all writes.
pub(super) fn summarize_operation_kind(
    measured: &Measurements,
    ops: &[(String, OperationKind)],
    kind: OperationKind,
) -> LatencySummary {
    let is_selected = |op: &str, _: &str| ops.contains(&(op.to_string(), kind));
    summarize_with_censored(
        &measured.success_latency_histogram(Measure::Cluster, &is_selected),
        &measured.censored_histogram(Measure::Cluster, &is_selected),
    )
}
