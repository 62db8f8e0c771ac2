//! How the speed of the simulated cluster changes over time.

use fwit_plan::plan::ServiceTimeDrift;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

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
