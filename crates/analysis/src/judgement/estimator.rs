//! The one comparison: it asks an estimator for each chosen metric, corrects the p-values, and has
//! the evidence judged.

use fwit_stats::multiplicity::hochberg_adjust;

use super::evidence::{Basis, Estimate, Evidence, Role};
use super::judge::{Judgement, Policy, judge};
use super::metric::Metric;
use super::metric_choice::ChosenMetric;
use super::samples::Samples;

/// Knows the values of two sides, and their noise.
pub(crate) trait Estimator {
    /// `None` if a side has no value.
    fn estimate(&self, metric: &Metric) -> Option<Estimate>;

    /// If the sides were picked by their results, the number of comparisons that they were picked
    /// from. It multiplies the p-values.
    fn candidate_count(&self) -> usize {
        1
    }
}

/// The estimator of its own metric.
impl Estimator for Estimate {
    fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        (self.metric == *metric).then(|| self.clone())
    }
}

/// The first that has the metric counts.
impl<E: Estimator> Estimator for Vec<E> {
    fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        self.iter().find_map(|estimator| estimator.estimate(metric))
    }
}

pub(crate) fn compare(
    samples: &Samples,
    estimator: &impl Estimator,
    metrics: &[ChosenMetric],
    policy: Policy,
) -> Judgement {
    compare_together(&[(samples, estimator)], metrics, policy).pop().unwrap_or_default()
}

/// One judgement for each pair of sides, with the p-values corrected for all of them.
pub(super) fn compare_together<E: Estimator>(
    pairs: &[(&Samples, &E)],
    metrics: &[ChosenMetric],
    policy: Policy,
) -> Vec<Judgement> {
    let mut evidence = Vec::from_iter(
        pairs.iter().map(|(samples, estimator)| collect_evidence(samples, *estimator, metrics)),
    );
    correct_p_values(&mut evidence);
    let judge_pair = |(mut evidence, (_, estimator)): (Evidence, &(&Samples, &E))| {
        for estimate in &mut evidence.estimates {
            if let Basis::Repeats { p } = &mut estimate.basis {
                *p = (*p * estimator.candidate_count() as f64).min(1.0);
            }
        }
        judge(evidence, policy)
    };
    evidence.into_iter().zip(pairs).map(judge_pair).collect()
}

fn collect_evidence(
    samples: &Samples,
    estimator: &impl Estimator,
    metrics: &[ChosenMetric],
) -> Evidence {
    let mut evidence = Evidence { work: samples.work().clone(), ..Evidence::default() };
    for ChosenMetric { metric, role } in metrics {
        match estimator.estimate(metric).map(|estimate| Estimate { role: *role, ..estimate }) {
            Some(estimate) => evidence.estimates.push(samples.with_objections(estimate)),
            None => evidence.unmeasured.push(metric.clone()),
        }
    }
    evidence
}

/// By Hochberg's method, for all tests with the same role together.
fn correct_p_values(evidence: &mut [Evidence]) {
    for role in [Role::Main, Role::Selected, Role::Supplementary] {
        let estimates = evidence.iter_mut().flat_map(|evidence| &mut evidence.estimates);
        let tested = Vec::from_iter(estimates.filter_map(|estimate| match &mut estimate.basis {
            Basis::Repeats { p } if estimate.role == role => Some(p),
            _ => None,
        }));
        let corrected =
            hochberg_adjust(&Vec::from_iter(tested.iter().map(|p| **p))).unwrap_or_default();
        tested.into_iter().zip(corrected).for_each(|(p, corrected)| *p = corrected);
    }
}
