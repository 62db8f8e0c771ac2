//! Exports a run's per-second series as CSV: for each second, one row for the run and one per
//! operation.

use fwit_analysis::run::view::RunView;
use fwit_run_file::format::{OperationSecondStats, PerSecondRecord, RunFile};
use fwit_stats::sparse::SparseHistogram;

use crate::csv_writer::{escape_formula, failures_cell, format_csv_number, rows_to_csv_text};
use crate::error::ExportError;
use crate::run_phase::phase_of_second;
use crate::timestamps::format_time_after_start;

/// The percentiles for each latency, and their names.
const PERCENTILE_COLUMNS: [(&str, f64); 3] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99)];

pub(crate) fn export_seconds_csv(file: &RunFile, view: &RunView) -> Result<String, ExportError> {
    let mut rows = Vec::new();
    for second in &file.series.seconds {
        rows.push(Row::for_run(second).into_cells(file, second.t_s));
        for (op, _) in &view.ops {
            rows.push(Row::for_operation(second, op).into_cells(file, second.t_s));
        }
    }
    let header = column_names();
    rows_to_csv_text(&Vec::from_iter(header.iter().map(String::as_str)), rows)
}

/// In the order of [`Row::into_cells`].
fn column_names() -> Vec<String> {
    let mut names: Vec<String> =
        ["second", "time_utc", "phase", "scope", "operation", "answers", "errors", "aborted"]
            .map(String::from)
            .into();
    for measure in ["cluster", "response"] {
        names.extend(PERCENTILE_COLUMNS.map(|(name, _)| format!("{measure}_{name}_us")));
        names.push(format!("{measure}_max_us"));
    }
    names.extend(["in_flight", "waiting", "target"].map(String::from));
    names
}

/// One second of the run or of an operation. `None` is an empty cell.
#[derive(Default)]
struct Row<'a> {
    /// `None` for all operations together.
    operation: Option<&'a str>,
    successes: u64,
    errors: u64,
    aborted: u64,
    cluster: Latencies,
    response: Latencies,
    in_flight: Option<f64>,
    waiting: Option<f64>,
    target: Option<f64>,
}

impl<'a> Row<'a> {
    fn for_run(second: &PerSecondRecord) -> Row<'a> {
        let mut row = Row {
            in_flight: Some(f64::from(second.in_flight)),
            waiting: Some(f64::from(second.waiting)),
            target: second.target.map(f64::from),
            ..Row::default()
        };
        let mut cluster = SparseHistogram::default();
        let mut response = SparseHistogram::default();
        for stats in second.ops.values() {
            row.add_counts(stats);
            cluster.merge(&stats.cluster);
            response.merge(&stats.response);
        }
        row.cluster = match second.reported_us {
            // Other tools may have only percentiles by second, not a distribution.
            Some([p50, p99]) if cluster.is_empty() => Latencies {
                percentiles: [p50.to_string(), String::new(), p99.to_string()],
                max: String::new(),
            },
            _ => Latencies::from_histogram(&cluster),
        };
        row.response = Latencies::from_histogram(&response);
        row
    }

    /// An operation has a row also in a second without requests.
    fn for_operation(second: &PerSecondRecord, operation: &'a str) -> Row<'a> {
        let mut row = Row { operation: Some(operation), ..Row::default() };
        if let Some(stats) = second.ops.get(operation) {
            row.add_counts(stats);
            row.cluster = Latencies::from_histogram(&stats.cluster);
            row.response = Latencies::from_histogram(&stats.response);
        }
        row
    }

    fn add_counts(&mut self, stats: &OperationSecondStats) {
        self.successes += u64::from(stats.successes);
        self.errors += u64::from(stats.errors);
        self.aborted += u64::from(stats.aborted);
    }

    fn into_cells(self, file: &RunFile, t_s: u32) -> Vec<String> {
        let scope = if self.operation.is_some() { "operation" } else { "run" };
        let mut cells = vec![
            t_s.to_string(),
            format_time_after_start(&file.started_at, t_s),
            phase_of_second(file, t_s).name().to_string(),
            scope.to_string(),
            escape_formula(self.operation.unwrap_or_default()),
        ];
        cells.extend([
            self.successes.to_string(),
            failures_cell(self.errors, file.missing_failures()),
            self.aborted.to_string(),
        ]);
        for latencies in [self.cluster, self.response] {
            cells.extend(latencies.percentiles);
            cells.push(latencies.max);
        }
        let load = [self.in_flight, self.waiting, self.target];
        cells.extend(load.map(|value| value.map(format_csv_number).unwrap_or_default()));
        cells
    }
}

/// The cells of one latency, µs. They are empty if no request succeeded.
#[derive(Default)]
struct Latencies {
    /// Those of [`PERCENTILE_COLUMNS`].
    percentiles: [String; 3],
    max: String,
}

impl Latencies {
    fn from_histogram(histogram: &SparseHistogram) -> Latencies {
        let at = |quantile| {
            histogram.value_at_quantile(quantile).map_or_else(String::new, |us| us.to_string())
        };
        Latencies {
            percentiles: PERCENTILE_COLUMNS.map(|(_, quantile)| at(quantile)),
            max: at(1.0),
        }
    }
}
