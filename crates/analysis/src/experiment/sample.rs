//! An example metric for tests, also for those of other crates (feature `sample`).

use fwit_quantities::sides::Sides;

use super::judged::ReportedMetric;
use super::view::{MetricComparison, MetricUnit, ReportedVerdict};
use crate::judgement::work::WorkDifference;
use crate::judgement::{Estimate, JudgedMetric, Metric, Policy, Scope, Statistic, judge_metric};

/// A median that is 1 ms for A, and `ratio` times as long for B. Any change is proven.
pub fn sample_median(scope: Scope, ratio: f64) -> ReportedMetric {
    let metric = Metric::new(Statistic::Percentile(0.5), scope);
    let verdict =
        if ratio == 1.0 { ReportedVerdict::Inconclusive } else { ReportedVerdict::Different };
    let tests = sample_tests(&metric.name, ratio, verdict);
    let values = Sides::new(tests.a, tests.b);
    let estimate = Estimate { interval: tests.ci95, ..Estimate::new(metric, values) };
    let verdict = judge_metric(&estimate, &WorkDifference::default(), Policy::Gate);
    let values = values.map(|value| vec![value]);
    ReportedMetric { judged: JudgedMetric { estimate, verdict }, tests, values }
}

fn sample_tests(name: &str, ratio: f64, verdict: ReportedVerdict) -> MetricComparison {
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
