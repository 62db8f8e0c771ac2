//! Estimates a ratio of sums and its variance from the batches of a run, in bounded memory.

use crate::series::effective_sample_size;

/// The maximum number of batches, an even number. When it is reached, neighbouring batches are
/// merged in pairs.
const MAX_BATCHES: usize = 120;

/// The numerator and the denominator of a ratio.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct RatioSums {
    pub numerator: f64,
    pub denominator: f64,
}

impl RatioSums {
    fn total(batches: &[RatioSums]) -> RatioSums {
        RatioSums {
            numerator: batches.iter().map(|batch| batch.numerator).sum(),
            denominator: batches.iter().map(|batch| batch.denominator).sum(),
        }
    }
}

pub(super) struct RatioEstimate {
    pub ratio: f64,
    pub variance: f64,
    /// Degrees of freedom of the variance.
    pub df: f64,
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

    pub(super) fn sums(&self) -> RatioSums {
        RatioSums::total(&self.list)
    }

    /// `None` if there are fewer than two batches.
    pub(super) fn estimate(&self) -> Option<RatioEstimate> {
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
mod tests {
    use super::*;

    #[test]
    fn number_of_batches_is_bounded() {
        let mut batches = BatchedRatioEstimator::default();
        (1..=1_001).for_each(|i| batches.record_cumulative_sums(f64::from(i), f64::from(2 * i)));
        assert!(batches.list.len() <= MAX_BATCHES);
        assert_eq!(batches.sums(), RatioSums { numerator: 1_001.0, denominator: 2_002.0 });
        let (last, whole) = batches.list.split_last().unwrap();
        assert!(whole.iter().all(|b| b.denominator == 2.0 * batches.looks_per_batch as f64));
        assert_eq!(last.denominator, 2.0 * batches.looks_in_last_batch as f64);
    }
}
