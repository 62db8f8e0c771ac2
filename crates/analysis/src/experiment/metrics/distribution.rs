//! The latencies of a period, of which some may be known only as lower bounds.

use fwit_stats::buckets::{BucketedSample, PercentileVisibility, percentile_visibility};
use fwit_stats::survival;
use hdrhistogram::Histogram;

/// Latencies of some operations, µs.
#[derive(Clone, Debug)]
pub(in crate::experiment) struct LatencyDistribution {
    /// Latencies of successful requests.
    pub successes: BucketedSample,
    censored: Option<Box<CensoredHistograms>>,
    /// The timeout, µs, if more requests failed than succeeded.
    timeout_if_mostly_failed: Option<f64>,
}

impl LatencyDistribution {
    pub(in crate::experiment) fn from_histograms(
        successes: &Histogram<u64>,
        bounds: &Histogram<u64>,
    ) -> LatencyDistribution {
        let censored = || {
            Box::new(CensoredHistograms {
                successes: successes.clone(),
                lower_bounds: bounds.clone(),
            })
        };
        let censored = (!bounds.is_empty()).then(censored);
        LatencyDistribution {
            successes: BucketedSample::from_histogram(successes),
            censored,
            timeout_if_mostly_failed: None,
        }
    }

    /// A percentile, interpolated so that periods with different counts are comparable. With too
    /// few samples, it is the timeout if most requests failed, otherwise `None`.
    pub(in crate::experiment) fn quantile(&self, p: f64) -> Option<f64> {
        if percentile_visibility(p, self.sample_count()) == PercentileVisibility::Hidden {
            return self.timeout_if_mostly_failed;
        }
        let Some(censored) = &self.censored else { return self.successes.interpolated_quantile(p) };
        // If the percentile falls among latencies with only a lower bound, the largest known time
        // is used. Excluding the period instead would exclude the worst failures.
        let found = survival::interpolated_censored_quantile(
            &censored.successes,
            &censored.lower_bounds,
            p,
        );
        Some(
            found.unwrap_or_else(|| {
                censored.successes.max().max(censored.lower_bounds.max()) as f64
            }),
        )
    }

    /// For operations of which more requests failed than succeeded.
    pub(super) fn with_timeout_as_fallback(self, timeout_us: f64) -> LatencyDistribution {
        LatencyDistribution { timeout_if_mostly_failed: Some(timeout_us), ..self }
    }

    pub(super) fn has_requests(&self) -> bool {
        self.successes.sample_count() > 0
            || self.censored.is_some()
            || self.timeout_if_mostly_failed.is_some()
    }

    /// Includes those with only a lower bound.
    pub(in crate::experiment) fn sample_count(&self) -> u64 {
        let bounds = self.censored.as_ref().map_or(0, |censored| censored.lower_bounds.len());
        self.successes.sample_count().saturating_add(bounds)
    }

    /// The share of requests that took longer, or got no response.
    pub(in crate::experiment) fn share_above(&self, us: f64) -> f64 {
        let successes = self.successes.sample_count() as f64;
        let faster = if successes > 0.0 { successes * self.successes.cdf(us) } else { 0.0 };
        ((self.sample_count() as f64 - faster) / self.sample_count().max(1) as f64).max(0.0)
    }

    /// Whether the percentile is only a lower bound.
    pub(super) fn is_lower_bound(&self, p: f64) -> bool {
        let bound = |censored: &CensoredHistograms| {
            survival::interpolated_censored_quantile(&censored.successes, &censored.lower_bounds, p)
                .is_none()
        };
        let is_timeout = |timeout_us: f64| self.quantile(p) == Some(timeout_us);
        self.censored.as_deref().is_some_and(bound)
            || self.timeout_if_mostly_failed.is_some_and(is_timeout)
    }
}

/// Exact latencies and lower bounds, if some latencies are censored (only a lower bound is known).
#[derive(Clone, Debug)]
struct CensoredHistograms {
    successes: Histogram<u64>,
    lower_bounds: Histogram<u64>,
}
