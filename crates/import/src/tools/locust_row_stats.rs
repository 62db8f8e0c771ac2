//! The statistics in one row of Locust's CSV files.

use fwit_run_file::import_source::ReportedSummary;

/// The name in the row that sums up all names.
pub(super) const AGGREGATE_NAME: &str = "Aggregated";

/// The counts and latencies in one row.
#[derive(Clone, Default)]
pub(super) struct LocustRowStats {
    pub(super) requests: u64,
    pub(super) failures: u64,
    pub(super) mean_us: Option<f64>,
    pub(super) max_us: Option<u64>,
    pub(super) median_us: Option<u64>,
    pub(super) percentiles: Vec<(f64, u64)>,
}

impl LocustRowStats {
    pub(super) fn into_summary(mut self, op: Option<String>) -> ReportedSummary {
        if let (true, Some(median)) = (self.percentiles.is_empty(), self.median_us) {
            self.percentiles.push((0.5, median));
        }
        ReportedSummary {
            op,
            node: None,
            count: self.requests,
            mean_us: self.mean_us,
            max_us: self.max_us,
            percentiles: self.percentiles,
        }
    }
}
