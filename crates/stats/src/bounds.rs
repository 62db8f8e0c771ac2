//! The range in which a true value lies. Few samples make it wide, and two values can still be
//! compared by it.

use serde::{Deserialize, Serialize};

/// Each end is wrong for about 5 % of the samples.
const STANDARD_ERRORS: f64 = 1.645;

/// Invariant: `0 <= low <= high`. `high` is infinite if only a lower bound is known.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Bounds {
    pub low: f64,
    pub high: f64,
}

impl Bounds {
    pub fn exact(value: f64) -> Bounds {
        Bounds { low: value, high: value }
    }

    pub fn at_least(low: f64) -> Bounds {
        Bounds { low, high: f64::INFINITY }
    }

    /// Of the p-quantile of `count` samples. The number of samples below the true quantile is
    /// binomial, so the bounds are two further quantiles of the sample, which `value_at` returns.
    ///
    /// Source: Conover, Practical Nonparametric Statistics, section 3.2.
    pub fn from_quantile(
        p: f64,
        count: u64,
        value_at: impl Fn(f64) -> Option<u64>,
    ) -> Option<Bounds> {
        let n = count.max(1) as f64;
        // One more rank on each side, because ranks are whole numbers.
        let distance = STANDARD_ERRORS * (p * (1.0 - p) / n).sqrt() + 1.0 / n;
        let low = value_at((p - distance).max(0.0))? as f64;
        Some(Bounds { low, high: value_at((p + distance).min(1.0))? as f64 })
    }

    /// Of the rate of `count` independent events in this time.
    pub fn from_rate(count: u64, seconds: f64) -> Bounds {
        let count = count as f64;
        let distance = STANDARD_ERRORS * count.sqrt() + 1.0;
        Bounds { low: (count - distance).max(0.0) / seconds, high: (count + distance) / seconds }
    }

    /// Whether each value of one is at least `factor` times each value of the other.
    pub fn is_apart_from(self, other: Bounds, factor: f64) -> bool {
        self.is_above(other, factor) || other.is_above(self, factor)
    }

    pub fn is_above(self, other: Bounds, factor: f64) -> bool {
        self.low > other.high && self.low >= factor * other.high
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    #[test]
    fn each_bound_of_a_quantile_is_rarely_wrong() {
        const TRIALS: u32 = 2_000;
        const RANGE: u32 = 1_000_000;
        let mut random = RandomStream::new(1, "bounds", 0);
        for (p, count) in [(0.5, 6), (0.5, 19), (0.9, 30), (0.95, 120), (0.99, 300), (0.99, 999)] {
            let truth = p * f64::from(RANGE);
            let (mut too_high, mut too_low) = (0, 0);
            for _ in 0..TRIALS {
                let mut sample = Vec::from_iter((0..count).map(|_| random.uniform_below(RANGE)));
                sample.sort_unstable();
                let rank = |p: f64| ((p * count as f64).ceil() as usize).max(1);
                let value_at = |p| Some(u64::from(sample[rank(p) - 1]));
                let bounds = Bounds::from_quantile(p, count, value_at).unwrap();
                too_high += u32::from(bounds.low > truth);
                too_low += u32::from(bounds.high < truth);
            }
            assert!(too_high.max(too_low) < TRIALS / 15, "p{p} of {count}: {too_high}, {too_low}");
        }
    }

    #[test]
    fn bounds_are_apart_only_by_their_nearest_ends() {
        let bounds = Bounds { low: 10.0, high: 20.0 };
        assert!(bounds.is_apart_from(Bounds::at_least(40.0), 2.0));
        assert!(!bounds.is_apart_from(Bounds::at_least(39.0), 2.0));
        assert!(!bounds.is_apart_from(Bounds::at_least(1.0), 1.0));
        assert!(bounds.is_apart_from(Bounds::exact(5.0), 2.0));
        assert!(!Bounds::exact(0.0).is_apart_from(Bounds::exact(0.0), 2.0));
    }
}
