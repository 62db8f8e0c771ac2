//! Tests of `sections`. `tests/sections.rs` tests how often intervals include the true value.

use super::correction::ar1_variance_of_mean;
use super::*;
use crate::random::RandomStream;
use crate::reference_values::assert_close;

#[test]
fn section_lengths_differ_by_at_most_one_second() {
    for n in [60, 61, 119, 600] {
        let all: Vec<_> = section_ranges(n).collect();
        assert_eq!((all.len(), all[0].start, all[5].end), (6, 0, n));
        assert!(all.windows(2).all(|w| w[0].end == w[1].start));
        assert!(all.iter().all(|r| r.len() == n / 6 || r.len() == n / 6 + 1));
    }
}

/// Reference values from numpy and scipy: `e = sqrt(sum(log(x / 10) ** 2) / 5 / 6); 10 *
/// exp(t.ppf([.025, .975], 5) * e)`, and for the ratio `v = e ** 2 + f ** 2; t.ppf(.975, 5 * v ** 2
/// / (e ** 4 + f ** 4)) * sqrt(v)`.
#[test]
fn intervals_match_t_distribution_reference() {
    let a = SectionEstimate::new(10.0, &[9.0, 10.0, 11.0, 10.5, 9.5, 10.2], 1.0).unwrap();
    assert_close(&[a.log_standard_error], &[0.02920530479818993], 1e-12);
    assert_close(&a.confidence_interval(0.95), &[9.276742551092832, 10.779645920886276], 1e-9);
    let b = SectionEstimate::new(12.0, &[12.0, 12.5, 11.0, 12.0, 13.0, 12.2], 1.5).unwrap();
    let RatioWithInterval { ratio, interval } = b.ratio_to(&a, 0.95);
    assert_close(&[ratio], &[1.2], 1e-12);
    assert_close(&interval, &[1.0845203232219673, 1.3277759477313889], 1e-9);
    assert!(SectionEstimate::new(10.0, &[9.0, 10.0, 11.0, 10.5, 9.5, 0.0], 1.0).is_none());
    assert!(SectionEstimate::new(10.0, &[9.0; 5], 1.0).is_none());
}

#[test]
fn sections_have_a_value_each() {
    let second = |t: u64| {
        let mut second = SparseHistogram::default();
        (0..10 + t / 10).for_each(|_| second.record(100 * (1 + t / 10)));
        second
    };
    let seconds: Vec<SparseHistogram> = (0..60).map(second).collect();
    let rates = section_percentiles_or_rates(&seconds, None).unwrap();
    assert_close(&rates, &[10.0, 11.0, 12.0, 13.0, 14.0, 15.0], 1e-12);
    let medians = section_percentiles_or_rates(&seconds, Some(0.5)).unwrap();
    // Buckets of the seconds are up to 0.8 % wide.
    assert!(medians.iter().zip(1..).all(|(v, i)| (v / 100.0 / f64::from(i) - 1.0).abs() < 0.01));
    assert_eq!(section_percentiles_or_rates(&seconds[..58], None), None);
    assert_eq!(section_percentiles_or_rates(&seconds, Some(0.999)), None);
}

/// Compares with the definition: the sum over all pairs of seconds, `phi ** abs(i - j)`.
#[test]
fn the_variance_of_a_mean_is_the_sum_over_pairs() {
    for (phi, n) in [(0.0, 60.0), (0.5, 60.0), (0.9, 100.0)] {
        let n = n as i32;
        let sum: f64 = (0..n)
            .flat_map(|i| (0..n).map(move |j| libm::pow(phi, f64::from((i - j).abs()))))
            .sum();
        assert_close(&[ar1_variance_of_mean(phi, f64::from(n))], &[sum / f64::from(n * n)], 1e-12);
    }
}

fn ar1_series(phi: f64, n: usize) -> Vec<f64> {
    let mut s = RandomStream::new(3, "series", 0);
    let mut x = 0.0;
    let mut next = || {
        x = phi * x + s.standard_normal();
        x
    };
    (0..n).map(|_| next()).collect()
}

#[test]
fn stronger_autocorrelation_widens_then_suppresses_interval() {
    let factors = [0.0, 0.5, 0.7]
        .map(|phi| autocorrelation_correction(&ar1_series(phi, 600)).factor.unwrap());
    assert!(factors[0] < 1.02 && factors[1] < 1.1, "{factors:?}");
    assert!(factors[0] < factors[1] && factors[1] < factors[2], "{factors:?}");
    let short = autocorrelation_correction(&ar1_series(0.7, 60)).factor.unwrap();
    assert!(short > factors[2], "{short}");
    let rising: Vec<f64> = (0..60).map(f64::from).collect();
    assert!(
        autocorrelation_correction(&rising).factor.is_none()
            && autocorrelation_correction(&rising).correlation > 0.9
    );
    assert_eq!(autocorrelation_correction(&[5.0; 60]).correlation, 0.0);
}

#[test]
fn percentile_needs_tail_samples_in_every_section() {
    let mut s = RandomStream::new(1, "run", 0);
    let mut second = |n: usize| {
        let mut cells = SparseHistogram::default();
        (0..n).for_each(|_| cells.record(s.lognormal(4_000.0, 0.3) as u64));
        cells
    };
    let seconds: Vec<SparseHistogram> = (0..60).map(|_| second(30)).collect();
    let run = RunEstimates::new(&seconds, &[0.5, 0.99, 0.999]).unwrap();
    assert_eq!((run.count, run.rate.unwrap().value), (1_800, 30.0));
    assert!(
        run.percentiles[0].is_some()
            && run.percentiles[1].is_some()
            && run.percentiles[2].is_none()
    );
    assert!(RunEstimates::new(&seconds[..58], &[0.5]).is_none());
    // A second without samples has no median, and a section without samples has no percentiles.
    let mut quiet = seconds;
    quiet[..10].fill(SparseHistogram::default());
    let run = RunEstimates::new(&quiet, &[0.5]).unwrap();
    assert!(run.rate.is_none() && run.percentiles[0].is_none());
}
