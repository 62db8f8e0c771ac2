//! Unit tests of `sequential`.

use super::*;
use crate::histogram::new_latency_histogram;
use crate::random::RandomStream;

const SIMULATED_RUNS: u64 = 400;
const LOOKS_PER_RUN: u64 = 60;
const REQUESTS_PER_SECOND: usize = 100;
/// Standard deviation of the latencies' logarithm.
const SIGMA: f64 = 0.5;

/// Log-normal latencies, µs, with a given p95. `correlation` is that of the logarithm from one
/// request to the next.
struct CorrelatedLatencies {
    stream: RandomStream,
    median: f64,
    correlation: f64,
    state: f64,
}

impl CorrelatedLatencies {
    fn new(seed: u64, p95: f64, correlation: f64) -> CorrelatedLatencies {
        let mut stream = RandomStream::new(seed, "latencies", 0);
        let state = stream.standard_normal();
        let median = p95 / libm::exp(SIGMA * normal_quantile(0.95));
        CorrelatedLatencies { stream, median, correlation, state }
    }

    fn next_latency_us(&mut self) -> f64 {
        let new = (1.0 - self.correlation * self.correlation).sqrt();
        self.state = self.correlation * self.state + new * self.stream.standard_normal();
        self.median * libm::exp(SIGMA * self.state)
    }
}

/// The first looks at which p95 reaches the limit: the measured value, and its lower bound.
fn measured_and_proven_breach_seconds(
    [p95, limit]: [f64; 2],
    correlation: f64,
    seed: u64,
    looks: u64,
    rate: usize,
) -> [Option<u64>; 2] {
    let mut latencies = CorrelatedLatencies::new(seed, p95, correlation);
    let mut histogram = new_latency_histogram();
    let mut batches = BatchedRatioEstimator::default();
    let mut above = 0_u64;
    let alpha = bonferroni_alpha_per_look(looks, 1);
    let mut value = None;
    let bound = (1..=looks).find(|look| {
        for _ in 0..rate {
            let us = latencies.next_latency_us();
            histogram.record(us as u64).unwrap();
            above += u64::from(us >= limit);
        }
        batches.record_cumulative_sums(above as f64, histogram.len() as f64);
        // The bound can reach the limit only if the value does.
        if above as f64 <= 0.05 * histogram.len() as f64 {
            return false;
        }
        value = value.or(Some(*look));
        quantile_bounds(&histogram, 0.95, &batches, alpha).is_some_and(|b| b.low >= limit)
    });
    [value, bound]
}

fn stop_seconds_of_simulated_runs(p95: f64, correlation: f64) -> Vec<u64> {
    (0..SIMULATED_RUNS)
        .filter_map(|seed| {
            measured_and_proven_breach_seconds(
                [p95, 50e3],
                correlation,
                seed,
                LOOKS_PER_RUN,
                REQUESTS_PER_SECOND,
            )[1]
        })
        .collect()
}

#[test]
fn a_run_within_its_limit_is_hardly_ever_stopped() {
    // A p95 just below the limit is the worst case. The correlations last 0.5 s and 2.5 s.
    for (p95, memory) in [(48e3, 0.0), (49.99e3, 0.0), (48e3, 0.98), (48e3, 0.996)] {
        let wrong =
            stop_seconds_of_simulated_runs(p95, memory).len() as f64 / SIMULATED_RUNS as f64;
        println!("p95 {p95}, memory {memory}: {:.2}% stopped", 100.0 * wrong);
        assert!(wrong <= 0.01, "p95 {p95}, memory {memory}: {wrong}");
    }
}

#[test]
fn point_estimate_alone_would_cause_many_false_stops() {
    let value = |seed: u64| {
        measured_and_proven_breach_seconds(
            [48e3, 50e3],
            0.0,
            seed,
            LOOKS_PER_RUN,
            REQUESTS_PER_SECOND,
        )[0]
    };
    let wrong = (0..SIMULATED_RUNS).filter(|seed| value(*seed).is_some()).count() as f64
        / SIMULATED_RUNS as f64;
    println!("by the value: {:.1}% stopped", 100.0 * wrong);
    assert!(wrong > 0.3, "{wrong}");
}

#[test]
fn a_run_beyond_its_limit_is_stopped_soon() {
    for (memory, within) in [(0.0, 30), (0.8, 60)] {
        let mut looks = stop_seconds_of_simulated_runs(60e3, memory);
        looks.sort_unstable();
        let stopped = looks.len() as f64 / SIMULATED_RUNS as f64;
        let median = looks[looks.len() / 2];
        println!("memory {memory}: {:.1}% stopped, median after {median} s", 100.0 * stopped);
        assert!(stopped >= 0.97 && median <= within, "{stopped}, {median}");
    }
    // A value far above the limit ends the run as soon as there are enough seconds to compare.
    let [_, first] = measured_and_proven_breach_seconds([500e3, 50e3], 0.0, 1, LOOKS_PER_RUN, 20);
    println!("ten times the limit: after {first:?} s");
    assert!(first.is_some_and(|s| s <= 6), "{first:?}");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_long_run_keeps_error_rate() {
    let bound =
        |seed: u64| measured_and_proven_breach_seconds([49.99e3, 50e3], 0.8, seed, 600, 10)[1];
    let wrong = (0..100).filter(|seed| bound(*seed).is_some()).count();
    println!("600 looks: {wrong} of 100 stopped");
    assert!(wrong <= 1, "{wrong}");
}

/// The fraction of runs that a test stops, and the median look at which it does. `simulate_second`
/// returns the increases of both sums in one second.
fn stop_fraction_and_median_second(
    simulate_second: impl Fn(&mut RandomStream) -> [f64; 2],
    should_stop: impl Fn(&BatchedRatioEstimator, f64) -> bool,
) -> (f64, u64) {
    let mut looks: Vec<u64> = (0..SIMULATED_RUNS)
        .filter_map(|seed| {
            let mut stream = RandomStream::new(seed, "seconds", 0);
            let mut batches = BatchedRatioEstimator::default();
            let mut sums = [0.0; 2];
            let alpha = bonferroni_alpha_per_look(LOOKS_PER_RUN, 1);
            (1..=LOOKS_PER_RUN).find(|_| {
                sums.iter_mut()
                    .zip(simulate_second(&mut stream))
                    .for_each(|(sum, new)| *sum += new);
                batches.record_cumulative_sums(sums[0], sums[1]);
                should_stop(&batches, alpha)
            })
        })
        .collect();
    looks.sort_unstable();
    (
        looks.len() as f64 / SIMULATED_RUNS as f64,
        looks.get(looks.len() / 2).copied().unwrap_or(LOOKS_PER_RUN),
    )
}

#[test]
fn stops_only_when_error_rate_exceeds_limit() {
    let errors = |p: f64, bursts: bool| {
        move |stream: &mut RandomStream| {
            // In bursts, all errors occur in one of four seconds.
            let p = if bursts { 4.0 * p * f64::from(stream.bernoulli(0.25)) } else { p };
            [
                (0..REQUESTS_PER_SECOND).filter(|_| stream.bernoulli(p)).count() as f64,
                REQUESTS_PER_SECOND as f64,
            ]
        }
    };
    let should_stop = |batches: &BatchedRatioEstimator, alpha: f64| {
        proportion_bounds(batches, alpha).is_some_and(|b| b.low >= 0.01)
    };
    for (p, bursts) in [(0.009, false), (0.009_99, false), (0.009, true), (0.0, false)] {
        let (wrong, _) = stop_fraction_and_median_second(errors(p, bursts), should_stop);
        println!("errors {p}, bursts {bursts}: {:.2}% stopped", 100.0 * wrong);
        assert!(wrong <= 0.01, "{p} {bursts}: {wrong}");
    }
    for (p, within) in [(0.03, 20), (0.5, 6), (1.0, 6)] {
        let (right, median) = stop_fraction_and_median_second(errors(p, false), should_stop);
        println!("errors {p}: {:.1}% stopped, median after {median} s", 100.0 * right);
        assert!(right >= 0.99 && median <= within, "{p}: {right}, {median}");
    }
}

#[test]
fn stops_only_when_rate_or_mean_is_past_limit() {
    let poisson_counts = |per_s: f64| {
        move |stream: &mut RandomStream| {
            let mut t = stream.exponential(1.0 / per_s);
            let mut n = 0.0;
            while t < 1.0 {
                t += stream.exponential(1.0 / per_s);
                n += 1.0;
            }
            [n, 1.0]
        }
    };
    let low = |batches: &BatchedRatioEstimator, alpha: f64| {
        rate_bounds(batches, alpha).is_some_and(|b| b.high <= 200.0)
    };
    for (per_s, most, least) in [(200.0, 0.01, 0.0), (204.0, 0.01, 0.0), (160.0, 1.0, 0.99)] {
        let (share, median) = stop_fraction_and_median_second(poisson_counts(per_s), low);
        println!("rate {per_s}: {:.1}% stopped, median after {median} s", 100.0 * share);
        assert!((least..=most).contains(&share), "{per_s}: {share}");
    }
    // No successful requests at all.
    assert!(stop_fraction_and_median_second(|_| [0.0, 1.0], low).1 <= 6);

    for (mean_us, most, least) in [(49.9e3, 0.01, 0.0), (60e3, 1.0, 0.99)] {
        let stopped = (0..SIMULATED_RUNS).filter(|seed| {
            let mut stream = RandomStream::new(*seed, "means", 0);
            let mut histogram = new_latency_histogram();
            let mut batches = BatchedRatioEstimator::default();
            let mut sum = 0.0;
            (1..=LOOKS_PER_RUN).any(|_| {
                for _ in 0..50 {
                    let us = stream.exponential(mean_us);
                    histogram.record(us as u64).unwrap();
                    sum += us;
                }
                batches.record_cumulative_sums(sum, histogram.len() as f64);
                let bounds =
                    mean_bounds(&histogram, &batches, bonferroni_alpha_per_look(LOOKS_PER_RUN, 1));
                bounds.is_some_and(|b| b.low >= 50e3)
            })
        });
        let share = stopped.count() as f64 / SIMULATED_RUNS as f64;
        println!("mean {mean_us}: {:.1}% stopped", 100.0 * share);
        assert!((least..=most).contains(&share), "{mean_us}: {share}");
    }
}

#[test]
fn bounds_contain_the_value_and_need_two_batches() {
    let mut histogram = new_latency_histogram();
    let mut batches = BatchedRatioEstimator::default();
    assert_eq!(proportion_bounds(&batches, 0.001), None);
    for i in 0..1_000_u64 {
        histogram.record(1 + (i * 7_919) % 1_000).unwrap();
        if i % 100 == 99 {
            let above = histogram.count_between(901, 1_000);
            batches.record_cumulative_sums(above as f64, histogram.len() as f64);
        }
        if i == 99 {
            assert_eq!(quantile_bounds(&histogram, 0.9, &batches, 0.001), None);
        }
    }
    let b = quantile_bounds(&histogram, 0.9, &batches, 0.001).unwrap();
    assert!(b.low > 700.0 && b.low < 900.0 && b.high > 900.0 && b.high < 1_000.0, "{b:?}");
    let b = proportion_bounds(&batches, 0.001).unwrap();
    assert!(b.low > 0.02 && b.low < 0.1 && b.high > 0.1 && b.high < 0.3, "{b:?}");
    // There are too few values for an upper bound of this percentile.
    let b = quantile_bounds(&histogram, 0.999_9, &batches, 0.001).unwrap();
    assert_eq!(b.high, f64::INFINITY);
}

#[test]
fn number_of_batches_is_bounded() {
    let mut batches = BatchedRatioEstimator::default();
    (1..=1_001).for_each(|i| batches.record_cumulative_sums(f64::from(i), f64::from(2 * i)));
    assert!(batches.list.len() <= MAX_BATCHES);
    assert_eq!(batches.sums(), RatioSums { numerator: 1_001.0, denominator: 2_002.0 });
    let (last, whole) = batches.list.split_last().unwrap();
    assert!(whole.iter().all(|b| b.denominator == 2.0 * batches.looks_per_batch as f64));
    assert_eq!(last.denominator, 2.0 * batches.looks_in_last_batch as f64);
}
