//! Interpolates a percentile curve's confidence band between the known intervals.

use fwit_analysis::run::intervals::{INTERVAL_QUANTILES, RunIntervalEstimates};

/// The confidence interval of a percentile, as factors of its value.
#[derive(Clone, Copy)]
struct RelativeInterval {
    rank: f64,
    low: f64,
    high: f64,
}

/// Log-linear between the `known` intervals, which are sorted by rank. `None` beyond them.
fn interpolate_interval(known: &[RelativeInterval], rank: f64) -> Option<RelativeInterval> {
    let (below, from_rank) = known.split_at(known.partition_point(|interval| interval.rank < rank));
    let after = from_rank.first()?;
    let Some(before) = below.last() else {
        return (after.rank <= rank).then_some(*after);
    };
    let t = (rank - before.rank) / (after.rank - before.rank);
    Some(RelativeInterval {
        rank,
        low: before.low.powf(1.0 - t) * after.low.powf(t),
        high: before.high.powf(1.0 - t) * after.high.powf(t),
    })
}

/// The lower and upper edge of a curve's confidence band. NaN where there is none.
pub(super) fn confidence_band(
    ranks: &[f64],
    values: &[f64],
    run: &RunIntervalEstimates,
) -> [Vec<f64>; 2] {
    let mut known = Vec::new();
    for (rank, estimate) in INTERVAL_QUANTILES.iter().zip(&run.at) {
        if let Some(estimate) = estimate.filter(|estimate| estimate.value > 0.0) {
            let low = estimate.low / estimate.value;
            let high = estimate.high / estimate.value;
            known.push(RelativeInterval { rank: *rank, low, high });
        }
    }

    let mut lower = Vec::with_capacity(ranks.len());
    let mut upper = Vec::with_capacity(ranks.len());
    for (rank, value) in ranks.iter().zip(values) {
        match interpolate_interval(&known, *rank) {
            // The curve has steps, but the band is smooth. It is widened to include the curve.
            Some(RelativeInterval { low, high, .. }) if !low.is_nan() => {
                lower.push((value * low).min(*value));
                upper.push((value * high).max(*value));
            }
            _ => {
                lower.push(f64::NAN);
                upper.push(f64::NAN);
            }
        }
    }
    [lower, upper]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn band_exists_only_between_known_percentiles() {
        let estimate = fwit_analysis::run::intervals::IntervalEstimate {
            value: 100.0,
            low: 80.0,
            high: 125.0,
        };
        let at = INTERVAL_QUANTILES.iter().map(|p| (*p <= 0.9).then_some(estimate));
        let run = RunIntervalEstimates { at: at.collect(), ..RunIntervalEstimates::default() };
        let [low, high] =
            confidence_band(&[0.01, 0.1, 0.45, 0.9, 0.99], &[10.0, 10.0, 50.0, 90.0, 200.0], &run);
        assert!(low[0].is_nan() && high[4].is_nan());
        assert!(
            (low[2] - 40.0).abs() < 1e-9
                && (high[3] - 112.5).abs() < 1e-9
                && (low[1] - 8.0).abs() < 1e-9
        );
    }
}
