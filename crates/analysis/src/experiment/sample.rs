//! An example metric for tests, also for those of other crates (feature `sample`).

use super::view::{MetricComparison, MetricUnit, ReportedVerdict};

/// A latency that is 1 ms for A, and `ratio` times as long for B.
pub fn sample_latency_metric(name: &str, ratio: f64, verdict: ReportedVerdict) -> MetricComparison {
    MetricComparison {
        id: name.replace(' ', "."),
        difference: None,
        masked_by_delay: false,
        ratio_bound: None,
        not_comparable: false,
        lower_bound: false,
        pooled: false,
        name: name.into(),
        unit: MetricUnit::Micros,
        a: 1_000.0,
        b: 1_000.0 * ratio,
        ratio,
        ci95: Some([ratio * 0.98, ratio * 1.02]),
        ci90: Some([ratio * 0.99, ratio * 1.01]),
        p: 0.01,
        p_corrected: 0.04,
        p_equivalence: None,
        margin: 0.05,
        verdict,
        p_valid: true,
        e: None,
        more_pairs: None,
        more_pairs_at_most: None,
        planned_effect: None,
        text: String::new(),
        pairs: 10,
        sd: 0.02,

        improves: ratio < 1.0,
        latency: true,
    }
}
