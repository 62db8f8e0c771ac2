//! The schedule of an open load. The seed determines all due times.

use std::cell::Cell;

use fwit_plan::plan::split::PartIndex;
use fwit_plan::plan::{ArrivalDistribution, LoadStage, stages};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// Due times since the start, in ascending order. Endless without stages.
#[derive(Debug)]
pub(crate) struct ArrivalSchedule {
    rate_per_s: f64,
    arrivals: ArrivalDistribution,
    stages: Vec<LoadStage>,
    stream: RandomStream,
    /// In seconds, and not in whole microseconds, so that rounding errors don't add up.
    elapsed_s: f64,
    count: u64,
    part: PartIndex,
}

impl ArrivalSchedule {
    /// The schedule for a seed. If there are stages, they replace `rate_per_s`.
    pub fn new(
        seed: u64,
        rate_per_s: f64,
        arrivals: ArrivalDistribution,
        stages: &[LoadStage],
    ) -> ArrivalSchedule {
        let stages = stages.to_vec();
        // With stages, the times are those of a rate of 1. The inverse of the stages' integral
        // converts them.
        let rate_per_s = if stages.is_empty() { rate_per_s } else { 1.0 };
        ArrivalSchedule {
            rate_per_s,
            arrivals,
            stages,
            stream: RandomStream::new(seed, "arrivals", 0),
            elapsed_s: 0.0,
            count: 0,
            part: PartIndex::WHOLE,
        }
    }

    /// Parts take turns at constant arrivals. If all began at once, each would round its count up.
    pub fn in_turn_with_other_parts(self, part: PartIndex) -> ArrivalSchedule {
        ArrivalSchedule { part, ..self }
    }
}

impl Iterator for ArrivalSchedule {
    type Item = Micros;

    fn next(&mut self) -> Option<Micros> {
        let parts = f64::from(self.part.count.max(1));
        let turn = self.count as f64 + f64::from(self.part.index) / parts;
        self.count += 1;
        self.elapsed_s = match self.arrivals {
            // The end is not a part of the load, so the first request is due at once.
            ArrivalDistribution::Constant if self.stages.is_empty() => turn / self.rate_per_s,
            ArrivalDistribution::Constant => (turn + 1.0 / parts) / self.rate_per_s,
            ArrivalDistribution::Poisson => {
                self.elapsed_s + self.stream.exponential(1.0 / self.rate_per_s)
            }
        };
        let at = if self.stages.is_empty() {
            self.elapsed_s
        } else {
            stages::nth_arrival_time_s(&self.stages, self.elapsed_s)?
        };
        Some(Micros::from_secs(at))
    }
}

/// Counts arrivals of an open load by the window in which they were due.
#[derive(Debug, Default)]
pub struct ArrivalCount {
    total: Cell<u64>,
    measured: Cell<u64>,
}

impl ArrivalCount {
    pub(crate) fn increment(&self, is_measured: bool) {
        self.total.update(|count| count + 1);
        self.measured.update(|count| count + u64::from(is_measured));
    }

    /// Includes the warm-up.
    pub fn total(&self) -> u64 {
        self.total.get()
    }

    pub fn measured(&self) -> u64 {
        self.measured.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constant_arrivals_do_not_drift() {
        let mut s = ArrivalSchedule::new(1, 300.0, ArrivalDistribution::Constant, &[]);
        assert_eq!(s.nth(300 * 3_600), Some(Micros(3_600_000_000)));
    }

    #[test]
    fn parts_together_have_the_arrivals_of_the_whole() {
        for (rate, stages) in [(0.4, None), (12.0, None), (12.0, Some("0→12 in 3s"))] {
            let due = |part: PartIndex| {
                let fraction = 1.0 / f64::from(part.count);
                let mut stages =
                    stages.map(|it| stages::parse_stages(it).unwrap()).unwrap_or_default();
                stages.iter_mut().for_each(|stage| stage.target *= fraction);
                ArrivalSchedule::new(1, rate * fraction, ArrivalDistribution::Constant, &stages)
                    .in_turn_with_other_parts(part)
                    .take_while(|due| due.as_secs() < 2.7)
                    .map(|due| (due.0 + 50) / 100)
            };
            let mut together =
                Vec::from_iter((0..4).flat_map(|index| due(PartIndex { index, count: 4 })));
            together.sort_unstable();
            assert_eq!(together, Vec::from_iter(due(PartIndex::WHOLE)), "{rate} {stages:?}");
        }
    }

    #[test]
    fn stages_determine_the_rate() {
        let stages = stages::parse_stages("0→100 in 10s, 100 for 5s, 20 for 10s").unwrap();
        for arrivals in [ArrivalDistribution::Constant, ArrivalDistribution::Poisson] {
            let due: Vec<f64> =
                ArrivalSchedule::new(3, 1.0, arrivals, &stages).map(Micros::as_secs).collect();
            assert!(due.is_sorted() && due.last().is_some_and(|d| *d <= 25.0));
            let count_between =
                |from: f64, to: f64| due.iter().filter(|d| (from..to).contains(*d)).count() as f64;
            for (from, to, expected) in
                [(0.0, 5.0, 125.0), (5.0, 10.0, 375.0), (10.0, 15.0, 500.0), (15.0, 25.0, 200.0)]
            {
                let slack = if arrivals == ArrivalDistribution::Constant {
                    1.0
                } else {
                    4.0 * f64::sqrt(expected)
                };
                assert!(
                    (count_between(from, to) - expected).abs() <= slack,
                    "{arrivals:?} {from}: {}",
                    count_between(from, to)
                );
            }
        }
    }

    #[test]
    fn poisson_gaps_have_mean_and_variance_of_the_exponential() {
        let due: Vec<f64> = ArrivalSchedule::new(7, 200.0, ArrivalDistribution::Poisson, &[])
            .take(20_000)
            .map(Micros::as_secs)
            .collect();
        let gaps: Vec<f64> = due.windows(2).map(|w| w[1] - w[0]).collect();
        let n = gaps.len() as f64;
        let mean = gaps.iter().sum::<f64>() / n;
        let sd = (gaps.iter().map(|g| (g - mean).powi(2)).sum::<f64>() / n).sqrt();
        assert!((mean * 200.0 - 1.0).abs() < 0.03 && (sd / mean - 1.0).abs() < 0.05, "{mean} {sd}");
    }
}
