//! Draws the service times of the simulated cluster.
//!
//! Logarithm, exponential and cosine come from the `libm` crate (also through [`RandomStream`]), so
//! the results have the same bits natively and in wasm.

use fwit_plan::plan::{DistributionShape, ServiceTime, ServiceTimeDrift};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// The distribution of service times of one kind of work.
#[derive(Clone, Copy, Debug)]
pub struct ServiceTimeDistribution {
    shape: DistributionShape,
    /// The mean, ms. For `bimodal`, that of the fast mode.
    mean: f64,
    /// `exp(-sigma^2 / 2)`, the ratio of a lognormal's median to its mean.
    median: f64,
    sigma: f64,
    slow_share: f64,
    slow_factor: f64,
}

impl ServiceTimeDistribution {
    /// From a plan's parameters.
    pub fn new(service: &ServiceTime) -> ServiceTimeDistribution {
        let ServiceTime { shape, mean_ms, sigma, slow_share, slow_factor } = *service;
        let mean = match shape {
            DistributionShape::Bimodal => mean_ms / (1.0 - slow_share + slow_share * slow_factor),
            _ => mean_ms,
        };
        ServiceTimeDistribution {
            shape,
            mean,
            median: libm::exp(-sigma * sigma / 2.0),
            sigma,
            slow_share,
            slow_factor,
        }
    }

    /// Draws the next service time, multiplied by `factor`.
    pub fn sample(&self, random: &mut RandomStream, factor: f64) -> Micros {
        let ms = match self.shape {
            DistributionShape::Constant => self.mean,
            DistributionShape::Exponential => random.exponential(self.mean),
            DistributionShape::Lognormal => self.sample_lognormal(random, self.mean),
            DistributionShape::Bimodal => {
                let slow = random.bernoulli(self.slow_share);
                self.sample_lognormal(
                    random,
                    if slow { self.mean * self.slow_factor } else { self.mean },
                )
            }
        };
        Micros::from_millis(ms * factor)
    }

    fn sample_lognormal(&self, random: &mut RandomStream, mean: f64) -> f64 {
        if self.sigma > 0.0 { random.lognormal(mean * self.median, self.sigma) } else { mean }
    }
}

/// Limit of the factor's logarithm: the factor is between 0.01 and 100.
const MAX_LN_FACTOR: f64 = 4.605_170_185_988_092;

/// The drift: how much slower the cluster is than at its start.
#[derive(Debug)]
pub struct DriftProcess {
    drift: ServiceTimeDrift,
    random: RandomStream,
    /// Whole seconds that `x` includes.
    seconds: u64,
    x: f64,
    factor: f64,
}

impl DriftProcess {
    /// The drift at the start of the cluster.
    pub fn new(drift: ServiceTimeDrift, seed: u64) -> DriftProcess {
        DriftProcess {
            drift,
            random: RandomStream::new(seed, "sim drift", 0),
            seconds: 0,
            x: 0.0,
            factor: 1.0,
        }
    }

    /// The factor at a time. The time must not decrease between calls.
    pub fn slowdown_factor_at(&mut self, now: Micros) -> f64 {
        let seconds = now.0 / 1_000_000;
        if seconds > self.seconds {
            if self.drift.sigma > 0.0 {
                for _ in self.seconds..seconds {
                    self.x = self.drift.persistence * self.x
                        + self.drift.sigma * self.random.standard_normal();
                }
            }
            self.seconds = seconds;
            let ln = libm::log(self.drift.per_minute) * (seconds as f64 / 60.0) + self.x;
            self.factor = libm::exp(ln.clamp(-MAX_LN_FACTOR, MAX_LN_FACTOR));
        }
        self.factor
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shape_keeps_its_mean() {
        for shape in [
            DistributionShape::Constant,
            DistributionShape::Exponential,
            DistributionShape::Lognormal,
            DistributionShape::Bimodal,
        ] {
            let service_time = ServiceTimeDistribution::new(&ServiceTime {
                shape,
                sigma: 0.5,
                ..ServiceTime::exponential(4.0)
            });
            let mut random = RandomStream::new(1, "law", shape as u64);
            let drawn: Vec<f64> =
                (0..100_000).map(|_| service_time.sample(&mut random, 2.0).as_millis()).collect();
            let mean = drawn.iter().sum::<f64>() / 1e5;
            assert!((mean / 8.0 - 1.0).abs() < 0.02, "{shape:?}: {mean}");
            let slow = drawn.iter().filter(|d| **d > 3.0 * mean).count() as f64 / 1e5;
            match shape {
                DistributionShape::Constant => assert!(drawn.iter().all(|d| *d == 8.0)),
                DistributionShape::Bimodal => assert!((0.08..0.12).contains(&slow), "{slow}"),
                _ => {}
            }
        }
    }

    #[test]
    fn drift_has_a_trend_and_a_random_walk() {
        let mut steady = DriftProcess::new(
            ServiceTimeDrift { per_minute: 1.1, ..ServiceTimeDrift::default() },
            1,
        );
        assert_eq!(steady.slowdown_factor_at(Micros::ZERO), 1.0);
        assert!((steady.slowdown_factor_at(Micros::from_secs(120.0)) - 1.21).abs() < 1e-12);
        let walk =
            ServiceTimeDrift { sigma: 0.01, persistence: 1.0, ..ServiceTimeDrift::default() };
        let mut walk = DriftProcess::new(walk, 1);
        let path: Vec<f64> =
            (0..600).map(|s| walk.slowdown_factor_at(Micros(s * 1_000_000))).collect();
        assert!(path.windows(2).all(|p| (p[1] / p[0]).ln().abs() < 0.05) && path[599] != 1.0);
        // Even after a long time, the factor is at most 100.
        let mut far = DriftProcess::new(
            ServiceTimeDrift { per_minute: 2.0, ..ServiceTimeDrift::default() },
            1,
        );
        assert!((far.slowdown_factor_at(Micros::from_secs(86_400.0)) - 100.0).abs() < 1e-9);
    }
}
