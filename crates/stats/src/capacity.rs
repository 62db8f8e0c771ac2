//! The highest rate at which no more than an allowed share of the requests is late.
//!
//! Load is sent in short steps, with alternating rates around the capacity. The share of late
//! requests is fitted as a logistic function of the rate's logarithm. Latencies within a step are
//! not independent, so the interval is a jackknife over steps.

/// Factor between the first rates, until one is too high. It is less than 2, so that a cluster that
/// refuses the excess still answers more than half of the requests.
const CLIMB: f64 = 1.7;
/// Factor between the first rates if the first one is too high, and lower ones are tried.
const DESCENT: f64 = 3.0;
/// When the lowest rate that was too high and the highest one that was not are closer than this log
/// ratio, the rates alternate around the estimate.
const NEAR: f64 = 0.04;
/// Distance of both rates from the estimate, in units of the curve's logit.
const SPREAD: f64 = 0.9;
/// Higher shares are reduced to this one, because the degree of an overload says nothing about the
/// capacity.
const SHARE_MAX: f64 = 0.3;
/// Slopes of the fitted curve, logits per log rate.
const SLOPES: [f64; 7] = [6.0, 12.0, 25.0, 50.0, 100.0, 200.0, 400.0];
/// Only steps within this log ratio of the estimate affect the interval's length.
const RELEVANT: f64 = 0.25;
/// Half the interval's length in standard errors. It is more than the usual 2.0, because the slope
/// is estimated from few steps. Determined by simulation with queues of known capacity.
const ERRORS: f64 = 3.0;

/// The result of a step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    /// Requests per second.
    pub rate: f64,
    /// Number of requests.
    pub requests: f64,
    /// The share of them that was late, 0 to 1.
    pub late: f64,
}

/// The capacity and its 95 % interval, requests per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Estimate {
    pub low: f64,
    pub best: f64,
    pub high: f64,
}

/// A search between two rates.
#[derive(Clone, Debug, PartialEq)]
pub struct Search {
    first: f64,
    lowest: f64,
    highest: f64,
    /// The share of late requests that is allowed, above 0 and below 1.
    allowed: f64,
    steps: Vec<Step>,
}

impl Search {
    /// A search that begins at `first`. `0 < lowest <= first <= highest`.
    pub fn new(first: f64, [lowest, highest]: [f64; 2], allowed: f64) -> Search {
        Search { first, lowest, highest, allowed, steps: Vec::new() }
    }

    /// Adds the result of a step. The first rate that is too high is repeated immediately. If the
    /// limit then holds, the earlier step was disturbed, and is removed.
    pub fn add(&mut self, step: Step) {
        if self.held(&step) && self.to_repeat() == Some(step.rate) {
            self.steps.pop();
        }
        self.steps.push(step);
    }

    /// The rate of the last step, if it is the only one that was too high.
    fn to_repeat(&self) -> Option<f64> {
        let broken = self.steps.iter().filter(|s| !self.held(s)).count();
        self.steps.last().filter(|last| broken == 1 && !self.held(last)).map(|last| last.rate)
    }

    /// Whether the limit held in a step.
    pub fn held(&self, step: &Step) -> bool {
        step.late <= self.allowed
    }

    /// The highest rate at which the limit held, and the lowest at which it did not.
    fn bracket(&self) -> (Option<f64>, Option<f64>) {
        let rates = |held| self.steps.iter().filter(move |s| self.held(s) == held).map(|s| s.rate);
        (rates(true).reduce(f64::max), rates(false).reduce(f64::min))
    }

    /// Whether the rates still change by large factors, so that short steps are enough.
    pub fn is_rough(&self) -> bool {
        matches!(self.bracket(), (None, _) | (_, None))
    }

    /// The next rate. `None` if the limit held twice at the highest rate, or failed twice at the
    /// lowest.
    pub fn next(&self) -> Option<f64> {
        if let Some(rate) = self.to_repeat() {
            return Some(rate);
        }
        let tried = |rate: f64| self.steps.iter().filter(|s| s.rate == rate).count();
        match self.bracket() {
            (None, None) => Some(self.first),
            (Some(held), None) if held >= self.highest => {
                (tried(self.highest) < 2).then_some(self.highest)
            }
            (Some(held), None) => Some((held * CLIMB).min(self.highest)),
            (None, Some(broke)) if broke <= self.lowest => {
                (tried(self.lowest) < 2).then_some(self.lowest)
            }
            (None, Some(broke)) => Some((broke / DESCENT).max(self.lowest)),
            (Some(held), Some(broke)) if libm::log(broke / held) > NEAR => {
                Some(libm::sqrt(held * broke))
            }
            _ => {
                let (best, slope) = self.fit(None);
                let away = (SPREAD / slope).clamp(0.003, 0.1);
                let away = if self.steps.len().is_multiple_of(2) { away } else { -away };
                Some(libm::exp(best + away).clamp(self.lowest, self.highest))
            }
        }
    }

    /// The estimate so far. `None` until one rate was too high and one was not. `unseen` is the
    /// share of overload that is too small to be noticed within a step.
    pub fn estimate(&self, unseen: f64) -> Option<Estimate> {
        let (Some(held), Some(broke)) = self.bracket() else { return None };
        let (best, _) = self.fit(None);
        let near = |s: &&Step| (libm::log(s.rate) - best).abs() < RELEVANT;
        let n = self.steps.iter().filter(near).count() as f64;
        let without = |(i, _)| self.fit(Some(i)).0;
        let others = self.steps.iter().enumerate().filter(|(_, s)| near(s)).map(without);
        let others: Vec<f64> = others.collect();
        let mean = others.iter().sum::<f64>() / n.max(1.0);
        let squares = others.iter().map(|other| (other - mean) * (other - mean)).sum::<f64>();
        let half = ERRORS * libm::sqrt((n - 1.0).max(0.0) / n.max(1.0) * squares);
        let [mut low, mut high] = [best - half, best + half].map(libm::exp);
        if broke > held {
            // There was no step between the two rates, so the capacity can be anywhere in the gap.
            (low, high) = (low.min(held), high.max(broke));
        }
        Some(Estimate { low: low / (1.0 + unseen), best: libm::exp(best), high })
    }

    /// Fits the curve, optionally without one of the steps. Returns the logarithm of the rate at
    /// which the share of late requests is the allowed one, and the slope.
    fn fit(&self, without: Option<usize>) -> (f64, f64) {
        let offset = libm::log(self.allowed / (1.0 - self.allowed));
        let steps = || self.steps.iter().enumerate().filter(|(i, _)| Some(*i) != without);
        let share = |step: &Step, capacity: f64, slope: f64| {
            let logit = offset + slope * (libm::log(step.rate) - capacity);
            1.0 / (1.0 + libm::exp(-logit.clamp(-30.0, 30.0)))
        };
        let mut best = (f64::INFINITY, 0.0, SLOPES[0]);
        for slope in SLOPES {
            let (mut low, mut high) =
                (libm::log(self.lowest / DESCENT), libm::log(self.highest * CLIMB));
            for _ in 0..30 {
                let middle = f64::midpoint(low, high);
                let surplus: f64 = steps()
                    .map(|(_, s)| {
                        let fitted = share(s, middle, slope).min(SHARE_MAX);
                        s.requests * (s.late.min(SHARE_MAX) - fitted)
                    })
                    .sum();
                *if surplus > 0.0 { &mut high } else { &mut low } = middle;
            }
            let capacity = f64::midpoint(low, high);
            let deviance = |(_, s): (usize, &Step)| {
                let fitted = share(s, capacity, slope).clamp(1e-6, SHARE_MAX);
                let seen = s.late.min(SHARE_MAX);
                let part = |a: f64, b: f64| if a > 0.0 { a * libm::log(a / b) } else { 0.0 };
                s.requests * (part(seen, fitted) + part(1.0 - seen, 1.0 - fitted))
            };
            let deviance: f64 = steps().map(deviance).sum();
            if deviance < best.0 * 0.999 {
                best = (deviance, capacity, slope);
            }
        }
        (best.1, best.2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::Stream;

    /// A single server with Poisson arrivals and exponential service times. Its latency is
    /// exponential too, so its capacity is known: `1 / service - ln(1 / allowed) / limit`.
    struct Queue {
        service_s: f64,
        free_s: f64,
        now_s: f64,
        random: Stream,
    }

    impl Queue {
        fn step(&mut self, rate: f64, limit_s: f64, length_s: f64) -> Step {
            let (from, to) = (self.now_s + 1.0, self.now_s + 1.0 + length_s);
            let (mut at, mut all, mut late) = (self.now_s, 0.0, 0.0);
            loop {
                at += self.random.exponential(1.0 / rate);
                if at > to {
                    break;
                }
                self.free_s = self.free_s.max(at) + self.random.exponential(self.service_s);
                if at >= from {
                    all += 1.0;
                    late += f64::from(self.free_s - at >= limit_s);
                }
            }
            self.now_s = to;
            Step { rate, requests: all, late: late / f64::max(all, 1.0) }
        }
    }

    /// `FWIT_SEARCHES` sets the number of searches.
    #[test]
    fn the_interval_holds_the_capacity_of_a_queue() {
        let wanted = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
        let all = wanted.unwrap_or(15_u64);
        for (service_s, limit_s) in [(0.002, 0.05), (0.002, 0.2), (0.01, 0.2), (0.0005, 0.02)] {
            let capacity = 1.0 / service_s - libm::log(100.0) / limit_s;
            let (mut right, mut width) = (0, 0.0);
            for seed in 0..all {
                let random = Stream::new(seed, "queue", 0);
                let mut queue = Queue { service_s, free_s: 0.0, now_s: 0.0, random };
                let mut search = Search::new(50.0, [5.0, 5_000.0], 0.01);
                while queue.now_s < 290.0 {
                    let length = if search.is_rough() { 3.0 } else { 5.0 };
                    let step = queue.step(search.next().unwrap(), limit_s, length);
                    if !search.held(&step) {
                        queue.now_s = queue.now_s.max(queue.free_s);
                    }
                    search.add(step);
                }
                let found = search.estimate(limit_s / 5.0).unwrap();
                right += u64::from((found.low..=found.high).contains(&capacity));
                width += (found.high - found.low) / capacity / all as f64;
            }
            println!("{service_s} s, {limit_s} s: {right} of {all}, width {width:.3}");
            assert!(
                right as f64 >= 0.93 * all as f64 - 2.0,
                "{service_s} {limit_s}: {right} of {all}"
            );
            assert!(width < 0.5, "{service_s} {limit_s}: {width}");
        }
    }

    #[test]
    fn a_search_ends_at_the_highest_and_at_the_lowest_rate() {
        for (late, end) in [(0.0, 1_000.0), (1.0, 10.0)] {
            let mut search = Search::new(100.0, [10.0, 1_000.0], 0.01);
            let mut rates = Vec::new();
            while let Some(rate) = search.next() {
                rates.push(rate);
                search.add(Step { rate, requests: 500.0, late });
            }
            assert!(rates.ends_with(&[end, end]) && rates.len() < 8, "{rates:?}");
            assert_eq!(search.estimate(0.0), None);
        }
    }

    #[test]
    fn one_disturbed_step_does_not_mislead() {
        let mut search = Search::new(50.0, [5.0, 10_000.0], 0.01);
        for n in 0..20 {
            let rate = search.next().unwrap();
            let late = f64::from(n == 0 || rate > 500.0);
            search.add(Step { rate, requests: 500.0, late });
        }
        let Estimate { low, high, .. } = search.estimate(0.0).unwrap();
        assert!(low <= 500.0 && high >= 500.0 && high / low < 1.2, "{low} {high}");
    }

    #[test]
    fn a_sharp_limit_is_found_closely() {
        let mut search = Search::new(100.0, [10.0, 10_000.0], 0.01);
        for _ in 0..25 {
            let rate = search.next().unwrap();
            search.add(Step { rate, requests: 500.0, late: f64::from(rate > 1_234.0) });
        }
        let Estimate { low, best, high } = search.estimate(0.0).unwrap();
        assert!(low <= 1_234.0 && high >= 1_234.0 && high / low < 1.06, "{low} {best} {high}");
    }
}
