//! The shift function: the ratio of two variants' latencies at each percentile.

use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;
use fwit_stats::shift::log_ratios_by_percentile;

use crate::experiment::format::VariantPercentileRatio;
use crate::experiment::metrics::{OperationGroup, PeriodMetrics};
use crate::experiment::paired::to_ratios;

/// The label and the ratios of each group of operations that has any. Both sides of `periods` are
/// in the order of their pairs.
pub(super) fn ratios_by_group(
    periods: Sides<&[&PeriodMetrics]>,
    seed: u64,
) -> Result<Vec<(String, Vec<VariantPercentileRatio>)>, StatsError> {
    let mut by_group = Vec::new();
    for group in OperationGroup::IN_ORDER {
        let latencies = |period: &PeriodMetrics| period.group_latencies(group).successes.clone();
        let pairs = periods.baseline.iter().zip(periods.candidate);
        let samples = Vec::from_iter(pairs.map(|(a, b)| (latencies(a), latencies(b))));

        let mut ratios = Vec::new();
        for point in log_ratios_by_percentile(&samples, seed)? {
            ratios.push(VariantPercentileRatio {
                p: point.p,
                pairs: point.pairs as u32,
                ratio: point.estimate.map(libm::exp),
                ci95: point.ci95.map(to_ratios),
                band: point.simultaneous.map(to_ratios),
                p_corrected: Some(point.p_adjusted).filter(|p| p.is_finite()),
            });
        }
        if ratios.iter().any(|point| point.ratio.is_some()) {
            by_group.push((group.label().to_string(), ratios));
        }
    }
    Ok(by_group)
}
