//! Confidence bounds that remain valid although a run is analysed every second. They decide whether
//! a run ends early. Each such interim analysis is called a look.
//!
//! The requests of a run are correlated, and so are its seconds. So the bounds are based on the
//! variation between batches (a batch is the time between two looks), and are never narrower than
//! for the same number of independent requests. All statistics are ratios of sums over batches:
//! requests above a limit to successful requests, errors to requests, latency to successful
//! requests, or successful requests to seconds.
//!
//! Sources: ratio estimator, Cochran, *Sampling Techniques*, 3rd ed., 6.3; correlation of batches,
//! Geyer 1992 ([`super::series::effective_sample_size`]); effective sample size of a share, Korn
//! and Graubard, *Survey Methodology* 24, 1998 (with their factor (t / z)² for few batches);
//! correction for several looks, Bonferroni.

use hdrhistogram::Histogram;

use crate::distributions::{beta_quantile, binomial_cdf, normal_quantile, t_quantile};
use crate::series::effective_sample_size;

/// The maximum fraction of runs that are stopped wrongly, over all looks and thresholds.
const MAX_FALSE_STOP_RATE: f64 = 0.01;
/// The minimum error probability of one look.
const MIN_ALPHA: f64 = 1e-12;

/// The one-sided error probability of each of `looks` looks at each of `tests` thresholds, so that
/// their total is at most [`MAX_FALSE_STOP_RATE`] (Bonferroni).
pub fn bonferroni_alpha_per_look(looks: u64, tests: usize) -> f64 {
    (MAX_FALSE_STOP_RATE / looks.max(1) as f64 / tests.max(1) as f64).max(MIN_ALPHA)
}

/// A lower and an upper bound in the unit of the statistic, each one-sided at the requested level.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConfidenceBounds {
    /// Lower bound.
    pub low: f64,
    /// Upper bound.
    pub high: f64,
}

struct EffectiveProportion {
    share: f64,
    /// The number of independent requests that would give the same precision as the batches. It is
    /// at most the actual number of requests.
    size: f64,
}

fn effective_proportion(
    batches: &BatchedRatioEstimator,
    alpha: f64,
) -> Option<EffectiveProportion> {
    let RatioEstimate { ratio: share, variance, df } = batches.estimate()?;
    let n = batches.sums().denominator;
    let independent = share * (1.0 - share) / n;
    let design_effect = if independent > 0.0 { (variance / independent).max(1.0) } else { 1.0 };
    let small_sample_factor = normal_quantile(alpha) / t_quantile(alpha, df);
    let size = n / design_effect * small_sample_factor * small_sample_factor;
    Some(EffectiveProportion { share, size })
}

/// Bounds of a proportion (0 to 1), from batches of hits and trials: Clopper and Pearson's bounds
/// for the effective number of independent trials. `None` if there are fewer than two batches.
///
/// Source: Korn and Graubard, *Survey Methodology* 24, 1998.
pub fn proportion_bounds(batches: &BatchedRatioEstimator, alpha: f64) -> Option<ConfidenceBounds> {
    let EffectiveProportion { share, size: n } = effective_proportion(batches, alpha)?;
    let hits = share * n;
    let low = if hits > 0.0 { beta_quantile(hits, n - hits + 1.0, alpha) } else { 0.0 };
    let high = if hits < n { beta_quantile(hits + 1.0, n - hits, 1.0 - alpha) } else { 1.0 };
    Some(ConfidenceBounds { low, high })
}

/// Bounds of the quantile `p` of a histogram's values, in its unit. The bounds are order
/// statistics, so they are valid for any distribution; their ranks follow from the effective number
/// of independent values. The batches count the values above the limit that is checked, and all
/// values. `None` if there are fewer than two batches. If no rank reaches the level, the bound is 0
/// or infinite.
///
/// Source: David and Nagaraja, *Order Statistics*, 3rd ed., 7.1.
pub fn quantile_bounds(
    histogram: &Histogram<u64>,
    p: f64,
    batches: &BatchedRatioEstimator,
    alpha: f64,
) -> Option<ConfidenceBounds> {
    let n = effective_proportion(batches, alpha)?.size.floor();
    let whole = n as u64;
    let share = |rank: u64| rank as f64 / n * histogram.len() as f64;
    // The value of rank r is above the quantile with probability P(B <= r - 1).
    let below = first_satisfying(whole, |k| binomial_cdf(k, whole, p) > alpha);
    let above = first_satisfying(whole, |k| binomial_cdf(k, whole, p) >= 1.0 - alpha) + 1;
    let low = (whole > 0 && below > 0)
        .then(|| histogram.lowest_equivalent(value_of_rank(histogram, share(below).floor())));
    let high = (above <= whole)
        .then(|| histogram.highest_equivalent(value_of_rank(histogram, share(above).ceil())));
    Some(ConfidenceBounds {
        low: low.map_or(0.0, |v| v as f64),
        high: high.map_or(f64::INFINITY, |v| v as f64),
    })
}

/// Bounds of the mean of a histogram's values, in its unit. The batches have the sum and the number
/// of the values. `None` if there are fewer than two batches.
pub fn mean_bounds(
    histogram: &Histogram<u64>,
    batches: &BatchedRatioEstimator,
    alpha: f64,
) -> Option<ConfidenceBounds> {
    let RatioEstimate { ratio: mean, variance, df } = batches.estimate()?;
    let sd = histogram.stdev();
    let independent = sd * sd / batches.sums().denominator;
    Some(t_bounds(mean, variance.max(independent), alpha, df))
}

/// Bounds of a rate, 1/s. The batches count successful requests and seconds. The variance is at
/// least that of Poisson arrivals. `None` if there are fewer than two batches.
pub fn rate_bounds(batches: &BatchedRatioEstimator, alpha: f64) -> Option<ConfidenceBounds> {
    let RatioEstimate { ratio: rate, variance, df } = batches.estimate()?;
    let RatioSums { numerator: successes, denominator: seconds } = batches.sums();
    let poisson_variance = (successes + 1.0) / (seconds * seconds);
    Some(t_bounds(rate, variance.max(poisson_variance), alpha, df))
}

fn t_bounds(middle: f64, variance: f64, alpha: f64, df: f64) -> ConfidenceBounds {
    let half = -t_quantile(alpha, df) * variance.sqrt();
    ConfidenceBounds { low: (middle - half).max(0.0), high: middle + half }
}

/// The value of this rank; the lowest rank is 1.
fn value_of_rank(histogram: &Histogram<u64>, rank: f64) -> u64 {
    let mut cumulative = 0;
    let found = histogram.iter_recorded().find(|cell| {
        cumulative += cell.count_at_value();
        cumulative as f64 >= rank.max(1.0)
    });
    found.map_or_else(|| histogram.max(), |cell| cell.value_iterated_to())
}

/// The smallest number in `0..=upper_bound` for which `predicate` is true; `upper_bound` if there
/// is none. `predicate` must be monotonic: false up to some number, then true.
fn first_satisfying(upper_bound: u64, predicate: impl Fn(u64) -> bool) -> u64 {
    let (mut low, mut high) = (0, upper_bound);
    while low < high {
        let middle = low + (high - low) / 2;
        if predicate(middle) { high = middle } else { low = middle + 1 }
    }
    low
}

/// The maximum number of batches, an even number. When it is reached, neighbouring batches are
/// merged in pairs.
const MAX_BATCHES: usize = 120;

/// The numerator and the denominator of a ratio.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct RatioSums {
    numerator: f64,
    denominator: f64,
}

impl RatioSums {
    fn total(batches: &[RatioSums]) -> RatioSums {
        RatioSums {
            numerator: batches.iter().map(|batch| batch.numerator).sum(),
            denominator: batches.iter().map(|batch| batch.denominator).sum(),
        }
    }
}

struct RatioEstimate {
    ratio: f64,
    variance: f64,
    /// Degrees of freedom of the variance.
    df: f64,
}

/// The increases of a ratio's numerator and denominator from one look to the next.
#[derive(Clone, Debug)]
pub struct BatchedRatioEstimator {
    list: Vec<RatioSums>,
    /// The cumulative sums at the last look.
    last_sums: RatioSums,
    looks_per_batch: usize,
    looks_in_last_batch: usize,
}

impl Default for BatchedRatioEstimator {
    fn default() -> BatchedRatioEstimator {
        BatchedRatioEstimator {
            list: Vec::new(),
            last_sums: RatioSums::default(),
            looks_per_batch: 1,
            looks_in_last_batch: 1,
        }
    }
}

impl BatchedRatioEstimator {
    /// Sets the initial values of the sums. Only increases from there are counted.
    pub fn set_initial_sums(&mut self, numerator: f64, denominator: f64) {
        self.last_sums = RatioSums { numerator, denominator };
    }

    /// Records a look, with the current cumulative sums.
    pub fn record_cumulative_sums(&mut self, numerator: f64, denominator: f64) {
        let increase = RatioSums {
            numerator: numerator - self.last_sums.numerator,
            denominator: denominator - self.last_sums.denominator,
        };
        // A batch needs a denominator above 0. Without one, this increase becomes part of the next
        // look.
        if increase.denominator <= 0.0 {
            return;
        }
        self.last_sums = RatioSums { numerator, denominator };
        match self.list.last_mut() {
            Some(last) if self.looks_in_last_batch < self.looks_per_batch => {
                last.numerator += increase.numerator;
                last.denominator += increase.denominator;
                self.looks_in_last_batch += 1;
            }
            _ => self.begin_batch(increase),
        }
    }

    fn begin_batch(&mut self, first_look: RatioSums) {
        // All batches are complete here, so merged pairs have equal numbers of looks too.
        if self.list.len() == MAX_BATCHES {
            self.list = self.list.chunks(2).map(RatioSums::total).collect();
            self.looks_per_batch *= 2;
        }
        self.list.push(first_look);
        self.looks_in_last_batch = 1;
    }

    fn sums(&self) -> RatioSums {
        RatioSums::total(&self.list)
    }

    /// `None` if there are fewer than two batches.
    fn estimate(&self) -> Option<RatioEstimate> {
        if self.list.len() < 2 {
            return None;
        }
        let k = self.list.len() as f64;
        let RatioSums { numerator, denominator } = self.sums();
        let ratio = numerator / denominator;
        let residuals: Vec<f64> =
            self.list.iter().map(|batch| batch.numerator - ratio * batch.denominator).collect();
        let squares: f64 = residuals.iter().map(|d| d * d).sum();
        let effective = effective_sample_size(&residuals).unwrap_or(k).clamp(1.0, k);
        let variance = k / (k - 1.0) * squares / (denominator * denominator) * k / effective;
        Some(RatioEstimate { ratio, variance, df: (effective - 1.0).max(1.0) })
    }
}

#[cfg(test)]
mod tests;
