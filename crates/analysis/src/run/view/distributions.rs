//! The distribution of latencies, in the forms that charts draw.

use serde::{Deserialize, Serialize};

/// A latency curve over percentiles.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyPercentileCurve {
    /// The operation, `None` for all.
    pub op: Option<String>,
    /// The target node, `None` for all.
    pub node: Option<String>,
    /// Number of samples.
    pub count: u64,
    /// `(percentile 0..1, value µs)`, both rising.
    pub points: Vec<(f64, u64)>,
}

/// One latency's histogram in bins of equal width on a log axis.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LogHistogram {
    /// The operation, `None` for all.
    pub op: Option<String>,
    /// Lower edge of each bin, µs, and one more for the end of the last.
    pub edges_us: Vec<f64>,
    /// Samples per bin.
    pub counts: Vec<u64>,
    /// Its modes, as indexes of bins: the top of each peak that is not noise.
    pub modes: Vec<u32>,
}

/// Latency over time, for a heat map: one column per second (or per several, in long runs), and
/// rows on a logarithmic axis.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyHeatMap {
    /// Seconds per column.
    pub column_s: u32,
    /// Edges of the rows, µs, rising; one more than rows.
    pub edges_us: Vec<f64>,
    /// `counts[column * rows + row]`.
    pub counts: Vec<u32>,
}
