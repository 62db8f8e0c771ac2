//! Compares a change with its noise and with the margin, regardless of what has caused it.

use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;

use super::{Certainty, Outcome};
use crate::judgement::evidence::{Basis, Estimate, Role};
use crate::judgement::statistic::LARGE_TAIL_FACTOR;

/// Without an interval, a value other than a tail must change by this share.
const MIN_UNCONFIRMED_CHANGE: f64 = 0.2;
/// A smaller change is within the precision of the histograms.
const MIN_CHANGE: f64 = 0.01;

impl Estimate {
    pub fn certainty(&self) -> Certainty {
        let is_beyond_noise = match (self.basis, self.interval) {
            (Basis::Step, _) => true,
            (Basis::PooledPairs { is_different }, _) => is_different,
            (Basis::Pairs { .. }, _) if self.is_surely_large() => true,
            (Basis::Pairs { is_different: true, p_among_experiments, .. }, _) => {
                p_among_experiments <= SIGNIFICANCE_LEVEL
            }
            (Basis::TooFewSamples, _) | (_, None) => return Certainty::Unconfirmed,
            (Basis::Pairs { .. }, _) => false,
            (Basis::Repeats { p }, _) => p < SIGNIFICANCE_LEVEL && self.size() >= MIN_CHANGE,
            (Basis::SingleRuns, Some([low, high])) => low > 1.0 || high < 1.0,
        };
        let is_provable = self.role != Role::Supplementary || self.is_large();
        if is_beyond_noise && is_provable { Certainty::BeyondNoise } else { Certainty::WithinNoise }
    }

    /// Whether the change is worth stating even without an interval.
    pub fn is_large(&self) -> bool {
        self.basis != Basis::TooFewSamples && self.is_large_ratio(self.ratio)
    }

    /// Few pairs can't give the small p-value that many tests together need. That must not let
    /// such a change pass.
    fn is_surely_large(&self) -> bool {
        self.interval.is_some_and(|[low, high]| {
            (low > 1.0) == (high > 1.0) && self.is_large_ratio(low) && self.is_large_ratio(high)
        })
    }

    pub(in crate::judgement) fn is_large_ratio(&self, ratio: f64) -> bool {
        if self.metric.is_tail() {
            return ratio.max(1.0 / ratio) >= LARGE_TAIL_FACTOR;
        }
        (ratio - 1.0).abs() >= MIN_UNCONFIRMED_CHANGE - f64::EPSILON
    }

    /// The outcome if both sides have done the same work.
    pub(super) fn outcome_at_face_value(&self) -> Outcome {
        let limit = 1.0 + self.metric.margin;
        let is_equivalent = match self.basis {
            Basis::Pairs { is_equivalent, .. } => is_equivalent,
            Basis::TooFewSamples => false,
            _ => self.interval.is_some_and(|[low, high]| low >= 1.0 / limit && high <= limit),
        };
        let has_changed = match (self.certainty(), self.basis) {
            // The noise within runs does not cover drift between them, and a series is searched
            // for steps in many metrics.
            (Certainty::BeyondNoise, Basis::SingleRuns | Basis::Step) => {
                self.size() >= libm::log(limit)
            }
            (Certainty::BeyondNoise, _) => true,
            (Certainty::WithinNoise, _) => false,
            (Certainty::Unconfirmed, _) => self.is_large(),
        };
        match has_changed {
            _ if is_equivalent => Outcome::Equivalent,
            true if self.looks_better() => Outcome::Better,
            true => Outcome::Worse,
            false => Outcome::Undecided,
        }
    }

    /// Whether a one-sided test shows that B is not worse by more than the margin.
    pub(super) fn has_bounded_regression(&self) -> bool {
        let Basis::Pairs { ci90: Some([low, high]), .. } = self.basis else { return false };
        let limit = 1.0 + self.metric.margin;
        if self.metric.is_higher_better() { low >= 1.0 / limit } else { high <= limit }
    }
}
