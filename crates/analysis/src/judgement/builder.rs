//! Builds the evidence of every kind of comparison: it asks an estimator for each chosen metric, and
//! attaches what speaks against the estimate.

mod compared_work;
mod flaws;

use fwit_quantities::sides::Sides;

use self::compared_work::compare_work;
use super::evidence::{Estimate, Evidence};
use super::generator_error::{GeneratorError, GeneratorProfile};
use super::metric::Metric;
use super::metric_choice::ChosenMetric;
use super::profile::RunProfile;
use super::statistic::ValueLimit;
use super::work::WorkDifference;
use crate::run::view::Measure;

/// The runs or periods of one side.
type Side<'a> = Vec<&'a RunProfile>;

#[derive(Debug)]
pub struct EvidenceBuilder<'a> {
    baseline: Side<'a>,
    candidate: Side<'a>,
    measure: Measure,
    work: WorkDifference,
}

impl<'a> EvidenceBuilder<'a> {
    /// Without profiles, as for a benchmark's numbers, there are no objections.
    pub fn new(
        baseline: impl IntoIterator<Item = &'a RunProfile>,
        candidate: impl IntoIterator<Item = &'a RunProfile>,
        measure: Measure,
    ) -> EvidenceBuilder<'a> {
        let baseline = Vec::from_iter(baseline);
        let candidate = Vec::from_iter(candidate);
        let work = compare_work(Sides::new(&baseline, &candidate));
        EvidenceBuilder { baseline, candidate, measure, work }
    }

    pub fn work(&self) -> &WorkDifference {
        &self.work
    }

    /// A metric for which the estimator has no values stays in the evidence as unmeasured.
    pub fn build(
        &self,
        metrics: &[ChosenMetric],
        mut estimator: impl FnMut(&Metric) -> Option<Estimate>,
    ) -> Evidence {
        let mut evidence = Evidence { work: self.work.clone(), ..Evidence::default() };
        for ChosenMetric { metric, role } in metrics {
            match estimator(metric) {
                Some(estimate) => evidence
                    .estimates
                    .push(self.with_objections(Estimate { role: *role, ..estimate })),
                None => evidence.unmeasured.push(metric.clone()),
            }
        }
        evidence
    }

    fn with_objections(&self, mut estimate: Estimate) -> Estimate {
        estimate.is_lower_bound = estimate.limits.iter().any(|limit| *limit != ValueLimit::Exact);
        estimate.flaw = self.find_flaw(&estimate);
        estimate.error = self.generator_error(&estimate);
        estimate
    }

    fn generator_error(&self, estimate: &Estimate) -> GeneratorError {
        let metric = &estimate.metric;
        let operation = metric.operation().filter(|_| metric.is_latency());
        let flow_steps = operation.and_then(|name| self.candidate.first()?.steps_by_flow.get(name));
        let (measure, values) = match flow_steps {
            // A flow's duration is a sum of response times, each with the load generator's error.
            Some(&steps) => (Measure::Response, estimate.values.map(|us| us / steps.max(1) as f64)),
            None => (self.measure, estimate.values),
        };
        let baseline = generators(&self.baseline);
        let candidate = generators(&self.candidate);
        GeneratorError::between(&baseline, &candidate, metric, measure, values)
    }
}

fn generators<'a>(side: &Side<'a>) -> Vec<&'a GeneratorProfile> {
    side.iter().map(|run| &run.generator).collect()
}
