//! Randomization tests for paired periods: the test compares the result with those under other
//! random orders.
//!
//! In each pair, only the order of the two variants is random. If the variants do not differ, every
//! period would have had the same result in the other order too. So the difference can be
//! calculated for every possible order, and p is the share of orders whose difference is at least
//! as large as the actual one.
//!
//! There are two methods:
//! * **Orders** (8 pairs or more): all orders with the same number of AB pairs as the actual one
//!   (252 for 5 of 10). The estimate is the mean of two means: the AB pairs' mean log ratio and the
//!   BA pairs' one. A steady drift raises one and lowers the other by the same amount, so it does
//!   not affect the estimate.
//! * **Sign flips** (fewer pairs, for which there are too few orders to show a difference): each
//!   log ratio could have had the other sign. The estimate is the mean.
//!
//! So that a single outlier can't dominate the result, the values are winsorized. The limits are
//! the same for all orders, so the test stays exact.
//!
//! p, interval and verdict use the same statistic: a 95 % interval excludes 0 exactly if p is at
//! most 0.05. Several metrics are tested together, with the same orders.
//!
//! Sources: Fisher, *The Design of Experiments*, 1935; Edgington and Onghena, *Randomization
//! Tests*, 4th ed., 2007; Hills and Armitage, "The two-period cross-over clinical trial", Br. J.
//! clin. Pharmac. 8, 1979, for the estimate; Huber, "Robust estimation of a location parameter",
//! Ann. Math. Statist. 35, 1964, for the limit; Westfall and Young, *Resampling-Based Multiple
//! Testing*, 1993, algorithm 2.8, for several metrics.

mod bisection;
mod max_t;
mod weights;
mod winsorizing;

use std::ops::RangeInclusive;

pub use weights::{MAX_PAIRS_FOR_EXACT_TEST, RANDOM_ORDER_COUNT};

use self::bisection::{bisect_boundary, bisect_consistently_with_zero};
use self::weights::{order_weights, other_orders, sign_flip_weights};
use self::winsorizing::{winsorize, winsorize_around_median};
use crate::descriptive::sample_variance;
use crate::design::PairOrder;
use crate::error::{StatsError, require_enough_finite_values};
use crate::paired::LogRatioInterval;

/// The minimum number of pairs for testing with orders instead of sign flips.
pub const MIN_PAIRS_FOR_ORDER_PERMUTATION: usize = 8;
/// The minimum number of pairs in each order. With fewer, a drift can't be distinguished from a
/// difference.
pub const MIN_PAIRS_PER_ORDER: usize = 2;
/// With fewer pairs, drift can't be separated from their spread.
const MIN_PAIRS_FOR_DETRENDING: usize = 4;

/// The smallest possible two-sided p for this number of pairs, `pairs_with_a_first` of which ran A
/// first. Assumes that all orders are tried, even if the test uses random ones.
pub fn smallest_attainable_p(pairs: usize, pairs_with_a_first: usize) -> f64 {
    if pairs_with_a_first.min(pairs.saturating_sub(pairs_with_a_first)) < MIN_PAIRS_PER_ORDER {
        return 1.0;
    }
    if pairs < MIN_PAIRS_FOR_ORDER_PERMUTATION {
        return libm::exp2(1.0 - pairs as f64);
    }
    // 2 divided by the number of ways to choose `pairs_with_a_first` of the pairs.
    (0..pairs_with_a_first).fold(2.0, |p, i| p * (i + 1) as f64 / (pairs - i) as f64)
}

/// Degrees of freedom of [`PairedComparison::sd`] for this number of pairs. The deviations are from
/// the mean of each order, or from the common mean if there are fewer than four pairs.
pub fn degrees_of_freedom(pairs: usize) -> usize {
    pairs.saturating_sub(if pairs < MIN_PAIRS_FOR_DETRENDING { 1 } else { 2 })
}

/// The statistics of one metric's pairs, for the table and the verdict.
#[derive(Debug, Clone, PartialEq)]
pub struct PairedComparison {
    /// The log ratios ln(B / A), one per pair.
    pub log_ratios: Vec<f64>,
    /// The estimated log ratio.
    pub estimate: f64,
    /// 95 % interval; `None` if there are too few orders for one (fewer than 6 pairs).
    pub ci95: Option<LogRatioInterval>,
    /// 90 % interval. If it is within the margin, this metric alone is equivalent.
    pub ci90: Option<LogRatioInterval>,
    /// Two-sided p of this metric alone: twice the smaller one-sided p.
    pub p: f64,
    /// Standard deviation of the log ratios, without the effect of drift.
    pub sd: f64,
    /// Degrees of freedom of `sd`.
    pub degrees_of_freedom: usize,
}

impl PairedComparison {
    /// The estimate as a ratio B / A.
    pub fn ratio(&self) -> f64 {
        libm::exp(self.estimate)
    }
}

/// A randomization test over the orders that the pairs could have had.
#[derive(Debug, Clone)]
pub struct RandomizationTest {
    /// +1 if A ran first (AB), -1 if B did.
    orders: Vec<f64>,
    permutes_orders: bool,
    /// Weights of the pairs' values in the estimate, one row per possible order. The first row is
    /// the actual order.
    weight_rows: Vec<Vec<f64>>,
}

/// One metric's winsorized values and their scale.
struct WinsorizedMetric {
    values: Vec<f64>,
    /// Square root of the sum of squares of the values. It is the same for all orders.
    scale: f64,
}

/// The fractions of orders whose statistic is at least, and at most, that of the actual order.
struct OneSidedPValues {
    above: f64,
    below: f64,
}

impl RandomizationTest {
    /// All possible orders of the pairs, or random ones, from `seed`, for more than 13 pairs. If
    /// either order has fewer than two pairs, only the actual order is used, so no difference can
    /// be shown.
    pub fn new(actual_orders: &[PairOrder], seed: u64) -> RandomizationTest {
        let orders: Vec<f64> =
            actual_orders.iter().map(|o| if *o == PairOrder::Ab { 1.0 } else { -1.0 }).collect();
        let pairs = orders.len();
        let a_first = actual_orders.iter().filter(|o| **o == PairOrder::Ab).count();
        let has_both_orders = a_first.min(pairs - a_first) >= MIN_PAIRS_PER_ORDER;
        let permutes_orders = pairs >= MIN_PAIRS_FOR_ORDER_PERMUTATION;

        let mut weight_rows = Vec::new();
        if permutes_orders {
            weight_rows.push(order_weights(&orders, a_first));
            if has_both_orders {
                let others = other_orders(&orders, a_first, seed).into_iter();
                weight_rows.extend(others.map(|other| order_weights(&other, a_first)));
            }
        } else {
            weight_rows.push(sign_flip_weights(pairs, 0));
            if has_both_orders {
                weight_rows
                    .extend((1..1_u32 << pairs).map(|flips| sign_flip_weights(pairs, flips)));
            }
        }
        RandomizationTest { orders, permutes_orders, weight_rows }
    }

    /// The number of pairs that ran A first, and of those that ran B first.
    pub fn order_counts(&self) -> [u32; 2] {
        let ab = self.orders.iter().filter(|o| **o > 0.0).count();
        [ab as u32, (self.orders.len() - ab) as u32]
    }

    /// The values that do not depend on the order: the log ratios of the second period to the first
    /// if orders are permuted, otherwise the log ratios ln(B / A). Outliers are winsorized.
    fn winsorized_metric(&self, log_ratios: &[f64], shift: f64) -> WinsorizedMetric {
        let shifted = log_ratios.iter().map(|d| d - shift);
        if !self.permutes_orders {
            let mut values: Vec<f64> = shifted.collect();
            winsorize(&mut values, 0.0);
            let scale = values.iter().map(|v| v * v).sum::<f64>().sqrt();
            return WinsorizedMetric { values, scale };
        }
        let mut values: Vec<f64> = shifted.zip(&self.orders).map(|(d, o)| d * o).collect();
        winsorize_around_median(&mut values);
        let mean = values.iter().sum::<f64>() / values.len().max(1) as f64;
        let scale = values.iter().map(|v| (v - mean) * (v - mean)).sum::<f64>().sqrt();
        WinsorizedMetric { values, scale }
    }

    fn validate_log_ratios(&self, log_ratios: &[f64]) -> Result<(), StatsError> {
        let subject = "randomization test";
        require_enough_finite_values(subject, log_ratios, 1)?;
        let left = log_ratios.len();
        let right = self.orders.len();
        if left == right {
            Ok(())
        } else {
            Err(StatsError::LengthMismatch { subject, left, right })
        }
    }

    /// Compares two variants by their log ratios ln(B / A), one per pair, in the order of the
    /// pairs.
    ///
    /// # Errors
    /// If the number of log ratios differs from the number of pairs, or one is not finite.
    pub fn compare_variants(&self, log_ratios: Vec<f64>) -> Result<PairedComparison, StatsError> {
        self.validate_log_ratios(&log_ratios)?;
        let estimate = self.point_estimate(&log_ratios);
        let OneSidedPValues { above, below } = self.one_sided_p_values(&log_ratios, 0.0);
        let sd = self.detrended_sd(&log_ratios, estimate);
        Ok(PairedComparison {
            estimate,
            ci95: self.confidence_interval(&log_ratios, estimate, 0.95),
            ci90: self.confidence_interval(&log_ratios, estimate, 0.90),
            p: (2.0 * above.min(below)).min(1.0),
            sd,
            degrees_of_freedom: degrees_of_freedom(log_ratios.len()),
            log_ratios,
        })
    }

    /// The difference at which the statistic of the actual order is 0.
    fn point_estimate(&self, log_ratios: &[f64]) -> f64 {
        let Some(row) = self.weight_rows.first() else { return 0.0 };
        let (low, high) = value_range(log_ratios).into_inner();
        let above =
            |shift: f64| weighted_sum(row, &self.winsorized_metric(log_ratios, shift)) > 0.0;
        bisect_boundary(low, high, above)
    }

    /// The p-values if the true difference is `shift`.
    fn one_sided_p_values(&self, log_ratios: &[f64], shift: f64) -> OneSidedPValues {
        let prepared = self.winsorized_metric(log_ratios, shift);
        let mut statistics = self.weight_rows.iter().map(|row| weighted_sum(row, &prepared));
        let observed = statistics.next().unwrap_or_default();
        // Sums of the same numbers in another order differ by rounding.
        let tolerance = 1e-12 * prepared.scale;
        let (mut above, mut below) = (1_u32, 1_u32);
        for other in statistics {
            above += u32::from(other >= observed - tolerance);
            below += u32::from(other <= observed + tolerance);
        }
        let share = |count: u32| f64::from(count) / self.weight_rows.len().max(1) as f64;
        OneSidedPValues { above: share(above), below: share(below) }
    }

    /// All true differences that the test does not reject. `None` if there are too few orders to
    /// reject any.
    fn confidence_interval(
        &self,
        log_ratios: &[f64],
        estimate: f64,
        level: f64,
    ) -> Option<LogRatioInterval> {
        let tail_level = (1.0 - level) / 2.0 + 1e-9;
        let (low, high) = value_range(log_ratios).into_inner();
        let far = 2.0 * (high - low) + 1e-9;
        let is_too_low =
            |shift: f64| self.one_sided_p_values(log_ratios, shift).above <= tail_level;
        let is_too_high =
            |shift: f64| self.one_sided_p_values(log_ratios, shift).below <= tail_level;
        if !is_too_low(low - far) || !is_too_high(high + far) {
            return None;
        }

        let low = bisect_consistently_with_zero(low - far, estimate, is_too_low);
        let high = bisect_consistently_with_zero(estimate, high + far, |shift| !is_too_high(shift));
        let order_count = self.weight_rows.len() as f64;
        let coverage = 1.0 - 2.0 * (tail_level * order_count).floor() / order_count;
        Some(LogRatioInterval { low, high, coverage })
    }

    /// Standard deviation of the log ratios without the effect of drift.
    fn detrended_sd(&self, log_ratios: &[f64], estimate: f64) -> f64 {
        let n = log_ratios.len();
        if n < MIN_PAIRS_FOR_DETRENDING {
            return sample_variance(log_ratios).sqrt();
        }
        let order = |(d, o): (&f64, &f64)| (d - estimate) * o;
        let mut values: Vec<f64> = log_ratios.iter().zip(&self.orders).map(order).collect();
        winsorize_around_median(&mut values);
        let squares = sample_variance(&values) * (n - 1) as f64;
        (squares / degrees_of_freedom(n) as f64).sqrt()
    }
}

/// From the smallest to the largest value.
fn value_range(values: &[f64]) -> RangeInclusive<f64> {
    let values = || values.iter().copied();
    values().fold(f64::INFINITY, f64::min)..=values().fold(f64::NEG_INFINITY, f64::max)
}

fn weighted_sum(row: &[f64], prepared: &WinsorizedMetric) -> f64 {
    row.iter().zip(&prepared.values).map(|(w, v)| w * v).sum()
}

#[cfg(test)]
#[path = "randomization_tests.rs"]
mod tests;
