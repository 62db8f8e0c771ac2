//! Percentiles of one latency, and whether each of them may be shown.

use std::ops::{Index, IndexMut};

use fwit_quantities::statistic::Statistic;
use serde::{Deserialize, Serialize};

use crate::rounding::round_to_three_decimals;

pub use fwit_stats::buckets::{PercentileVisibility, percentile_visibility};

/// The percentiles of every table, in order.
pub const PERCENTILES: [f64; 5] = [0.5, 0.9, 0.95, 0.99, 0.999];

/// One of [`PERCENTILES`]. It indexes the arrays that have one value per percentile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Percentile {
    P50,
    P90,
    P95,
    P99,
    /// p99.9.
    P999,
}

impl Percentile {
    pub const ALL: [Percentile; 5] = [Self::P50, Self::P90, Self::P95, Self::P99, Self::P999];
    /// The tail is the first of these that has enough samples.
    pub const TAILS: [Percentile; 3] = [Self::P99, Self::P95, Self::P90];

    /// Returns `None` for a quantile that is not in [`PERCENTILES`].
    pub fn from_quantile(quantile: f64) -> Option<Percentile> {
        Self::ALL.into_iter().find(|percentile| percentile.quantile() == quantile)
    }

    /// `None` for any other statistic.
    pub fn from_statistic(statistic: Statistic) -> Option<Percentile> {
        Self::ALL.into_iter().find(|percentile| percentile.statistic() == statistic)
    }

    pub fn statistic(self) -> Statistic {
        Statistic::Percentile(self.quantile())
    }

    /// Between 0 and 1: 0.99 for p99.
    pub fn quantile(self) -> f64 {
        PERCENTILES[self]
    }
}

impl<T> Index<Percentile> for [T; 5] {
    type Output = T;

    fn index(&self, percentile: Percentile) -> &T {
        &self[percentile as usize]
    }
}

impl<T> IndexMut<Percentile> for [T; 5] {
    fn index_mut(&mut self, percentile: Percentile) -> &mut T {
        &mut self[percentile as usize]
    }
}

/// Count, mean and percentiles of one latency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencySummary {
    /// Number of samples.
    pub count: u64,
    /// Mean of the successful requests, µs.
    pub mean_us: f64,
    /// Largest, µs.
    pub max_us: u64,
    /// Of the successful requests; 0 if it is unknown.
    #[serde(default)]
    pub min_us: u64,
    /// Values at [`PERCENTILES`], µs, [including the censored times](fwit_stats::survival).
    /// [`percentile_visibility`] decides from the number of samples whether each may be shown.
    pub at_us: [u64; 5],
    /// Censored requests, if there were any.
    #[serde(default)]
    pub censored: Option<CensoredLatencies>,
    /// Which statistics are known, if another tool reported statistics but no distribution.
    #[serde(default)]
    #[serde(rename = "given")]
    pub reported: Option<AvailableStatistics>,
    /// Whether it was computed from the coarse histograms of a link.
    #[serde(default)]
    pub is_approximate: bool,
}

/// Which statistics of a latency are known. The others are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AvailableStatistics {
    pub mean: bool,
    /// The largest.
    pub max: bool,
    /// Those at [`PERCENTILES`].
    pub at: [bool; 5],
}

/// Requests whose latency has only a lower bound, because they failed or were cut off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CensoredLatencies {
    /// Number of those that took longer than the median of the successful requests.
    pub count: u64,
    /// The count and the sum, µs, of those that raise the mean.
    #[serde(default)]
    pub above_mean: (u64, f64),
    /// For each percentile, whether it falls among these requests: the true value is higher than
    /// the one in `at_us`.
    pub beyond: [bool; 5],
    /// Whether the longest request is one of them: the true maximum is higher than `max_us`.
    pub max_beyond: bool,
    /// Values at [`PERCENTILES`] of successful requests alone, µs.
    #[serde(rename = "answers_at_us")]
    pub successes_at_us: [u64; 5],
}

impl LatencySummary {
    /// Number of samples behind the percentiles: successful and censored requests.
    pub fn count_including_censored(&self) -> u64 {
        self.count.saturating_add(self.censored.map_or(0, |c| c.count))
    }

    /// The mean that tables and thresholds use, µs.
    pub fn mean_including_censored_us(&self) -> f64 {
        let Some((count @ 1.., sum_us)) = self.censored.map(|c| c.above_mean) else {
            return self.mean_us;
        };
        round_to_three_decimals(
            (self.mean_us * self.count as f64 + sum_us) / (self.count as f64 + count as f64),
        )
    }

    /// Whether the percentile is known.
    pub fn has_percentile(&self, percentile: Percentile) -> bool {
        self.reported.is_none_or(|reported| reported.at[percentile])
    }

    /// The percentile's value, µs. `None` if it is unknown, or has too few samples to be shown.
    pub fn percentile_us_if_enough_samples(&self, percentile: Percentile) -> Option<u64> {
        let visibility =
            percentile_visibility(percentile.quantile(), self.count_including_censored());
        (visibility != PercentileVisibility::Hidden && self.has_percentile(percentile))
            .then_some(self.at_us[percentile])
    }

    /// Whether the mean is known.
    pub fn has_mean(&self) -> bool {
        self.reported.is_none_or(|reported| reported.mean)
    }

    /// Whether the largest is known.
    pub fn has_max(&self) -> bool {
        self.reported.is_none_or(|reported| reported.max)
    }

    /// Whether the true percentile is higher than its value.
    pub fn is_percentile_lower_bound(&self, percentile: Percentile) -> bool {
        self.censored.is_some_and(|c| c.beyond[percentile])
    }

    /// Whether the true maximum is higher than its value.
    pub fn is_max_lower_bound(&self) -> bool {
        self.censored.is_some_and(|c| c.max_beyond)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_needs_ten_samples_above_it() {
        for (p, full, greyed) in [
            (0.5, 20, 6),
            (0.9, 100, 30),
            (0.95, 200, 60),
            (0.99, 1_000, 300),
            (0.999, 10_000, 3_000),
        ] {
            assert_eq!(percentile_visibility(p, full), PercentileVisibility::Full);
            assert_eq!(percentile_visibility(p, full - 1), PercentileVisibility::Greyed);
            assert_eq!(percentile_visibility(p, greyed), PercentileVisibility::Greyed);
            assert_eq!(percentile_visibility(p, greyed - 1), PercentileVisibility::Hidden);
        }
    }
}
