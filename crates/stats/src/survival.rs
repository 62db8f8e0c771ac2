//! Percentiles of times of which some have only a lower bound, with Kaplan and Meier's
//! product-limit estimator (1958).
//!
//! A request without a response (a timeout, or the end of the run) is right-censored: its response
//! would have taken longer than the time until then. It counts as at risk until that time, so it is
//! treated neither as a fast response nor as missing. If the rank of a percentile falls among such
//! requests, only a lower bound of the percentile is known: the longest time waited.
//!
//! Values have the unit of the histograms, which is microseconds for runs. Without censored times,
//! the percentiles equal HdrHistogram's.

use hdrhistogram::Histogram;

use crate::buckets::median_unbiased_rank;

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

/// The p-quantiles (0 to 1, ascending) of requests. `events` has the times of responses, `censored`
/// the lower bounds for requests without one. `None` if both are empty.
pub fn kaplan_meier_quantiles(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
    quantiles: &[f64],
) -> Option<Vec<CensoredEstimate>> {
    if events.is_empty() && censored.is_empty() {
        return None;
    }
    if censored.is_empty() {
        return Some(
            quantiles
                .iter()
                .map(|p| CensoredEstimate::Exact(events.value_at_quantile(*p)))
                .collect(),
        );
    }
    let steps = |h: &Histogram<u64>| -> Vec<(u64, u64)> {
        let high = |value| h.highest_equivalent(value);
        h.iter_recorded().map(|s| (high(s.value_iterated_to()), s.count_at_value())).collect()
    };
    let events = steps(events);
    let censored_steps = steps(censored);
    let longest = |list: &[(u64, u64)]| list.last().map_or(0, |(value, _)| *value);
    let bound = longest(&events).max(longest(&censored_steps));
    let mut at_risk: u64 = events.iter().chain(&censored_steps).map(|(_, n)| *n).sum();
    let mut censored_steps = censored_steps.into_iter().peekable();
    let mut survival = 1.0;
    let mut pending = quantiles.iter().peekable();
    let mut found = Vec::with_capacity(quantiles.len());
    for (value, count) in events {
        // At equal times, responses come before censored requests.
        while let Some((_, n)) = censored_steps.next_if(|(time, _)| *time < value) {
            at_risk -= n;
        }
        survival *= 1.0 - count as f64 / at_risk as f64;
        at_risk -= count;
        // The tolerance is for the product's rounding.
        while pending.next_if(|p| survival <= 1.0 - **p + 1e-12).is_some() {
            found.push(CensoredEstimate::Exact(value));
        }
    }
    found.extend(pending.map(|_| CensoredEstimate::LowerBound(bound)));
    Some(found)
}

/// The p-quantile for comparisons, interpolated between two times. The rank is that of
/// [`super::buckets::BucketedSample::interpolated_quantile`] among all requests. `None` if there
/// are no requests, or if one of the two times has only a lower bound.
pub fn interpolated_censored_quantile(
    events: &Histogram<u64>,
    censored: &Histogram<u64>,
    p: f64,
) -> Option<f64> {
    let n = events.len().saturating_add(censored.len()) as f64;
    let rank = median_unbiased_rank(n, p);
    let neighbours = [rank.floor() / n, rank.ceil() / n];
    let found = kaplan_meier_quantiles(events, censored, &neighbours)?;
    let middle = |found: &CensoredEstimate| {
        let low = events.lowest_equivalent(found.value());
        let high = events.highest_equivalent(found.value());
        (!found.is_lower_bound()).then(|| (low as f64 + high as f64 + 1.0) / 2.0)
    };
    let low = middle(found.first()?)?;
    let high = middle(found.last()?)?;
    Some(low + rank.fract() * (high - low))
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
        kaplan_meier_quantiles(events, censored, &[p]).unwrap()[0]
    }

    /// Freireich's leukaemia data (1963), a common textbook example of survival analysis: remission
    /// in weeks under 6-MP. S is 0.857, 0.807, 0.753, 0.690, 0.627, 0.538, 0.448.
    #[test]
    fn matches_textbook_leukaemia_example() {
        let events = histogram_of_values(&[6, 6, 6, 7, 10, 13, 16, 22, 23]);
        let cut = histogram_of_values(&[6, 9, 10, 11, 17, 19, 20, 25, 32, 32, 34, 35]);
        for (p, weeks) in [(0.14, 6), (0.19, 7), (0.24, 10), (0.3, 13), (0.37, 16), (0.46, 22)] {
            assert_eq!(quantile_estimate(&events, &cut, p), CensoredEstimate::Exact(weeks), "{p}");
        }
        assert_eq!(
            quantile_estimate(&events, &cut, 0.5),
            CensoredEstimate::Exact(23),
            "the median"
        );
        assert_eq!(quantile_estimate(&events, &cut, 0.56), CensoredEstimate::LowerBound(35));
        assert_eq!(censored_maximum(&events, &cut), Some(CensoredEstimate::LowerBound(35)));
    }

    #[test]
    fn matches_histogram_without_censoring() {
        let events = histogram_of_values(&(1..=1_000).map(|n| n * n).collect::<Vec<_>>());
        let none = new_latency_histogram();
        let ps = [0.5, 0.9, 0.95, 0.99, 0.999, 1.0];
        let found = kaplan_meier_quantiles(&events, &none, &ps).unwrap();
        // The estimator gives the same result: a single censored time that is the longest does not
        // change these percentiles.
        let cut = histogram_of_values(&[2_000_000]);
        let near = kaplan_meier_quantiles(&events, &cut, &ps[..4]).unwrap();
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
        let found = interpolated_censored_quantile(&events, &cut, 0.9).unwrap();
        assert!((found - 17_733.0).abs() < 10.0, "{found}");
        // The rank is 18.70, and the time after it is the censored one.
        assert_eq!(interpolated_censored_quantile(&events, &cut, 0.95), None);
        let buckets = crate::buckets::BucketedSample::from_histogram(&events);
        let alone = interpolated_censored_quantile(&events, &new_latency_histogram(), 0.5).unwrap();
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
            kaplan_meier_quantiles(&new_latency_histogram(), &new_latency_histogram(), &[0.5]),
            None
        );
        assert!(quantile_estimate(&new_latency_histogram(), &cut, 0.5).is_lower_bound());
    }
}
