//! Exports a run's per-second series as CSV: for each second, one row for the run and one per
//! operation.

use fwit_analysis::run::view::RunView;
use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile};
use fwit_stats::sparse::SparseHistogram;

use crate::csv_writer;
use crate::error::ExportError;
use crate::summary_csv::format_csv_number;
use crate::timestamps;

/// The percentiles for each latency, and their names.
const PERCENTILE_COLUMNS: [(&str, f64); 3] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99)];

pub(crate) fn export_seconds_csv(file: &RunFile, view: &RunView) -> Result<String, ExportError> {
    let mut header: Vec<String> =
        ["second", "time_utc", "phase", "scope", "operation", "answers", "errors", "aborted"]
            .map(String::from)
            .into();
    for measure in ["cluster", "response"] {
        header.extend(PERCENTILE_COLUMNS.map(|(name, _)| format!("{measure}_{name}_us")));
        header.push(format!("{measure}_max_us"));
    }
    header.extend(["in_flight", "waiting", "target"].map(String::from));
    let header: Vec<&str> = header.iter().map(String::as_str).collect();
    let ops: Vec<&str> = view.ops.iter().map(|(op, _)| op.as_str()).collect();
    let mut rows = Vec::new();
    for second in &file.series.seconds {
        rows.extend(rows_for_second(file, second, &ops));
    }
    csv_writer::rows_to_csv_text(&header, rows)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunPhase {
    /// Before the measured window.
    WarmUp,
    /// In the measured window. The last such second may be only partly inside it.
    Measured,
    /// After the measured window, waiting for the last responses.
    Drain,
}

impl RunPhase {
    fn name(self) -> &'static str {
        match self {
            RunPhase::WarmUp => "warm-up",
            RunPhase::Measured => "measured",
            RunPhase::Drain => "drain",
        }
    }
}

/// The phase in which a second begins.
pub(crate) fn phase_of_second(file: &RunFile, t_s: u32) -> RunPhase {
    let at = f64::from(t_s);
    let window = file.window;
    if at < window.warmup_s {
        RunPhase::WarmUp
    } else if at < window.warmup_s + window.measured_s {
        RunPhase::Measured
    } else {
        RunPhase::Drain
    }
}

/// The sums over all operations in one second.
#[derive(Default)]
struct SecondTotals {
    successes: u64,
    errors: u64,
    aborted: u64,
    cluster: SparseHistogram,
    response: SparseHistogram,
}

/// The rows of one second: the run's row, then one per operation, including operations without
/// successful requests.
fn rows_for_second(file: &RunFile, second: &PerSecondRecord, ops: &[&str]) -> Vec<Vec<String>> {
    let leading_cells = |scope: &str, op: &str| {
        vec![
            second.t_s.to_string(),
            timestamps::format_time_after_start(&file.started_at, second.t_s),
            phase_of_second(file, second.t_s).name().to_string(),
            scope.to_string(),
            csv_writer::escape_formula(op),
        ]
    };
    let mut totals = SecondTotals::default();
    let mut op_rows = Vec::new();
    let none = OperationSecondStats::default();
    for cell in second.ops.values() {
        totals.successes += u64::from(cell.successes);
        totals.errors += u64::from(cell.errors);
        totals.aborted += u64::from(cell.aborted);
        totals.cluster.merge(&cell.cluster);
        totals.response.merge(&cell.response);
    }
    for op in ops {
        let cell = second.ops.get(*op).unwrap_or(&none);
        let mut row = leading_cells("operation", op);
        row.extend([cell.successes, cell.errors, cell.aborted].map(|n| n.to_string()));
        row.extend(latency_cells(&cell.cluster).into_iter().chain(latency_cells(&cell.response)));
        row.extend([String::new(), String::new(), String::new()]);
        op_rows.push(row);
    }
    let mut row = leading_cells("run", "");
    row.extend([totals.successes, totals.errors, totals.aborted].map(|n| n.to_string()));
    let mut cluster = latency_cells(&totals.cluster);
    if let (true, Some([p50, p99])) = (totals.cluster.is_empty(), second.reported_us) {
        // Other tools may have only percentiles by second, not a distribution.
        cluster = vec![p50.to_string(), String::new(), p99.to_string(), String::new()];
    }
    row.extend(cluster.into_iter().chain(latency_cells(&totals.response)));
    row.extend([second.in_flight, second.waiting].map(|n| format_csv_number(f64::from(n))));
    row.push(second.target.map_or_else(String::new, |n| format_csv_number(f64::from(n))));
    std::iter::once(row).chain(op_rows).collect()
}

/// The percentiles and maximum of a second, µs. The cells are empty if there are no latencies.
fn latency_cells(sparse: &SparseHistogram) -> Vec<String> {
    let at = |p| sparse.value_at_quantile(p).map_or_else(String::new, |us| us.to_string());
    PERCENTILE_COLUMNS.map(|(_, p)| at(p)).into_iter().chain([at(1.0)]).collect()
}
