//! Computes the distributions of a run's latencies for charts.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;
use fwit_run_file::measurements::Measurements;
use fwit_stats::histogram::quantile_curve;

use super::reported::{curve_from_reported_summary, find_reported_summary};
use crate::run::log_bins::build_log_histogram;
use crate::run::view::{LatencyPercentileCurve, LogHistogram, Measure};

pub(super) fn percentile_curves(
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

pub(super) fn build_log_histograms(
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
