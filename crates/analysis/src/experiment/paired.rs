//! Tests metrics pair by pair.

mod check;
mod description;
mod report;

use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::{InferenceDesign, MetricTests, evaluate_metric_family};
use fwit_stats::paired::{LogRatioInterval, paired_log_ratios};
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_stats::repeats::geometric_mean;

use super::metric_text::VariantNames;
use super::view::MetricUnit;
use crate::judgement::{Basis, Estimate, Metric};

/// A metric that both variants have in every pair.
#[derive(Clone, Debug)]
pub(super) struct PairedValues {
    /// Its identifier in JSON.
    pub id: String,
    pub metric: Metric,
    pub unit: MetricUnit,
    /// Of A and of B, one per pair.
    pub values: Sides<Vec<f64>>,
}

pub(super) struct TestedMetric {
    pub paired: PairedValues,
    pub estimate: Estimate,
    comparison: PairedComparison,
    result: MetricTests,
}

/// How the pairs of two variants are tested.
pub(super) struct PairTests<'a> {
    pub permutations: RandomizationTest,
    pub design: InferenceDesign,
    pub variants: VariantNames<'a>,
    /// See [`Basis::Pairs`].
    pub p_among_experiments: f64,
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

pub(super) fn to_ratios(interval: LogRatioInterval) -> [f64; 2] {
    [libm::exp(interval.low), libm::exp(interval.high)]
}

impl PairedValues {
    /// If any value is zero, the test uses the differences divided by this scale instead of log
    /// ratios. It is the larger of the two means, so that the margin is still a fraction of the
    /// metric.
    pub fn scale(&self) -> Option<f64> {
        let Sides { baseline: a, candidate: b } = &self.values;
        let has_zero = a.contains(&0.0) || b.contains(&0.0);
        has_zero.then(|| mean(a).max(mean(b)).max(f64::MIN_POSITIVE))
    }

    fn changes(&self) -> Result<Vec<f64>, StatsError> {
        let Sides { baseline: a, candidate: b } = &self.values;
        match self.scale() {
            Some(scale) => Ok(a.iter().zip(b).map(|(a, b)| (b - a) / scale).collect()),
            None => paired_log_ratios(a, b),
        }
    }
}

impl PairTests<'_> {
    /// The p-values are corrected for the whole family.
    pub fn test_family(&self, family: Vec<PairedValues>) -> Result<Vec<TestedMetric>, StatsError> {
        let compare = |paired: &PairedValues| self.permutations.compare_variants(paired.changes()?);
        let compared = family.iter().map(compare).collect::<Result<Vec<_>, StatsError>>()?;
        let margins = family.iter().map(|paired| paired.metric.log_margin());
        let each = Vec::from_iter(margins.zip(&compared));
        let results = evaluate_metric_family(&self.permutations, &each, self.design)?;
        let tested = family.into_iter().zip(compared).zip(results);
        Ok(Vec::from_iter(tested.map(|((paired, comparison), result)| TestedMetric {
            estimate: self.estimate(&paired, &comparison, &result),
            paired,
            comparison,
            result,
        })))
    }

    fn estimate(
        &self,
        paired: &PairedValues,
        comparison: &PairedComparison,
        result: &MetricTests,
    ) -> Estimate {
        let has_ratios = paired.scale().is_none();
        let values = paired.values.as_ref().map(|values| {
            geometric_mean(values).filter(|_| has_ratios).unwrap_or_else(|| mean(values))
        });
        let basis = Basis::Pairs {
            is_different: result.is_different,
            p_among_experiments: self.p_among_experiments,
            is_equivalent: result.is_equivalent,
            ci90: comparison
                .ci90
                .filter(|_| has_ratios && !self.design.is_sequential)
                .map(to_ratios),
        };
        let estimate = Estimate::new(paired.metric.clone(), values);
        Estimate {
            ratio: if has_ratios { comparison.ratio() } else { estimate.ratio },
            interval: result.interval.map(to_ratios),
            basis,
            ..estimate
        }
    }
}
