//! Simulated runs with a known rate and known percentiles. Counts how often the intervals of
//! `fwit_stats::sections` include them. Used by tests/sections.rs and
//! studies/src/bin/single_run_coverage.rs.

use fwit_stats::distributions::normal_quantile;
use fwit_stats::random::RandomStream;
use fwit_stats::sections::RunEstimates;
use fwit_stats::sparse::SparseHistogram;

const PERCENTILES: [f64; 2] = [0.5, 0.99];
/// Median number of responses per second.
const MEDIAN_RATE: f64 = 100.0;
/// Standard deviation of the logarithm of a second's level.
const LEVEL_SD: f64 = 0.1;
/// Standard deviation of the logarithm of a latency within its second.
const WITHIN_SECOND_SD: f64 = 0.3;

/// How often there was an interval, and how often it included the true value.
#[derive(Clone, Copy, Debug, Default)]
pub struct CoverageCounts {
    /// Number of runs.
    pub runs: u64,
    /// Runs with an interval.
    pub with_interval: u64,
    /// Intervals that include the true value.
    pub covered: u64,
}

/// Results for throughput, p50 and p99, from `runs` runs of `seconds` seconds. The level of the
/// seconds is an AR(1) process with the given `autocorrelation`. The rate and the median latency of
/// a second are proportional to the exponential of its level.
pub fn simulate_coverage(seconds: usize, autocorrelation: f64, runs: u64) -> [CoverageCounts; 3] {
    let mut hits = [CoverageCounts::default(); 3];
    // The mean of a log-normal rate, and the quantiles of the sum of two normal logarithms. Seconds
    // with a higher level have more requests, which raises the mean level of a request.
    let median = 5_000.0 * (LEVEL_SD * LEVEL_SD).exp();
    let spread = (LEVEL_SD * LEVEL_SD + WITHIN_SECOND_SD * WITHIN_SECOND_SD).sqrt();
    let truth = [
        MEDIAN_RATE * (LEVEL_SD * LEVEL_SD / 2.0).exp(),
        median,
        median * (normal_quantile(0.99) * spread).exp(),
    ];
    for run in 0..runs {
        let mut s = RandomStream::new(run, &format!("coverage {seconds} {autocorrelation}"), 0);
        let mut level = s.standard_normal();
        let cells: Vec<SparseHistogram> = (0..seconds)
            .map(|_| {
                let rate = MEDIAN_RATE * (LEVEL_SD * level).exp();
                // The fraction is rounded up or down at random, so that the mean number of
                // responses is the rate.
                let responses = rate as u64 + u64::from(s.bernoulli(rate.fract()));
                let mut cells = SparseHistogram::default();
                for _ in 0..responses {
                    let us = s.lognormal(5_000.0 * (LEVEL_SD * level).exp(), WITHIN_SECOND_SD);
                    cells.record(us as u64);
                }
                level = autocorrelation * level
                    + (1.0 - autocorrelation * autocorrelation).sqrt() * s.standard_normal();
                cells
            })
            .collect();
        let Some(found) = RunEstimates::new(&cells, &PERCENTILES) else { continue };
        for (i, hit) in hits.iter_mut().enumerate() {
            let estimate = if i == 0 { found.rate } else { found.percentiles[i - 1] };
            hit.runs += 1;
            if let Some(estimate) = estimate {
                let [low, high] = estimate.confidence_interval(0.95);
                hit.with_interval += 1;
                hit.covered += u64::from(low <= truth[i] && truth[i] <= high);
            }
        }
    }
    hits
}
