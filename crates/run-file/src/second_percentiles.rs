//! The percentiles that stand for one second of a run.

use fwit_stats::sparse::SparseHistogram;

/// p50 and p99 of one second's latencies.
pub fn p50_and_p99(sparse: &SparseHistogram) -> Option<[u32; 2]> {
    let at = |p| sparse.value_at_quantile(p).map(|v| u32::try_from(v).unwrap_or(u32::MAX));
    Some([at(0.5)?, at(0.99)?])
}
