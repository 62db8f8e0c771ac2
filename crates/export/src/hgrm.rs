//! Exports one latency as HdrHistogram's percentile distribution (`.hgrm`), in the form of the Java
//! library's `outputPercentileDistribution`: values in ms, five ticks per half distance.

use std::fmt::Write as _;

use fwit_run_file::format::RunFile;
use hdrhistogram::Histogram;

use crate::error::ExportError;
use crate::format::ExportSelection;
use crate::histograms;

/// The default of all HdrHistogram libraries.
const TICKS_PER_HALF_DISTANCE: u32 = 5;
const US_PER_MS: f64 = 1_000.0;

/// The percentile distribution of the selected latency.
pub(crate) fn export_hgrm(
    file: &RunFile,
    selection: &ExportSelection,
) -> Result<String, ExportError> {
    let selected_op = selection.op.as_deref();
    let all = histograms::merge_latencies_by_key(file, selection.measure, |op, _| {
        selected_op.is_none_or(|selected_op| selected_op == op).then_some(())
    });
    let merged = all.into_values().next().filter(|a| !a.histogram.is_empty());
    merged.map(|merged| format_percentile_distribution(&merged.histogram)).ok_or_else(|| {
        let operation = selected_op.map_or_else(String::new, |op| format!(" of “{op}”"));
        ExportError::MissingData(format!(
            "The run has no {} times{operation}.",
            selection.measure.label()
        ))
    })
}

fn format_percentile_distribution(h: &Histogram<u64>) -> String {
    let mut out = format!(
        "{:>12} {:>14} {:>10} {:>14}\n\n",
        "Value", "Percentile", "TotalCount", "1/(1-Percentile)"
    );
    for step in h.iter_quantiles(TICKS_PER_HALF_DISTANCE) {
        let value = step.value_iterated_to() as f64 / US_PER_MS;
        let p = step.quantile_iterated_to().min(1.0);
        let counted = h.count_between(0, step.value_iterated_to());
        // `write!` to a String never fails.
        let _ = if p < 1.0 {
            writeln!(out, "{value:12.3} {p:2.12} {counted:10} {:14.2}", 1.0 / (1.0 - p))
        } else {
            writeln!(out, "{value:12.3} {p:2.12} {counted:10}")
        };
    }
    // The sizes of the bucket structure for this number of digits, as in all HdrHistogram
    // libraries.
    let largest = 2 * 10_u64.pow(u32::from(h.sigfig()));
    let _ = write!(
        out,
        "#[Mean    = {:12.3}, StdDeviation   = {:12.3}]\n\
         #[Max     = {:12.3}, Total count    = {:12}]\n\
         #[Buckets = {:12}, SubBuckets     = {:12}]\n",
        h.mean() / US_PER_MS,
        h.stdev() / US_PER_MS,
        h.max() as f64 / US_PER_MS,
        h.len(),
        h.buckets(),
        largest.next_power_of_two(),
    );
    out
}
