//! Fits the fraction of late requests as a logistic function of the rate's logarithm.

use std::ops::RangeInclusive;

use super::RateStepResult;

/// Higher fractions are capped at this one, because the degree of an overload says nothing about
/// the capacity.
const MAX_LATE_FRACTION: f64 = 0.3;
/// Candidate slopes of the fitted curve, in logits per log rate.
const CANDIDATE_SLOPES: [f64; 7] = [6.0, 12.0, 25.0, 50.0, 100.0, 200.0, 400.0];
/// Steps of the bisection for the capacity. Each halves the error.
const BISECTION_STEPS: u32 = 30;
/// A steeper curve is preferred only if its deviance is below this fraction of the best so far.
const REQUIRED_DEVIANCE_RATIO: f64 = 0.999;

/// The fraction of late requests as a logistic function of the rate's logarithm.
#[derive(Clone, Copy)]
pub(super) struct LatenessCurve {
    /// The logit of the allowed fraction.
    allowed_logit: f64,
    /// The logarithm of the rate at which the curve has the allowed fraction.
    pub log_capacity: f64,
    /// In logits per log rate.
    pub slope: f64,
}

impl LatenessCurve {
    /// The curve with the least deviance whose capacity is in `possible_rates`. `allowed` is the
    /// fraction of late requests at the capacity.
    pub fn fit(
        steps: &[RateStepResult],
        allowed: f64,
        possible_rates: &RangeInclusive<f64>,
    ) -> Self {
        let allowed_logit = libm::log(allowed / (1.0 - allowed));
        let mut best = Self { allowed_logit, log_capacity: 0.0, slope: CANDIDATE_SLOPES[0] };
        let mut least_deviance = f64::INFINITY;
        for slope in CANDIDATE_SLOPES {
            let curve = Self { slope, ..best }.shift_to_match(steps, possible_rates);
            let deviance: f64 = steps.iter().map(|step| curve.deviance(step)).sum();
            if deviance < least_deviance * REQUIRED_DEVIANCE_RATIO {
                least_deviance = deviance;
                best = curve;
            }
        }
        best
    }

    /// Sets the capacity so that the curve predicts as many late requests as the steps had.
    fn shift_to_match(
        self,
        steps: &[RateStepResult],
        possible_rates: &RangeInclusive<f64>,
    ) -> Self {
        let mut low = libm::log(*possible_rates.start());
        let mut high = libm::log(*possible_rates.end());
        for _ in 0..BISECTION_STEPS {
            let middle = f64::midpoint(low, high);
            let shifted = Self { log_capacity: middle, ..self };
            let surplus: f64 = steps.iter().map(|step| shifted.surplus(step)).sum();
            if surplus > 0.0 { high = middle } else { low = middle }
        }
        Self { log_capacity: f64::midpoint(low, high), ..self }
    }

    fn late_fraction(self, rate: f64) -> f64 {
        let logit = self.allowed_logit + self.slope * (libm::log(rate) - self.log_capacity);
        1.0 / (1.0 + libm::exp(-logit.clamp(-30.0, 30.0)))
    }

    /// How many more requests of the step were late than the curve predicts.
    fn surplus(self, step: &RateStepResult) -> f64 {
        let fitted = self.late_fraction(step.rate).min(MAX_LATE_FRACTION);
        step.requests * (step.late_fraction.min(MAX_LATE_FRACTION) - fitted)
    }

    /// Half the binomial deviance of the step from the curve.
    fn deviance(self, step: &RateStepResult) -> f64 {
        let fitted = self.late_fraction(step.rate).clamp(1e-6, MAX_LATE_FRACTION);
        let observed = step.late_fraction.min(MAX_LATE_FRACTION);
        let term = |a: f64, b: f64| if a > 0.0 { a * libm::log(a / b) } else { 0.0 };
        step.requests * (term(observed, fitted) + term(1.0 - observed, 1.0 - fitted))
    }
}
