//! Whether an outcome survives the worst case of the load generator's own error.

use super::Outcome;
use crate::judgement::evidence::{Basis, Estimate, Reason};
use crate::judgement::generator_error::LoadGenerator;

/// The load generator's error is ignored if it moves a ratio by less than this share of the margin,
/// or of the change.
const NEGLIGIBLE_SHARE_OF_MARGIN: f64 = 0.5;
const NEGLIGIBLE_SHARE_OF_CHANGE: f64 = 0.1;

impl Estimate {
    /// The ratio of the costs, of which less is better.
    pub(super) fn cost(&self) -> f64 {
        self.orient(self.ratio)
    }

    pub(super) fn is_error_negligible_at(&self, cost: f64) -> bool {
        let change = 1.0 - cost.min(1.0 / cost);
        let tolerance = f64::max(
            NEGLIGIBLE_SHARE_OF_MARGIN * self.metric.margin,
            NEGLIGIBLE_SHARE_OF_CHANGE * change,
        );
        self.error
            .cost_range(cost)
            .iter()
            .all(|end| *end == cost || (end / cost - 1.0).abs() <= tolerance)
    }

    /// The range of the true costs. A negligible error is left out.
    pub(super) fn true_costs(&self, cost: f64) -> [f64; 2] {
        if self.is_error_negligible_at(cost) { [cost; 2] } else { self.error.cost_range(cost) }
    }

    /// The estimate if the error explains as much of the change as it can.
    pub(super) fn worst_case(&self) -> Estimate {
        let moved = |ratio: f64| {
            let [lowest, highest] = self.error.cost_range(self.orient(ratio));
            self.orient(if self.looks_better() { highest } else { lowest })
        };
        Estimate {
            ratio: moved(self.ratio),
            interval: self.interval.map(|ends| ends.map(moved)),
            ..self.clone()
        }
    }

    /// The costs at the ends of the interval that a test of equivalence rests on.
    fn tested_costs(&self) -> [f64; 2] {
        let ci90 = if let Basis::Pairs { ci90, .. } = self.basis { ci90 } else { None };
        self.orient_interval(ci90.or(self.interval).unwrap_or([self.ratio; 2]))
    }

    pub(super) fn could_error_hide_regression(&self) -> bool {
        let [_, highest] = self.tested_costs();
        let [_, worst] = self.true_costs(highest);
        worst > highest.max(1.0 + self.metric.margin)
    }

    /// `Some` if the `measured` outcome does not survive the worst case.
    pub(super) fn masked_by(&self, measured: Outcome) -> Option<Reason> {
        let cost = self.cost();
        let is_masked = match measured {
            Outcome::Equivalent => {
                let [lowest, _] = self.tested_costs();
                let [best, _] = self.true_costs(lowest);
                best < lowest.min(1.0 / (1.0 + self.metric.margin))
                    || self.could_error_hide_regression()
            }
            _ if self.basis == Basis::TooFewSamples || self.is_error_negligible_at(cost) => false,
            Outcome::Better | Outcome::Worse => {
                let worst_case = self.worst_case();
                let excludes_one = |estimate: &Estimate| {
                    estimate.interval.is_some_and(|[low, high]| low > 1.0 || high < 1.0)
                };
                let loses_proof = excludes_one(self) && !excludes_one(&worst_case);
                worst_case.outcome_at_face_value() != measured || loses_proof
            }
            _ => {
                let [low, high] = self.error.cost_range(cost);
                (low..=high).contains(&1.0)
            }
        };
        is_masked.then(|| self.generator_reason(measured))
    }

    pub(super) fn generator_reason(&self, measured: Outcome) -> Reason {
        let is_due_to_wait = match measured {
            Outcome::Equivalent => self.error.has_wait(),
            _ => self.error.is_explained_by_wait(self.cost()),
        };
        match self.error.browser {
            _ if is_due_to_wait => Reason::ConnectionWait,
            Some(_) => Reason::GeneratorDelay(LoadGenerator::Browser),
            None => Reason::GeneratorDelay(LoadGenerator::Native),
        }
    }
}
