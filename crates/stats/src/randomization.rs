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

use std::ops::RangeInclusive;

use crate::descriptive::{median_of_sorted, sample_variance, sorted_copy};
use crate::design::PairOrder;
use crate::error::{StatsError, require_enough_finite_values};
use crate::paired::LogRatioInterval;
use crate::random::RandomStream;

/// The minimum number of pairs for testing with orders instead of sign flips.
const MIN_PAIRS_FOR_ORDER_PERMUTATION: usize = 8;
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
fn degrees_of_freedom(pairs: usize) -> usize {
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

    /// p of each metric, corrected for testing several metrics: the step-down maximum of the
    /// standardised estimates, with the same orders for all metrics. Each list has one log ratio
    /// per pair. If the metrics are correlated, this loses less power than dividing the level by
    /// the number of metrics.
    pub(crate) fn adjusted_p_values(
        &self,
        log_ratios_by_metric: &[&[f64]],
    ) -> Result<Vec<f64>, StatsError> {
        let mut prepared = Vec::with_capacity(log_ratios_by_metric.len());
        for log_ratios in log_ratios_by_metric {
            self.validate_log_ratios(log_ratios)?;
            prepared.push(self.winsorized_metric(log_ratios, 0.0));
        }
        Ok(self.step_down_max_t(&prepared, |estimate, _| estimate.abs()))
    }

    /// p of equivalence of each metric, corrected for testing several metrics. The null hypothesis
    /// is that the difference is at least as large as the margin (a log ratio above 0). Each metric
    /// is tested against the nearer of its two margins, together with the others as in
    /// [`RandomizationTest::adjusted_p_values`].
    ///
    /// Source: Schuirmann, J. Pharmacokin. Biopharm. 15, 1987, for the two one-sided tests. The
    /// nearer margin has the larger p of the two.
    pub(crate) fn adjusted_equivalence_p_values(
        &self,
        log_ratios_and_margins: &[(&[f64], f64)],
    ) -> Result<Vec<f64>, StatsError> {
        let mut prepared = Vec::with_capacity(log_ratios_and_margins.len());
        let mut signs = Vec::with_capacity(log_ratios_and_margins.len());
        for (log_ratios, margin) in log_ratios_and_margins {
            self.validate_log_ratios(log_ratios)?;
            let estimate = weighted_sum(
                self.weight_rows.first().map_or(&[], Vec::as_slice),
                &self.winsorized_metric(log_ratios, 0.0),
            );
            let sign = if estimate < 0.0 { -1.0 } else { 1.0 };
            prepared.push(self.winsorized_metric(log_ratios, sign * margin));
            signs.push(sign);
        }
        // The values are relative to the margin, so an estimate far from it, on the side of 0, is
        // evidence of equivalence.
        Ok(self.step_down_max_t(&prepared, |estimate, metric| -estimate * signs[metric]))
    }

    /// Step-down maxT over all orders. `extremity` takes an estimate and its metric; its result is
    /// larger if there is more evidence against the hypothesis.
    fn step_down_max_t(
        &self,
        family: &[WinsorizedMetric],
        extremity: impl Fn(f64, usize) -> f64,
    ) -> Vec<f64> {
        let standardised = |row: &[f64]| -> Vec<f64> {
            family
                .iter()
                .enumerate()
                .map(|(metric, prepared)| {
                    let evidence = extremity(weighted_sum(row, prepared), metric);
                    if prepared.scale > 0.0 { evidence / prepared.scale } else { f64::NEG_INFINITY }
                })
                .collect()
        };
        let Some(first) = self.weight_rows.first() else { return Vec::new() };
        let observed = standardised(first);
        let mut by_size: Vec<usize> = (0..family.len()).collect();
        by_size.sort_by(|a, b| observed[*b].total_cmp(&observed[*a]));
        let mut hits = vec![0_u32; family.len()];
        for row in &self.weight_rows {
            let permuted = standardised(row);
            let mut largest = f64::NEG_INFINITY;
            for &metric in by_size.iter().rev() {
                largest = largest.max(permuted[metric]);
                hits[metric] += u32::from(largest >= observed[metric] - 1e-12);
            }
        }
        let mut p = vec![1.0; family.len()];
        let mut running_max = 0.0_f64;
        for metric in by_size {
            if family[metric].scale > 0.0 {
                running_max =
                    running_max.max(f64::from(hits[metric]) / self.weight_rows.len() as f64);
                p[metric] = running_max;
            }
        }
        p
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

/// The maximum number of pairs for which all orders are tried.
const MAX_PAIRS_FOR_EXACT_TEST: usize = 13;
/// The number of random orders for more pairs than that.
const RANDOM_ORDER_COUNT: usize = 9_999;

/// The weights of a mean in which each pair whose bit is set in `flips` has the opposite sign.
fn sign_flip_weights(pairs: usize, flips: u32) -> Vec<f64> {
    let sign = |pair: usize| if flips >> pair & 1 == 1 { -1.0 } else { 1.0 };
    (0..pairs).map(|pair| sign(pair) / pairs as f64).collect()
}

/// The weights of half the difference between the mean of the AB pairs and that of the BA pairs.
///
/// An order has one number per pair: +1 if A ran first, -1 if B did.
fn order_weights(orders: &[f64], a_first: usize) -> Vec<f64> {
    let pairs_in_order = |order: f64| if order > 0.0 { a_first } else { orders.len() - a_first };
    orders.iter().map(|order| order / (2.0 * pairs_in_order(*order).max(1) as f64)).collect()
}

/// All other orders with as many AB pairs as the actual one, or random ones if there are too many.
fn other_orders(actual: &[f64], a_first: usize, seed: u64) -> Vec<Vec<f64>> {
    let pairs = actual.len();
    let mut others = Vec::new();
    if pairs <= MAX_PAIRS_FOR_EXACT_TEST {
        for bits in (0_u32..1 << pairs).filter(|bits| bits.count_ones() as usize == a_first) {
            let other: Vec<f64> =
                (0..pairs).map(|pair| if bits >> pair & 1 == 1 { 1.0 } else { -1.0 }).collect();
            if other != actual {
                others.push(other);
            }
        }
    } else {
        let mut stream = RandomStream::new(seed, "redraws", 0);
        let mut shuffled = actual.to_vec();
        for _ in 0..RANDOM_ORDER_COUNT {
            stream.shuffle(&mut shuffled);
            others.push(shuffled.clone());
        }
    }
    others
}

/// Values are winsorized at this many standard deviations (estimated from the median absolute
/// deviation) from the median. For normal values, the estimate is 95 % as efficient as the mean
/// (Huber).
const HUBER_K: f64 = 1.345;
/// The standard deviation of normal values, divided by their median absolute deviation.
const MAD_TO_SD: f64 = 1.4826;

/// Clamps values to [`HUBER_K`] robust standard deviations around `center`. A single pair then
/// can't dominate a test.
fn winsorize(values: &mut [f64], center: f64) {
    let distances: Vec<f64> = values.iter().map(|v| (v - center).abs()).collect();
    let max_distance = HUBER_K * MAD_TO_SD * median_of_sorted(&sorted_copy(&distances));
    if max_distance > 0.0 {
        values.iter_mut().for_each(|v| *v = v.clamp(center - max_distance, center + max_distance));
    }
}

/// Like [`winsorize`], around the median of the values.
fn winsorize_around_median(values: &mut [f64]) {
    let center = median_of_sorted(&sorted_copy(values));
    winsorize(values, center);
}

/// Steps of the bisection for the estimate and the interval bounds. Each halves the error.
const BISECTION_STEPS: u32 = 30;

/// The point between `low` and `high` up to which `condition` is true.
fn bisect_boundary(mut low: f64, mut high: f64, condition: impl Fn(f64) -> bool) -> f64 {
    for _ in 0..BISECTION_STEPS {
        let middle = f64::midpoint(low, high);
        if condition(middle) { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// Like [`bisect_boundary`], but the result is on the side of 0 that `condition(0)` implies.
/// Because of winsorizing, a test may reject 0 and accept a difference just beyond it.
fn bisect_consistently_with_zero(low: f64, high: f64, condition: impl Fn(f64) -> bool) -> f64 {
    let found = bisect_boundary(low, high, &condition);
    let includes_zero = low < 0.0 && 0.0 < high;
    if !includes_zero {
        return found;
    }
    let holds_at_zero = condition(0.0);
    if holds_at_zero && found < 0.0 {
        bisect_boundary(0.0, high, condition)
    } else if !holds_at_zero && found > 0.0 {
        bisect_boundary(low, 0.0, condition)
    } else {
        found
    }
}

#[cfg(test)]
mod tests {
    use PairOrder::{Ab, Ba};

    use super::*;
    use crate::random::RandomStream;

    // Tests of `randomization`. The reference values come from a separate numpy program, which follows
    // the definitions: it tries all 70 orders, and true differences in steps of 0.0005.

    const ORDERS: [PairOrder; 8] = [Ab, Ba, Ab, Ba, Ba, Ab, Ab, Ba];
    const FAMILY: [[f64; 8]; 3] = [
        [0.021, 0.034, -0.004, 0.018, 0.027, 0.009, 0.041, 0.013],
        [0.05, 0.012, 0.03, -0.02, 0.06, 0.01, 0.02, 0.044],
        [-0.01, 0.02, 0.005, 0.0, -0.015, 0.03, 0.012, -0.006],
    ];

    fn assert_near(found: f64, expected: f64, tolerance: f64) {
        assert!((found - expected).abs() <= tolerance, "{found} is not {expected}");
    }

    #[test]
    fn order_permutations_match_brute_force() {
        let test = RandomizationTest::new(&ORDERS, 1);
        assert!(test.permutes_orders);
        let expected = [
            (0.0192, 0.028_571_43, [0.0045, 0.0375], [0.009, 0.0305]),
            (0.02785, 0.085_714_29, [-0.005, 0.055], [0.005, 0.046]),
            (0.00395, 0.628_571_43, [-0.0125, 0.025], [-0.0065, 0.0155]),
        ];
        for (d, (estimate, p, ci95, ci90)) in FAMILY.iter().zip(expected) {
            let c = test.compare_variants(d.to_vec()).unwrap();
            assert_near(c.estimate, estimate, 1.1e-4);
            assert_near(c.p, p, 1e-8);
            for (found, [low, high]) in [(c.ci95.unwrap(), ci95), (c.ci90.unwrap(), ci90)] {
                assert_near(found.low, low, 6e-4);
                assert_near(found.high, high, 6e-4);
            }
        }
        let lists: Vec<&[f64]> = FAMILY.iter().map(<[f64; 8]>::as_slice).collect();
        let p = test.adjusted_p_values(&lists).unwrap();
        for (found, expected) in p.into_iter().zip([0.028_571_43, 0.142_857_14, 0.628_571_43]) {
            assert_near(found, expected, 1e-8);
        }
        let margins = [1.05_f64, 1.05, 1.2].map(libm::log);
        let with: Vec<(&[f64], f64)> = lists.into_iter().zip(margins).collect();
        let p = test.adjusted_equivalence_p_values(&with).unwrap();
        for (found, expected) in p.into_iter().zip([0.014_285_71, 0.028_571_43, 0.014_285_71]) {
            assert_near(found, expected, 1e-8);
        }
    }

    #[test]
    fn sign_flips_match_brute_force() {
        let test = RandomizationTest::new(&ORDERS[..6], 1);
        assert!(!test.permutes_orders);
        let lists: Vec<&[f64]> = FAMILY.iter().map(|d| &d[..6]).collect();
        for (d, p) in lists.iter().zip([0.0625, 0.125, 0.625]) {
            assert_near(test.compare_variants(d.to_vec()).unwrap().p, p, 1e-9);
        }
        let p = test.adjusted_p_values(&lists).unwrap();
        assert_eq!(p, [0.15625, 0.25, 0.625]);
        // Six pairs with differences in the same direction: the smallest possible p, for all metrics.
        let far: Vec<Vec<f64>> =
            FAMILY.iter().map(|d| d[..6].iter().map(|v| v + 1.0).collect()).collect();
        let lists: Vec<&[f64]> = far.iter().map(Vec::as_slice).collect();
        assert_eq!(test.adjusted_p_values(&lists).unwrap(), [2.0 / 64.0; 3]);
        assert_eq!(smallest_attainable_p(6, 3), 2.0 / 64.0);
        // `smallest_attainable_p` matches the number of orders. With fewer than two pairs in either
        // order, p is 1.
        for (pairs, ab) in [(6, 2), (7, 3), (8, 4), (8, 2), (10, 5), (6, 1), (9, 9)] {
            let drawn = [vec![Ab; ab], vec![Ba; pairs - ab]].concat();
            let all = RandomizationTest::new(&drawn, 1).weight_rows.len() as f64;
            assert_near(smallest_attainable_p(pairs, ab), (2.0 / all).min(1.0), 1e-9);
        }
        let ci = test.compare_variants(far[0].clone()).unwrap().ci95.unwrap();
        assert_near(ci.low, 0.996, 1e-9);
        assert_near(ci.high, 1.034, 1e-9);
        assert_eq!(ci.coverage, 1.0 - 2.0 / 64.0);
    }

    #[test]
    fn needs_two_pairs_of_each_order_to_find_a_difference() {
        for orders in [vec![Ab; 6], vec![Ab; 12], [vec![Ba], vec![Ab; 9]].concat()] {
            let test = RandomizationTest::new(&orders, 1);
            let c = test.compare_variants(vec![0.5; orders.len()]).unwrap();
            assert_eq!((c.p, c.ci95, c.ci90), (1.0, None, None), "{orders:?}");
            assert_eq!(test.adjusted_p_values(&[&c.log_ratios]).unwrap(), [1.0]);
        }
        assert!(RandomizationTest::new(&[Ab, Ba], 1).compare_variants(vec![0.1]).is_err());
        assert!(RandomizationTest::new(&[], 1).compare_variants(Vec::new()).is_err());
        // Two pairs are enough for an estimate and a spread.
        let two = RandomizationTest::new(&[Ab, Ba], 1).compare_variants(vec![0.1, 0.3]).unwrap();
        assert_near(two.estimate, 0.2, 1e-9);
        assert_near(two.sd, 0.02_f64.sqrt(), 1e-9);
        assert_eq!((two.degrees_of_freedom, two.ci95), (1, None));
    }

    /// A drift of 2 % per period has the same size in every pair, and its sign depends on the order.
    #[test]
    fn steady_drift_does_not_affect_estimate_or_interval() {
        let test = RandomizationTest::new(&ORDERS, 1);
        let drifting: Vec<f64> = FAMILY[0]
            .iter()
            .zip(ORDERS)
            .map(|(d, o)| d + if o == Ab { 0.02 } else { -0.02 })
            .collect();
        let steady = test.compare_variants(FAMILY[0].to_vec()).unwrap();
        let with = test.compare_variants(drifting).unwrap();
        assert_near(with.estimate, steady.estimate, 1e-9);
        assert_near(with.sd, steady.sd, 1e-9);
        assert_eq!(with.p, steady.p);
        assert_near(with.ci95.unwrap().low, steady.ci95.unwrap().low, 1e-9);
    }

    #[test]
    fn p_and_interval_never_disagree_and_equal_values_are_no_evidence() {
        let mut s = RandomStream::new(5, "disagree", 0);
        for n in 6..18 {
            for _ in 0..20 {
                let orders: Vec<PairOrder> =
                    (0..n)
                        .map(|i| {
                            if (i + s.uniform_below(2) as usize).is_multiple_of(2) {
                                Ab
                            } else {
                                Ba
                            }
                        })
                        .collect();
                let test = RandomizationTest::new(&orders, 1);
                let c = test
                    .compare_variants((0..n).map(|_| 0.03 + 0.05 * s.standard_normal()).collect())
                    .unwrap();
                let apart = c.ci95.is_some_and(|i| i.excludes_zero());
                assert_eq!(apart, c.p <= 0.05 + 1e-12, "{n}: {c:?}");
                // With one metric, the corrected p is the two-sided p if there are as many AB as BA
                // pairs.
                let family = test.adjusted_p_values(&[&c.log_ratios]).unwrap()[0];
                if orders.iter().filter(|o| **o == Ab).count() * 2 == n && n < 14 {
                    assert!((family - c.p).abs() < 1e-9, "{n}: {family} {}", c.p);
                }
            }
            let test = RandomizationTest::new(&[Ab, Ba].repeat(n), 1);
            let none = test.compare_variants(vec![0.0; 2 * n]).unwrap();
            assert_eq!((none.p, none.estimate), (1.0, 0.0));
            assert_eq!(test.adjusted_p_values(&[&none.log_ratios]).unwrap(), [1.0]);
            assert!(!none.ci95.unwrap().excludes_zero());
        }
    }

    /// Counts how often a difference is reported for any of five correlated metrics without a true one,
    /// and how often the interval includes the true value. With 20 pairs, the test uses random orders.
    #[test]
    fn random_orders_keep_the_significance_level() {
        let (mut any, mut covered) = (0, 0);
        for seed in 0..200 {
            let mut s = RandomStream::new(seed, "level", 0);
            let mut orders = [vec![Ab; 10], vec![Ba; 10]].concat();
            s.shuffle(&mut orders);
            let test = RandomizationTest::new(&orders, seed);
            let common: Vec<f64> = (0..20).map(|_| s.standard_normal()).collect();
            let family: Vec<Vec<f64>> = (0..5)
                .map(|_| common.iter().map(|c| 0.02 * (c + s.standard_normal())).collect())
                .collect();
            let lists: Vec<&[f64]> = family.iter().map(Vec::as_slice).collect();
            any += usize::from(test.adjusted_p_values(&lists).unwrap().iter().any(|p| *p <= 0.05));
            let i = test.compare_variants(family[0].clone()).unwrap().ci95.unwrap();
            covered += usize::from(i.low <= 0.0 && 0.0 <= i.high);
        }
        // 10 of 200 are expected; the probability of 20 or more is 0.3 %.
        assert!((2..20).contains(&any), "{any}");
        assert!(covered > 180, "{covered}");
    }

    #[test]
    fn estimate_is_robust_to_one_outlier_pair() {
        let test = RandomizationTest::new(&[ORDERS, ORDERS].concat(), 1);
        let mut ratios = [0.30, 0.31, 0.29, 0.32, 0.28, 0.30, 0.33, 0.27].repeat(2);
        let usual = test.compare_variants(ratios.clone()).unwrap();
        // In one pair, another program ran during the period of A.
        ratios[4] = -5.0;
        let disturbed = test.compare_variants(ratios.clone()).unwrap();
        assert_near(disturbed.estimate, usual.estimate, 0.02);
        assert!(disturbed.p <= 0.05 && disturbed.ci95.unwrap().low > 0.0, "{disturbed:?}");
        assert!(disturbed.sd < 5.0 * usual.sd, "{disturbed:?}");
    }

    #[test]
    fn intervals_and_p_agree_with_outliers_too() {
        let mut random = RandomStream::new(7, "outliers", 0);
        for _ in 0..200 {
            let orders: Vec<PairOrder> =
                (0..9).map(|_| if random.uniform_unit() < 0.5 { Ab } else { Ba }).collect();
            let ratios: Vec<f64> = (0..9)
                .map(|_| {
                    let noise = 0.1 * (random.uniform_unit() - 0.3);
                    if random.uniform_unit() < 0.1 { 30.0 * noise } else { noise }
                })
                .collect();
            let c = RandomizationTest::new(&orders, 1).compare_variants(ratios).unwrap();
            if let Some(ci) = c.ci95 {
                let excludes = ci.low > 1e-6 || ci.high < -1e-6;
                assert!(excludes == (c.p <= 0.05 + 1e-9), "{c:?}");
                assert!(ci.low <= c.estimate && c.estimate <= ci.high, "{c:?}");
            }
        }
    }
}
