//! An example metric for tests, also for those of other crates (feature `sample`).

use fwit_quantities::sides::Sides;

use super::judged::ReportedMetric;
use super::view::{MetricUnit, ReportedVerdict, TestResults};
use crate::judgement::work::WorkDifference;
use crate::judgement::{Estimate, JudgedMetric, Metric, Policy, Scope, Statistic, judge_metric};

/// A median that is 1 ms for A, and `ratio` times as long for B. Any change is proven.
pub fn sample_median(scope: Scope, ratio: f64) -> ReportedMetric {
    let metric = Metric::new(Statistic::Percentile(0.5), scope);
    let verdict =
        if ratio == 1.0 { ReportedVerdict::Inconclusive } else { ReportedVerdict::Different };
    let tests = sample_tests(&metric.name, ratio, verdict);
    let values = tests.means;
    let interval = Some([ratio * 0.98, ratio * 1.02]);
    let estimate = Estimate { interval, ..Estimate::new(metric, values) };
    let verdict = judge_metric(&estimate, &WorkDifference::default(), Policy::Gate);
    let values = values.map(|value| vec![value]);
    ReportedMetric { judged: JudgedMetric { estimate, verdict }, tests, values }
}

fn sample_tests(name: &str, ratio: f64, verdict: ReportedVerdict) -> TestResults {
    TestResults {
        id: name.replace(' ', "."),
        unit: MetricUnit::Micros,
        pairs: 10,
        means: Sides::new(1_000.0, 1_000.0 * ratio),
        adjusted_ratio: ratio,
        sd: 0.02,
        difference: None,
        p: 0.01,
        p_corrected: 0.04,
        p_equivalence: None,
        are_p_values_valid: true,
        e: None,
        verdict,
        more_pairs: None,
        text: String::new(),
    }
}
