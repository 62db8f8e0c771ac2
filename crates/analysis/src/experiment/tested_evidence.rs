//! Passes metrics that are already tested through the common judgement.

use super::format::MetricComparison;
use super::paired::{PairTests, TestedMetric};
use crate::judgement::{ChosenMetric, Evidence, EvidenceBuilder, Metric, Policy, judge};

/// Gives each test its estimate with the objections, and the order of the evidence.
pub(super) fn build_evidence(
    builder: &EvidenceBuilder,
    chosen: &[ChosenMetric],
    tested: &mut Vec<TestedMetric>,
) -> Evidence {
    let mut unused = std::mem::take(tested);
    let evidence = builder.build(chosen, |metric: &Metric| {
        let found =
            unused.remove(unused.iter().position(|tested| tested.estimate.metric == *metric)?);
        let estimate = found.estimate.clone();
        tested.push(found);
        Some(estimate)
    });
    for (tested, estimate) in tested.iter_mut().zip(&evidence.estimates) {
        tested.estimate = estimate.clone();
    }
    evidence
}

pub(super) fn choose_all(tested: &[TestedMetric]) -> Vec<ChosenMetric> {
    tested.iter().map(|tested| tested.estimate.metric.clone().into()).collect()
}

pub(super) fn report_without_gate(
    tests: &PairTests,
    builder: &EvidenceBuilder,
    mut tested: Vec<TestedMetric>,
) -> Vec<MetricComparison> {
    let judgement =
        judge(build_evidence(builder, &choose_all(&tested), &mut tested), Policy::Report);
    tested
        .iter()
        .zip(judgement.metrics)
        .map(|(tested, judged)| tests.report(tested, judged.verdict))
        .collect()
}
