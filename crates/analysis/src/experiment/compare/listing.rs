//! Chooses the metrics that a comparison lists as primary.

use crate::experiment::paired::{PairTests, TestedMetric};
use crate::experiment::view::MetricComparison;
use crate::judgement::{Basis, Conclusion, JudgedMetric, Judgement, Outcome, Role, Verdict};

#[derive(Default)]
pub(super) struct MetricReports {
    /// See [`is_listed`].
    pub listed: Vec<(MetricComparison, Verdict)>,
    /// The other tails of all periods together. They are shown among the exploratory metrics.
    pub unlisted_tails: Vec<MetricComparison>,
}

pub(super) fn report_metrics(
    tests: &PairTests,
    tested: &[TestedMetric],
    judgement: &Judgement,
) -> MetricReports {
    let conclusion = Conclusion::new(&[judgement]);
    let mut reports = MetricReports::default();
    for (tested, judged) in tested.iter().zip(&judgement.metrics) {
        if is_listed(judged, conclusion) {
            reports.listed.push((tests.report(tested, judged.verdict), judged.verdict));
        } else if matches!(judged.estimate.basis, Basis::PooledPairs { .. }) {
            reports.unlisted_tails.push(tests.report(tested, judged.verdict));
        }
    }
    reports
}

/// Whether a metric is among the primary ones, and so has a check. A supplementary one is not,
/// unless it has changed or may be a regression.
fn is_listed(judged: &JudgedMetric, conclusion: Conclusion) -> bool {
    judged.estimate.role == Role::Main
        || matches!(judged.verdict.outcome(), Outcome::Better | Outcome::Worse)
        || judged.looks_like_regression()
        || conclusion.findings().any(|finding| finding == judged)
}
