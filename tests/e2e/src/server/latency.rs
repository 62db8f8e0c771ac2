//! Response times of the test server.

use std::time::Duration;

use fwit_stats::random::RandomStream;

/// How long each request takes after its arrival.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum LatencyProfile {
    /// No delay.
    Immediate,
    /// A constant time.
    Fixed(Duration),
    /// One of two times, at random.
    Bimodal {
        /// The time of most requests.
        fast: Duration,
        /// The time of the other requests.
        slow: Duration,
        /// The fraction of slow requests, 0 to 1.
        slow_share: f64,
    },
    /// Lognormal times: a few requests take many times the median.
    HeavyTailed {
        median: Duration,
        /// Standard deviation of the logarithm. With 1, the p99 is ten times the median.
        sigma: f64,
        max: Duration,
    },
    /// A constant time, with one period in which no response is sent.
    Stall {
        /// The constant time.
        usual: Duration,
        /// When the server stops responding, counted from the first request.
        after: Duration,
        /// How long the stall lasts.
        length: Duration,
    },
}

/// Generates the response times of a latency profile.
#[derive(Debug)]
pub(super) struct LatencySampler {
    profile: LatencyProfile,
    rng: RandomStream,
}

impl LatencySampler {
    pub(super) fn new(profile: LatencyProfile) -> Self {
        Self { profile, rng: RandomStream::new(1, "pace", 0) }
    }

    /// The response time of a request that arrives `since_first_request` after the first one.
    pub(super) fn next_latency(&mut self, since_first_request: Duration) -> Duration {
        match self.profile {
            LatencyProfile::Immediate => Duration::ZERO,
            LatencyProfile::Fixed(time) => time,
            LatencyProfile::Bimodal { fast, slow, slow_share } => {
                if self.rng.uniform_unit() < slow_share { slow } else { fast }
            }
            LatencyProfile::HeavyTailed { median, sigma, max } => {
                median.mul_f64((sigma * self.sample_standard_normal()).exp()).min(max)
            }
            LatencyProfile::Stall { usual, after, length } => {
                let respond_at = since_first_request + usual;
                let end = after + length;
                if respond_at > after && since_first_request < end {
                    end - since_first_request
                } else {
                    usual
                }
            }
        }
    }

    /// A standard normal random number (Box-Muller transform).
    fn sample_standard_normal(&mut self) -> f64 {
        let u = self.rng.uniform_unit();
        let v = self.rng.uniform_unit();
        (-2.0 * (1.0 - u).ln()).sqrt() * (std::f64::consts::TAU * v).cos()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn stall_delays_responses_that_fall_inside_it() {
        let mut sampler = LatencySampler::new(LatencyProfile::Stall {
            usual: ms(2),
            after: ms(100),
            length: ms(50),
        });
        let times = [0, 97, 99, 120, 149, 150, 200].map(|at| sampler.next_latency(ms(at)));
        assert_eq!(times, [2, 2, 51, 30, 1, 2, 2].map(ms));
    }

    #[test]
    fn sampled_latencies_match_the_profile() {
        let mut sampler = LatencySampler::new(LatencyProfile::Bimodal {
            fast: ms(20),
            slow: ms(60),
            slow_share: 0.3,
        });
        let slow = (0..10_000).filter(|_| sampler.next_latency(ms(0)) == ms(60)).count();
        assert!((2_800..3_200).contains(&slow), "{slow}");
        let mut sampler = LatencySampler::new(LatencyProfile::HeavyTailed {
            median: ms(10),
            sigma: 1.0,
            max: ms(1_000),
        });
        let mut times: Vec<_> =
            (0..10_000).map(|_| sampler.next_latency(ms(0)).as_secs_f64() * 1e3).collect();
        times.sort_by(f64::total_cmp);
        // The p99 of a standard lognormal distribution is exp(2.326).
        assert!((9.5..10.5).contains(&times[5_000]) && (88.0..120.0).contains(&times[9_900]));
    }
}
