//! Computes a variant's percentile curves from its periods.

use fwit_stats::paired::{hodges_lehmann_estimate, hodges_lehmann_interval};

use crate::experiment::compare::VariantComparisons;
use crate::experiment::metrics::{LatencyDistribution, OperationGroup};
use crate::experiment::view::PercentileCurveView;

/// The percentiles at which the curves have points.
const CURVE_QUANTILES: [f64; 23] = [
    0.0, 0.05, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.75, 0.8, 0.85, 0.9, 0.93, 0.95, 0.97, 0.98,
    0.985, 0.99, 0.995, 0.998, 0.999, 0.9999,
];

/// The percentile curves of a variant, as described at [`PercentileCurveView`].
pub(super) fn variant_percentile_curves(
    variant: usize,
    compared: &VariantComparisons,
) -> Vec<PercentileCurveView> {
    let group_curve = |group: OperationGroup| {
        let period = |pair: &Vec<usize>| {
            Some(compared.period_metrics.get(*pair.get(variant)?)?.group_latencies(group))
        };
        let periods: Vec<&LatencyDistribution> = compared.pairs.iter().filter_map(period).collect();
        let count: u64 = periods.iter().map(|l| l.successes.sample_count()).sum();
        let points = percentile_curve_points(&periods);
        let view = PercentileCurveView {
            variant: variant as u32,
            group: group.label().to_string(),
            count,
            points,
        };
        (!view.points.is_empty()).then_some(view)
    };
    OperationGroup::IN_ORDER.into_iter().filter_map(group_curve).collect()
}

/// The points of [`PercentileCurveView`], up to the highest percentile for which every period has
/// enough successful requests.
fn percentile_curve_points(periods: &[&LatencyDistribution]) -> Vec<[f64; 4]> {
    let point = |&p: &f64| {
        let log = |l: &&LatencyDistribution| l.quantile(p).filter(|q| *q > 0.0).map(libm::log);
        let logs: Vec<f64> = periods.iter().map(log).collect::<Option<_>>()?;
        let value = libm::exp(hodges_lehmann_estimate(&logs).ok()?);
        let band = hodges_lehmann_interval(&logs, 0.95).ok().flatten();
        let [low, high] = band.map_or([f64::NAN; 2], |i| [libm::exp(i.low), libm::exp(i.high)]);
        Some([p, value, low, high])
    };
    CURVE_QUANTILES.iter().filter_map(point).collect()
}

#[cfg(test)]
mod tests {
    use fwit_stats::histogram::new_latency_histogram;

    use super::*;

    #[test]
    fn percentile_curve_lies_within_its_confidence_band() {
        // In one of ten periods, a fifth of the requests take 100 ms. The p99 of all requests
        // together is 100 ms then, but the centre of the periods' p99 is not.
        let period = |slow: u64| {
            let mut h = new_latency_histogram();
            (0..1_000).for_each(|i| h.record(if i < slow { 100_000 } else { 9_000 + i }).unwrap());
            LatencyDistribution::from_histograms(&h, &new_latency_histogram())
        };
        let list: Vec<LatencyDistribution> =
            (0..10).map(|i| period(if i == 3 { 200 } else { 0 })).collect();
        let points = percentile_curve_points(&list.iter().collect::<Vec<_>>());
        assert!(points.iter().all(|[_, value, low, high]| low <= value && value <= high));
        let p99 = points.iter().find(|p| p[0] == 0.99).unwrap();
        assert!((p99[1] - 9_990.0).abs() < 20.0, "{p99:?}");
        // With 1,000 samples per period, fewer than three are above the p99.9, so it is not shown.
        assert_eq!(points.last().unwrap()[0], 0.995);
        assert!(points.windows(2).all(|w| w[0][1] <= w[1][1]));
        let five = percentile_curve_points(&list.iter().take(5).collect::<Vec<_>>());
        assert!(five.iter().all(|[_, value, low, _]| *value > 0.0 && low.is_nan()));
    }
}
