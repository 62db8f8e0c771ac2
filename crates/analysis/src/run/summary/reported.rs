//! Uses the figures that a file states where its histograms are less exact, as in links and
//! imports.

use fwit_run_file::format::RunFile;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::import_source::ReportedSummary;

use crate::run::view::{LatencyPercentileCurve, LatencySummary, Measure, StatsRow};

/// Replaces the row's figures with those that the file reports, where its histograms are less
/// exact.
pub(super) fn apply_reported_figures(file: &RunFile, mut row: StatsRow) -> StatsRow {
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
pub(super) fn find_reported_summary<'f>(
    file: &'f RunFile,
    op: Option<&str>,
    node: Option<&str>,
) -> Option<&'f ReportedSummary> {
    file.reported.iter().find(|g| g.op.as_deref() == op && g.node.as_deref() == node)
}

/// The percentiles as a curve. It ends at the last known percentile, because a line from there to
/// the maximum would be invented.
pub(super) fn curve_from_reported_summary(reported: &ReportedSummary) -> LatencyPercentileCurve {
    let inner = reported.percentiles.iter().filter(|(p, _)| *p < 1.0);
    let points: Vec<(f64, u64)> = inner.copied().collect();
    // A curve needs at least three points.
    let count = if points.len() < 3 { 0 } else { reported.count };
    LatencyPercentileCurve { op: reported.op.clone(), node: reported.node.clone(), count, points }
}
