//! Bins of equal width on a logarithmic latency axis, for histograms.

use std::collections::BTreeMap;

use fwit_stats::buckets::BucketedSample;
use fwit_stats::histogram::recorded_buckets;
use fwit_stats::latency_groups::bimodal::find_mode_bins;
use hdrhistogram::Histogram;

use super::view::LogHistogram;

/// Bins per power of ten of latency.
const BINS_PER_DECADE: f64 = 20.0;

fn log_bin_index(us: f64) -> i64 {
    (us.max(1.0).log10() * BINS_PER_DECADE).floor() as i64
}

pub(super) fn build_log_histogram(op: Option<&str>, h: &Histogram<u64>) -> LogHistogram {
    let mut bins: BTreeMap<i64, u64> = BTreeMap::new();
    for (lowest, count) in recorded_buckets(h) {
        let middle = (lowest as f64 + h.highest_equivalent(lowest) as f64 + 1.0) / 2.0;
        *bins.entry(log_bin_index(middle)).or_default() += count;
    }
    let (Some(first), Some(last)) = (bins.keys().next().copied(), bins.keys().next_back().copied())
    else {
        return LogHistogram { op: op.map(Into::into), ..LogHistogram::default() };
    };
    let edges_us: Vec<f64> =
        (first..=last + 1).map(|b| 10_f64.powf(b as f64 / BINS_PER_DECADE)).collect();
    let modes = find_mode_bins(&BucketedSample::from_histogram(h), &edges_us);
    LogHistogram {
        op: op.map(Into::into),
        edges_us,
        counts: (first..=last).map(|b| bins.get(&b).copied().unwrap_or_default()).collect(),
        modes: modes.into_iter().map(|bin| bin as u32).collect(),
    }
}
