//! Latencies of which another tool reports only statistics.

use serde::{Deserialize, Serialize};

use crate::percentiles::{AvailableStatistics, LatencySummary, PERCENTILES};

/// Quantiles that differ by less are the same, apart from rounding.
const QUANTILE_TOLERANCE: f64 = 1e-9;

/// Latencies for which a file has summary statistics, but no distribution.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReportedSummary {
    /// The operation, null for all.
    pub op: Option<String>,
    /// The node of the first hop, null for all.
    pub node: Option<String>,
    /// Number of requests.
    pub count: u64,
    /// Mean, µs; null if the file has none.
    pub mean_us: Option<f64>,
    /// Largest, µs; null if the file has none.
    pub max_us: Option<u64>,
    /// Percentile (0 to 1) and value in µs, both ascending.
    pub percentiles: Vec<(f64, u64)>,
}

impl ReportedSummary {
    /// The value at a percentile, if the file has it.
    pub fn percentile_us(&self, p: f64) -> Option<u64> {
        self.percentiles
            .iter()
            .find(|(known, _)| (known - p).abs() < QUANTILE_TOLERANCE)
            .map(|(_, us)| *us)
    }
}

/// Converts reported statistics to the summary that tables show.
pub fn to_latency_summary(reported: &ReportedSummary) -> LatencySummary {
    // The tool may have rounded them up.
    let longest = reported.max_us.unwrap_or(u64::MAX);
    let values_us = PERCENTILES.map(|p| reported.percentile_us(p).map(|us| us.min(longest)));
    LatencySummary {
        is_approximate: false,
        count: reported.count,
        mean_us: reported.mean_us.unwrap_or_default(),
        max_us: reported.max_us.unwrap_or_default(),
        at_us: values_us.map(Option::unwrap_or_default),
        censored: None,
        reported: Some(AvailableStatistics {
            mean: reported.mean_us.is_some(),
            max: reported.max_us.is_some(),
            at: values_us.map(|us| us.is_some()),
        }),
    }
}
