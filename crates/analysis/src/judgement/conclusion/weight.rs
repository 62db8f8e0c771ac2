//! Weighs how important a finding is.

use fwit_quantities::sides::Sides;

use crate::judgement::judge::JudgedMetric;

/// A tail, one operation or the throughput leads only if it has changed clearly more than the
/// medians, which usually move them along.
const SECONDARY_WEIGHT: f64 = 0.75;
/// Above the weight of any ratio.
const FEWER_FAILURES_WEIGHT: f64 = 100.0;
const MORE_FAILURES_WEIGHT: f64 = 1_000.0;
/// Keeps the weight of an infinite ratio below [`FEWER_FAILURES_WEIGHT`].
const MAX_RATIO_WEIGHT: f64 = 10.0;

impl JudgedMetric {
    pub(super) fn weight(&self) -> f64 {
        let estimate = &self.estimate;
        let metric = &self.estimate.metric;
        let is_broad = metric.operation().is_none();
        if metric.counts_failures() {
            let Sides { baseline: before, candidate: after } = estimate.values;
            let base = if after > before { MORE_FAILURES_WEIGHT } else { FEWER_FAILURES_WEIGHT };
            return base + f64::from(is_broad) + (after - before).abs().min(1.0);
        }
        let mut share = 1.0;
        for is_secondary in [!is_broad, metric.is_tail(), !metric.is_latency()] {
            if is_secondary {
                share *= SECONDARY_WEIGHT;
            }
        }
        let size = self.verdict.bound().map_or(estimate.size(), |ratio| libm::log(ratio).abs());
        size.min(MAX_RATIO_WEIGHT) * share
    }
}

pub(super) fn most_important<'a>(
    list: impl Iterator<Item = &'a JudgedMetric>,
) -> Option<&'a JudgedMetric> {
    list.min_by(|a, b| b.weight().total_cmp(&a.weight()))
}
