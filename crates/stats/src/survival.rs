//! Percentiles and means of times of which some are only lower bounds (right-censored).
//!
//! A request that failed or was cut off took at least as long as it ran. So it counts as slower
//! than every shorter time, and says nothing about a longer one. The share of requests that are
//! slower than `t` is therefore `b / (a + b)`, where `a` have succeeded within `t`, and `b` were
//! still running at `t`, however they ended. A percentile is the first time at which that share is
//! small enough.
//!
//! It follows that a fast failure changes nothing, and that a failure within a limit can't push a
//! percentile beyond that limit. Kaplan and Meier's estimator lacks the second property: it assumes
//! that a failed request would have gone on like the slower ones.
//!
//! Values have the unit of the histograms, which is microseconds for runs. Without censored times,
//! the percentiles equal HdrHistogram's.

use hdrhistogram::Histogram;

use crate::buckets::median_unbiased_rank;
use crate::histogram::{add_buckets, histogram_mean, recorded_buckets};

/// A percentile or a maximum, or its lower bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CensoredEstimate {
    /// The exact value.
    Exact(u64),
    /// The value is larger than this.
    LowerBound(u64),
}

impl CensoredEstimate {
    /// The value, or its lower bound.
    pub fn value(self) -> u64 {
        match self {
            CensoredEstimate::Exact(value) | CensoredEstimate::LowerBound(value) => value,
        }
    }

    /// Whether only a lower bound is known.
    pub fn is_lower_bound(self) -> bool {
        matches!(self, CensoredEstimate::LowerBound(_))
    }
}

/// The p-quantiles (0 to 1) of requests. `events` has the times of the successful ones, `censored`
/// the lower bounds of the others. `None` if both are empty.
pub fn censored_quantiles(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
    quantiles: &[f64],
) -> Option<Vec<CensoredEstimate>> {
    if censored.is_empty() {
        let exact = |p: &f64| CensoredEstimate::Exact(events.value_at_quantile(*p));
        return (!events.is_empty()).then(|| quantiles.iter().map(exact).collect());
    }
    let [events, censored] = [events, censored].map(|histogram| {
        let buckets = recorded_buckets(histogram).into_iter();
        Vec::from_iter(buckets.map(|(low, count)| (histogram.highest_equivalent(low), count)))
    });
    quantiles.iter().map(|p| censored_quantile_of_buckets(&events, &censored, *p)).collect()
}

/// The same for ascending times with their counts. A quantile is a lower bound if it falls on a
/// censored time, and most of the requests from there on are censored.
pub fn censored_quantile_of_buckets(
    events: &[(u64, u64)],
    censored: &[(u64, u64)],
    p: f64,
) -> Option<CensoredEstimate> {
    let total = |buckets: &[(u64, u64)]| buckets.iter().map(|(_, n)| *n as f64).sum::<f64>();
    let (mut succeeded, mut slower_events, mut slower_censored) =
        (0.0, total(events), total(censored));
    let (mut events, mut censored) = (events.iter().peekable(), censored.iter().peekable());
    loop {
        let next_censored = censored.peek().map_or(u64::MAX, |(time, _)| *time);
        // At equal times, successes come first.
        let estimate = if let Some((time, n)) = events.next_if(|(time, _)| *time <= next_censored) {
            succeeded += *n as f64;
            slower_events -= *n as f64;
            CensoredEstimate::Exact(*time)
        } else {
            let (time, n) = censored.next()?;
            let is_bound = slower_censored > slower_events;
            slower_censored -= *n as f64;
            if is_bound {
                CensoredEstimate::LowerBound(*time)
            } else {
                CensoredEstimate::Exact(*time)
            }
        };
        // The tolerance is for rounding.
        if succeeded >= (p - 1e-12) * (succeeded + slower_events + slower_censored) {
            return Some(estimate);
        }
    }
}

/// The censored times that can raise a median or a higher percentile. Only they add to the size of
/// the sample, so that many fast refusals don't make a percentile look reliable.
pub fn count_slow_censored(events: &Histogram<u64>, censored: &Histogram<u64>) -> u64 {
    if events.is_empty() || censored.is_empty() {
        return censored.len();
    }
    let median = events.value_at_quantile(0.5);
    recorded_buckets(censored).into_iter().filter(|(low, _)| *low > median).map(|(_, n)| n).sum()
}

/// The times that count when they are compared with `limit`: those of successful requests, and the
/// censored ones that have reached it.
pub fn times_compared_with_limit(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
    limit: f64,
) -> Histogram<u64> {
    let mut beyond = recorded_buckets(censored);
    beyond.retain(|(low, _)| *low as f64 >= limit);
    let mut times = events.clone();
    add_buckets(&mut times, &beyond);
    times
}

/// The count and the sum of the censored times that belong in a mean: those that exceed the mean of
/// themselves and the successful requests.
pub fn censored_times_above_mean(events: &Histogram<u64>, censored: &Histogram<u64>) -> (u64, f64) {
    // A mean visits every bucket, and the live view asks for each row every second.
    if censored.is_empty() {
        return (0, 0.0);
    }
    let sum_of_events = histogram_mean(events) * events.len() as f64;
    let (mut count, mut sum) = (0_u64, 0.0);
    for (low, n) in recorded_buckets(censored).into_iter().rev() {
        let time = censored.median_equivalent(low) as f64;
        if time * (events.len() as f64 + count as f64) < sum_of_events + sum {
            break;
        }
        count = count.saturating_add(n);
        sum += time * n as f64;
    }
    (count, sum)
}

/// The p-quantile for comparisons, interpolated between two times, and whether one of them is a
/// lower bound. The rank is that of [`super::buckets::BucketedSample::interpolated_quantile`].
/// `None` if there are no requests.
pub fn interpolated_censored_quantile(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
    p: f64,
) -> Option<(f64, bool)> {
    let n = events.len().saturating_add(count_slow_censored(events, censored)) as f64;
    let rank = median_unbiased_rank(n, p);
    let found = censored_quantiles(events, censored, &[rank.floor() / n, rank.ceil() / n])?;
    let middle = |found: &CensoredEstimate| {
        let low = events.lowest_equivalent(found.value());
        let high = events.highest_equivalent(found.value());
        (low as f64 + high as f64 + 1.0) / 2.0
    };
    let (low, high) = (middle(found.first()?), middle(found.last()?));
    let is_lower_bound = found.iter().any(|estimate| estimate.is_lower_bound());
    Some((if is_lower_bound { high } else { low + rank.fract() * (high - low) }, is_lower_bound))
}

/// The longest time; `None` if there are no requests.
pub fn censored_maximum(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
) -> Option<CensoredEstimate> {
    let event = events.max();
    let max_censored = censored.max();
    match (events.is_empty(), censored.is_empty()) {
        (true, true) => None,
        (false, true) => Some(CensoredEstimate::Exact(event)),
        (false, false) if event > max_censored => Some(CensoredEstimate::Exact(event)),
        _ => Some(CensoredEstimate::LowerBound(max_censored)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::histogram::new_latency_histogram;

    fn histogram_of_values(values: &[u64]) -> Histogram<u64> {
        let mut h = new_latency_histogram();
        values.iter().for_each(|v| h.record(*v).unwrap());
        h
    }

    fn quantile_estimate(
        events: &Histogram<u64>,
        censored: &Histogram<u64>,
        p: f64,
    ) -> CensoredEstimate {
        censored_quantiles(events, censored, &[p]).unwrap()[0]
    }

    fn censored_mean(events: &Histogram<u64>, censored: &Histogram<u64>) -> f64 {
        let (count, sum) = censored_times_above_mean(events, censored);
        (histogram_mean(events) * events.len() as f64 + sum) / (events.len() + count) as f64
    }

    #[test]
    fn a_figure_is_within_a_limit_exactly_if_the_times_that_count_for_that_limit_say_so() {
        let mut random = crate::random::RandomStream::new(1, "censored", 0);
        for _ in 0..300 {
            // Times below 2,048 have buckets of their own.
            let mut draw = |min_count: u32| {
                let (count, max) = (random.uniform_below(40), 1 + random.uniform_below(2_000));
                Vec::from_iter(
                    (0..min_count + count).map(|_| 1 + u64::from(random.uniform_below(max))),
                )
            };
            let (successes, failures) = (draw(1), draw(0));
            let [events, cut] = [&successes, &failures].map(|times| histogram_of_values(times));
            for limit in (0..2_000).step_by(37) {
                let beyond = failures.iter().filter(|time| **time > limit);
                let counted = Vec::from_iter(successes.iter().chain(beyond));
                let within = counted.iter().filter(|time| ***time <= limit).count();
                for percent in [50, 90, 99] {
                    let found = quantile_estimate(&events, &cut, percent as f64 / 100.0).value();
                    assert_eq!(found <= limit, 100 * within >= percent * counted.len());
                }
                let sum: u64 = counted.iter().copied().sum();
                let is_mean_within = censored_mean(&events, &cut) <= limit as f64 + 1e-9;
                assert_eq!(is_mean_within, sum <= limit * counted.len() as u64);
            }
        }
    }

    #[test]
    fn fast_failures_add_neither_speed_nor_samples() {
        let events = histogram_of_values(&[100, 200, 300]);
        let cut = histogram_of_values(&[1; 1_000]);
        assert_eq!(quantile_estimate(&events, &cut, 0.5), CensoredEstimate::Exact(200));
        assert_eq!(censored_mean(&events, &cut), 200.0);
        assert_eq!(count_slow_censored(&events, &cut), 0);
    }

    #[test]
    fn a_percentile_is_a_lower_bound_only_if_most_slower_requests_failed() {
        let events = histogram_of_values(&[1, 2, 3, 4, 6, 7, 8, 9]);
        let one = histogram_of_values(&[5]);
        assert_eq!(quantile_estimate(&events, &one, 0.5), CensoredEstimate::Exact(5));
        let many = histogram_of_values(&[5; 5]);
        assert_eq!(quantile_estimate(&events, &many, 0.5), CensoredEstimate::LowerBound(5));
    }

    #[test]
    fn matches_histogram_without_censoring() {
        let events = histogram_of_values(&(1..=1_000).map(|n| n * n).collect::<Vec<_>>());
        let none = new_latency_histogram();
        let ps = [0.5, 0.9, 0.95, 0.99, 0.999, 1.0];
        let found = censored_quantiles(&events, &none, &ps).unwrap();
        // The estimator gives the same result: a single censored time that is the longest does not
        // change these percentiles.
        let cut = histogram_of_values(&[2_000_000]);
        let near = censored_quantiles(&events, &cut, &ps[..4]).unwrap();
        for (i, p) in ps.into_iter().enumerate() {
            assert_eq!(found[i], CensoredEstimate::Exact(events.value_at_quantile(p)));
        }
        assert!(near.iter().zip(&found).all(|(a, b)| a.value().abs_diff(b.value()) < 3_000));
    }

    #[test]
    fn interpolates_unless_a_neighbour_is_censored() {
        // The rank is (19 + 1/3) 0.9 + 1/3 = 17.73 of 19.
        let events = histogram_of_values(&(1..=18).map(|n| n * 1_000).collect::<Vec<_>>());
        let cut = histogram_of_values(&[100_000]);
        let (found, is_bound) = interpolated_censored_quantile(&events, &cut, 0.9).unwrap();
        assert!(!is_bound);
        assert!((found - 17_733.0).abs() < 10.0, "{found}");
        // The rank is 18.70, and the time after it is the censored one.
        assert!(interpolated_censored_quantile(&events, &cut, 0.95).unwrap().1);
        let buckets = crate::buckets::BucketedSample::from_histogram(&events);
        let (alone, _) =
            interpolated_censored_quantile(&events, &new_latency_histogram(), 0.5).unwrap();
        assert!((alone - buckets.interpolated_quantile(0.5).unwrap()).abs() < 10.0);
    }

    #[test]
    fn two_percent_timeouts_make_p99_a_lower_bound() {
        let mut events = new_latency_histogram();
        let mut cut = new_latency_histogram();
        events.record_n(5_000, 980).unwrap();
        cut.record_n(10_000_000, 20).unwrap();
        assert_eq!(quantile_estimate(&events, &cut, 0.5).value() / 100, 50);
        assert_eq!(quantile_estimate(&events, &cut, 0.98).value() / 100, 50);
        assert!(quantile_estimate(&events, &cut, 0.99).is_lower_bound());
        assert!(quantile_estimate(&events, &cut, 0.99).value() >= 10_000_000);
        assert_eq!(
            censored_quantiles(&new_latency_histogram(), &new_latency_histogram(), &[0.5]),
            None
        );
        assert!(quantile_estimate(&new_latency_histogram(), &cut, 0.5).is_lower_bound());
    }
}
