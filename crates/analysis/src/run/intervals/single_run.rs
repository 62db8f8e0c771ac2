//! The confidence intervals of a single run.

use fwit_run_file::format::RunFile;
use fwit_stats::sections::RunEstimates;
use fwit_stats::sparse::SparseHistogram;

use super::per_second::is_usable_second;
use super::view::{INTERVAL_QUANTILES, RunIntervalEstimates};
use super::widening::build_operation_intervals;
use crate::judgement::Scope;

/// The intervals of a single run, from its own seconds: for all operations, latency at the cluster,
/// and the percentiles of a summary. `None` if there are too few seconds. `latencies_per_second`
/// are the latencies at the cluster in each second of the file.
pub(in crate::run) fn single_run_intervals(
    file: &RunFile,
    latencies_per_second: &[SparseHistogram],
) -> Option<RunIntervalEstimates> {
    let seconds = file.series.seconds.iter().zip(latencies_per_second);
    let measured = seconds.filter(|(second, _)| is_usable_second(file, second.t_s));
    let cells: Vec<SparseHistogram> = measured.map(|(_, histogram)| histogram.clone()).collect();
    let keep_summary_quantile = |p: f64| if SUMMARY_QUANTILES.contains(&p) { p } else { f64::NAN };
    let estimates = RunEstimates::new(&cells, &INTERVAL_QUANTILES.map(keep_summary_quantile));
    build_operation_intervals(Scope::All, &[estimates], file.series.resolution().bucket_step)
        .runs
        .pop()
        .flatten()
}

/// The percentiles that [`single_run_intervals`] computes.
const SUMMARY_QUANTILES: [f64; 3] = [0.5, 0.95, 0.99];
