//! The views of single seconds.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::histogram_codec;
use fwit_stats::sparse::SparseHistogram;

use crate::run::view::{OpSeries, PerSecondView};

/// A second of a run in progress.
pub fn build_live_second_view(cell: &PerSecondRecord, file: &RunFile) -> PerSecondView {
    let kind_medians_us = [OperationKind::Read, OperationKind::Write].map(|kind| {
        let mut latencies = SparseHistogram::default();
        let ops = file.operations.iter().filter(|op| op.kind == kind);
        ops.filter_map(|op| cell.ops.get(&op.name)).for_each(|op| latencies.merge(&op.cluster));
        u32::try_from(latencies.value_at_quantile(0.5)?).ok()
    });
    PerSecondView { kind_medians_us, ..build_second_view(cell, &cell.sum_over_operations()) }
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
pub(super) fn series_by_operation(
    file: &RunFile,
    ops: &[(String, OperationKind)],
) -> Vec<OpSeries> {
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
