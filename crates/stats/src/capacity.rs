//! Estimates the capacity: the highest rate at which at most an allowed fraction of the requests is
//! late.
//!
//! Load is sent in short steps, at rates that alternate around the capacity. The fraction of late
//! requests is fitted as a logistic function of the rate's logarithm. Latencies within a step are
//! not independent, so the confidence interval comes from a jackknife over steps.

use std::ops::RangeInclusive;

/// Factor by which the rate grows until one is too high. It is less than 2, so that a cluster that
/// rejects the excess still serves more than half of the requests.
const RAMP_UP_FACTOR: f64 = 1.7;
/// Factor by which the rate shrinks if the first one is too high.
const RAMP_DOWN_FACTOR: f64 = 3.0;
/// Once the lowest failing and the highest passing rate are closer than this log ratio, the rates
/// alternate around the estimate.
const BRACKET_TOLERANCE: f64 = 0.04;
/// Distance of the two alternating rates from the estimate, in logits of the fitted curve.
const PROBE_OFFSET_LOGITS: f64 = 0.9;
/// The limits of that distance, as log ratios.
const MIN_PROBE_OFFSET: f64 = 0.003;
const MAX_PROBE_OFFSET: f64 = 0.1;
/// Only steps within this log ratio of the estimate affect the width of the confidence interval.
const JACKKNIFE_WINDOW: f64 = 0.25;
/// Half-width of the confidence interval in standard errors. It is more than the usual 2.0, because
/// the slope is estimated from few steps. Determined by simulating queues of known capacity.
const CRITICAL_VALUE: f64 = 3.0;

/// The result of one step of load at a constant rate.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RateStepResult {
    /// Requests per second.
    pub rate: f64,
    /// Number of requests.
    pub requests: f64,
    /// The fraction of them that was late, 0 to 1.
    pub late_fraction: f64,
}

/// The estimated capacity and its 95 % confidence interval, in requests per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CapacityInterval {
    pub low: f64,
    pub best: f64,
    pub high: f64,
}

/// The tried rates that are nearest to the capacity.
struct RateBracket {
    /// The highest rate below `failed` that passed. Higher ones don't count, because a short step
    /// can pass at a rate that fails in a longer one.
    passed: Option<f64>,
    /// The lowest rate that failed.
    failed: Option<f64>,
}

/// Chooses the rates of a capacity search within two bounds, and estimates the capacity from the
/// results.
#[derive(Clone, Debug, PartialEq)]
pub struct CapacityEstimator {
    first_rate: f64,
    min_rate: f64,
    max_rate: f64,
    /// The fraction of late requests that is allowed, above 0 and below 1.
    allowed_late_fraction: f64,
    steps: Vec<RateStepResult>,
    /// The lowest rate that failed and then passed.
    unreliable_rate: Option<f64>,
}

impl CapacityEstimator {
    /// A search that begins at `first`. `0 < lowest <= first <= highest`.
    pub fn new(first: f64, [lowest, highest]: [f64; 2], allowed: f64) -> CapacityEstimator {
        CapacityEstimator {
            first_rate: first,
            min_rate: lowest,
            max_rate: highest,
            allowed_late_fraction: allowed,
            steps: Vec::new(),
            unreliable_rate: None,
        }
    }

    /// Adds the result of a step. The first rate that fails is repeated immediately. If it then
    /// passes, the estimate leaves out the earlier step as an outlier.
    pub fn add_step(&mut self, step: RateStepResult) {
        if self.is_within_limit(&step) && self.rate_to_repeat() == Some(step.rate) {
            self.steps.pop();
            self.unreliable_rate = Some(step.rate.min(self.unreliable_rate.unwrap_or(f64::MAX)));
        }
        self.steps.push(step);
    }

    /// The rate of the last step, if it is the only one that was too high.
    fn rate_to_repeat(&self) -> Option<f64> {
        let failures = self.steps.iter().filter(|s| !self.is_within_limit(s)).count();
        self.steps
            .last()
            .filter(|last| failures == 1 && !self.is_within_limit(last))
            .map(|last| last.rate)
    }

    /// A rate just below the unreliable one, unless such a rate was tried. Only rates below every
    /// failure are reported as sustained, so the gap below it must be closed.
    fn rate_below_unreliable(&self) -> Option<f64> {
        let rate = self.unreliable_rate? / libm::exp(BRACKET_TOLERANCE / 2.0);
        let is_tried = self.steps.iter().any(|step| step.rate == rate);
        (!is_tried && rate >= self.min_rate).then_some(rate)
    }

    pub fn is_within_limit(&self, step: &RateStepResult) -> bool {
        step.late_fraction <= self.allowed_late_fraction
    }

    fn bracket(&self) -> RateBracket {
        let rates = |passed| {
            self.steps.iter().filter(move |s| self.is_within_limit(s) == passed).map(|s| s.rate)
        };
        let failed = rates(false).reduce(f64::min);
        let below_failure = rates(true).filter(|rate| failed.is_none_or(|failed| *rate < failed));
        RateBracket { passed: below_failure.reduce(f64::max), failed }
    }

    /// Whether the rates still change by large factors, so that short steps are enough.
    pub fn is_still_bracketing(&self) -> bool {
        self.steps
            .windows(2)
            .all(|pair| self.is_within_limit(&pair[0]) == self.is_within_limit(&pair[1]))
    }

    /// The next rate to try. `None` if the highest rate passed twice, or the lowest rate failed
    /// twice.
    pub fn next_rate(&self) -> Option<f64> {
        if let Some(rate) = self.rate_to_repeat().or(self.rate_below_unreliable()) {
            return Some(rate);
        }
        let tried = |rate: f64| self.steps.iter().filter(|s| s.rate == rate).count();
        let RateBracket { passed, failed } = self.bracket();
        match (passed, failed) {
            (None, None) => Some(self.first_rate),
            (Some(passed), None) if passed >= self.max_rate => {
                (tried(self.max_rate) < 2).then_some(self.max_rate)
            }
            (Some(passed), None) => Some((passed * RAMP_UP_FACTOR).min(self.max_rate)),
            (None, Some(failed)) if failed <= self.min_rate => {
                (tried(self.min_rate) < 2).then_some(self.min_rate)
            }
            (None, Some(failed)) => Some((failed / RAMP_DOWN_FACTOR).max(self.min_rate)),
            (Some(passed), Some(failed)) if libm::log(failed / passed) > BRACKET_TOLERANCE => {
                Some(libm::sqrt(passed * failed))
            }
            _ => {
                let LatenessCurve { log_capacity: best, slope, .. } = self.fit_curve(None);
                let offset =
                    (PROBE_OFFSET_LOGITS / slope).clamp(MIN_PROBE_OFFSET, MAX_PROBE_OFFSET);
                let offset = if self.steps.len().is_multiple_of(2) { offset } else { -offset };
                Some(libm::exp(best + offset).clamp(self.min_rate, self.max_rate))
            }
        }
    }

    /// The estimate so far. `None` until one rate has failed and one has passed.
    /// `undetectable_overload` is the fraction of overload that is too small to be noticed within a
    /// step.
    pub fn estimate(&self, undetectable_overload: f64) -> Option<CapacityInterval> {
        let RateBracket { passed: Some(passed), failed: Some(failed) } = self.bracket() else {
            return None;
        };
        let best = self.fit_curve(None).log_capacity;
        let half_width = CRITICAL_VALUE * self.jackknife_standard_error(best);
        let [mut low, mut high] = [best - half_width, best + half_width].map(libm::exp);

        let results_overlap =
            self.steps.iter().any(|step| step.rate >= failed && self.is_within_limit(step));
        if !results_overlap || libm::log(failed / passed) > BRACKET_TOLERANCE {
            // There was no step between the two rates, so the capacity can be anywhere in the gap.
            low = low.min(passed);
            high = high.max(failed);
        }
        Some(CapacityInterval {
            low: low / (1.0 + undetectable_overload),
            best: libm::exp(best),
            high,
        })
    }

    /// The standard error of `log_capacity`, from fits that each leave out one step near it.
    fn jackknife_standard_error(&self, log_capacity: f64) -> f64 {
        let mut estimates = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            if (libm::log(step.rate) - log_capacity).abs() < JACKKNIFE_WINDOW {
                estimates.push(self.fit_curve(Some(index)).log_capacity);
            }
        }
        let n = estimates.len() as f64;
        let mean = estimates.iter().sum::<f64>() / n.max(1.0);
        let squares: f64 = estimates.iter().map(|other| (other - mean) * (other - mean)).sum();
        libm::sqrt((n - 1.0).max(0.0) / n.max(1.0) * squares)
    }

    /// The curve with the least deviance, optionally leaving out one step.
    fn fit_curve(&self, excluded_step: Option<usize>) -> LatenessCurve {
        let mut steps = self.steps.clone();
        if let Some(index) = excluded_step {
            steps.remove(index);
        }
        let possible_rates = self.min_rate / RAMP_DOWN_FACTOR..=self.max_rate * RAMP_UP_FACTOR;
        LatenessCurve::fit(&steps, self.allowed_late_fraction, &possible_rates)
    }
}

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
struct LatenessCurve {
    /// The logit of the allowed fraction.
    allowed_logit: f64,
    /// The logarithm of the rate at which the curve has the allowed fraction.
    log_capacity: f64,
    /// In logits per log rate.
    slope: f64,
}

impl LatenessCurve {
    /// The curve with the least deviance whose capacity is in `possible_rates`. `allowed` is the
    /// fraction of late requests at the capacity.
    fn fit(steps: &[RateStepResult], allowed: f64, possible_rates: &RangeInclusive<f64>) -> Self {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    /// A single server with Poisson arrivals and exponential service times. Its latency is
    /// exponential too, so its capacity is known: `1 / service - ln(1 / allowed) / limit`.
    struct Mm1Queue {
        service_s: f64,
        free_s: f64,
        now_s: f64,
        random: RandomStream,
    }

    impl Mm1Queue {
        fn simulate_step(&mut self, rate: f64, limit_s: f64, length_s: f64) -> RateStepResult {
            let from = self.now_s + 1.0;
            let to = self.now_s + 1.0 + length_s;
            let mut arrival_s = self.now_s;
            let mut requests = 0.0;
            let mut late = 0.0;
            loop {
                arrival_s += self.random.exponential(1.0 / rate);
                if arrival_s > to {
                    break;
                }
                self.free_s = self.free_s.max(arrival_s) + self.random.exponential(self.service_s);
                if arrival_s >= from {
                    requests += 1.0;
                    late += f64::from(self.free_s - arrival_s >= limit_s);
                }
            }
            self.now_s = to;
            RateStepResult { rate, requests, late_fraction: late / f64::max(requests, 1.0) }
        }
    }

    /// `FWIT_SEARCHES` sets the number of searches.
    #[test]
    fn interval_covers_the_capacity_of_a_queue() {
        let requested = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
        let searches = requested.unwrap_or(15_u64);
        for (service_s, limit_s) in [(0.002, 0.05), (0.002, 0.2), (0.01, 0.2), (0.0005, 0.02)] {
            let capacity = 1.0 / service_s - libm::log(100.0) / limit_s;
            let (mut covered, mut width) = (0, 0.0);
            for seed in 0..searches {
                let random = RandomStream::new(seed, "queue", 0);
                let mut queue = Mm1Queue { service_s, free_s: 0.0, now_s: 0.0, random };
                let mut search = CapacityEstimator::new(50.0, [5.0, 5_000.0], 0.01);
                while queue.now_s < 290.0 {
                    let length = if search.is_still_bracketing() { 3.0 } else { 5.0 };
                    let step = queue.simulate_step(search.next_rate().unwrap(), limit_s, length);
                    if !search.is_within_limit(&step) {
                        queue.now_s = queue.now_s.max(queue.free_s);
                    }
                    search.add_step(step);
                }
                let found = search.estimate(limit_s / 5.0).unwrap();
                covered += u64::from((found.low..=found.high).contains(&capacity));
                width += (found.high - found.low) / capacity / searches as f64;
            }
            println!("{service_s} s, {limit_s} s: {covered} of {searches}, width {width:.3}");
            assert!(
                covered as f64 >= 0.93 * searches as f64 - 2.0,
                "{service_s} {limit_s}: {covered} of {searches}"
            );
            assert!(width < 0.5, "{service_s} {limit_s}: {width}");
        }
    }

    #[test]
    fn a_search_ends_at_the_highest_and_at_the_lowest_rate() {
        for (late, end) in [(0.0, 1_000.0), (1.0, 10.0)] {
            let mut search = CapacityEstimator::new(100.0, [10.0, 1_000.0], 0.01);
            let mut rates = Vec::new();
            while let Some(rate) = search.next_rate() {
                rates.push(rate);
                search.add_step(RateStepResult { rate, requests: 500.0, late_fraction: late });
            }
            assert!(rates.ends_with(&[end, end]) && rates.len() < 8, "{rates:?}");
            assert_eq!(search.estimate(0.0), None);
        }
    }

    #[test]
    fn tolerates_one_outlier_step() {
        let mut search = CapacityEstimator::new(50.0, [5.0, 10_000.0], 0.01);
        for n in 0..20 {
            let rate = search.next_rate().unwrap();
            let late = f64::from(n == 0 || rate > 500.0);
            search.add_step(RateStepResult { rate, requests: 500.0, late_fraction: late });
        }
        let CapacityInterval { low, high, .. } = search.estimate(0.0).unwrap();
        assert!(low <= 500.0 && high >= 500.0 && high / low < 1.2, "{low} {high}");
    }

    #[test]
    fn searches_the_gap_below_a_rate_that_failed_once() {
        let mut search = CapacityEstimator::new(50.0, [5.0, 10_000.0], 0.01);
        let mut rates = Vec::new();
        for step in 0..8 {
            let rate = search.next_rate().unwrap();
            let late = f64::from(step == 4 || rate > 500.0);
            search.add_step(RateStepResult { rate, requests: 500.0, late_fraction: late });
            rates.push(rate.round());
        }
        assert_eq!(rates[3..7], [246.0, 418.0, 418.0, 409.0]);
    }

    #[test]
    fn a_sharp_limit_is_found_closely() {
        let mut search = CapacityEstimator::new(100.0, [10.0, 10_000.0], 0.01);
        for _ in 0..25 {
            let rate = search.next_rate().unwrap();
            search.add_step(RateStepResult {
                rate,
                requests: 500.0,
                late_fraction: f64::from(rate > 1_234.0),
            });
        }
        let CapacityInterval { low, best, high } = search.estimate(0.0).unwrap();
        assert!(low <= 1_234.0 && high >= 1_234.0 && high / low < 1.06, "{low} {best} {high}");
    }

    #[test]
    fn the_search_continues_below_a_rate_that_passed_only_in_a_short_step() {
        let mut search = CapacityEstimator::new(50.0, [5.0, 1e4], 0.01);
        for _ in 0..17 {
            let rate = search.next_rate().unwrap();
            let capacity = if search.is_still_bracketing() { 420.0 } else { 330.0 };
            search.add_step(RateStepResult {
                rate,
                requests: 5.0 * rate,
                late_fraction: if rate > capacity { 0.5 } else { 0.0 },
            });
        }
        let CapacityInterval { low, best, high } = search.estimate(0.0).unwrap();
        assert!(low < 330.0 && high > 330.0 && best < 350.0, "{low} {best} {high}");
        assert!(search.steps.iter().any(|step| (310.0..330.0).contains(&step.rate)));
    }
}
