//! Exports a run as OpenMetrics text (version 1.0): counters of requests and histograms of
//! latencies, in seconds and bytes. The timestamp is the end of the run.

mod families;
mod latency;
mod run;
mod writer;

use fwit_analysis::experiment::format::BenchmarkResults;
use fwit_analysis::experiment::view::MetricUnit;
use fwit_run_file::format::RunFile;

use self::families::BENCHMARK;
pub use self::families::{METRIC_FAMILIES, MetricFamily, MetricKind};
use self::run::write_run_metrics;
use self::writer::OpenMetricsWriter;
use crate::timestamps;

pub(crate) fn export_openmetrics(file: &RunFile) -> String {
    let mut w = OpenMetricsWriter::new(end_timestamp_s(file));
    write_run_metrics(&mut w, file);
    w.into_text()
}

/// Formats runs for a Prometheus scrape, without timestamps. A non-empty name becomes the label
/// `variant`.
pub fn format_runs_for_scrape(runs: &[(String, RunFile)]) -> String {
    let mut w = OpenMetricsWriter::default();
    for (variant, file) in runs {
        w.select_variant(variant);
        write_run_metrics(&mut w, file);
    }
    w.into_text()
}

/// Formats the latest values of each variant of a benchmark for a Prometheus scrape.
pub fn format_benchmark_for_scrape(variants: &[String], benchmark: &BenchmarkResults) -> String {
    let mut w = OpenMetricsWriter::default();
    w.select_family(&BENCHMARK);
    for (i, variant) in (0..).zip(variants) {
        w.select_variant(variant);
        let latest = benchmark.periods.iter().rfind(|period| period.variant == i);
        for (number, value) in
            benchmark.metrics.iter().zip(latest.iter().flat_map(|period| &period.values))
        {
            let scale = if number.unit == MetricUnit::Micros { 1e6 } else { 1.0 };
            if let Some(value) = value {
                w.write_sample(&[("number", number.name.as_str())], value / scale);
            }
        }
    }
    w.into_text()
}

/// The end of the run, seconds since 1970. `None` if the file does not have it.
fn end_timestamp_s(file: &RunFile) -> Option<f64> {
    timestamps::parse_epoch_seconds(&file.finished_at)
}
