//! Tests metrics pair by pair.

use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::{InferenceDesign, MetricTests, evaluate_metric_family};
use fwit_stats::paired::{LogRatioInterval, paired_log_ratios};
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_stats::repeats::geometric_mean;

use super::judged::ReportedMetric;
use super::metrics::{VariantNames, describe_verdict};
use super::test_results::{
    AbsoluteDifference, MetricUnit, MorePairs, ReportedVerdict, TestResults,
};
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{Basis, Certainty, Estimate, JudgedMetric, Metric, Outcome, Verdict};

/// Ratios that differ by less look the same. Equal pairs have an interval that is narrower still.
const MAX_ROUNDING_OF_RATIO: f64 = 0.001;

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
    /// The plain means of the periods, which the file has.
    pub means: Sides<f64>,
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

    fn means(&self) -> Sides<f64> {
        self.values.as_ref().map(|values| {
            geometric_mean(values)
                .filter(|_| self.scale().is_none())
                .unwrap_or_else(|| mean(values))
        })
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
            means: paired.means(),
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
        let basis = Basis::Pairs {
            is_different: result.is_different,
            p_among_experiments: self.p_among_experiments,
            is_equivalent: result.is_equivalent,
            ci90: comparison
                .ci90
                .filter(|_| has_ratios && !self.design.is_sequential)
                .map(to_ratios),
        };
        let estimate = Estimate::new(paired.metric.clone(), paired.means());
        let interval = result.interval.map(to_ratios);
        // The change is that of the two means. Only if outliers or a drift have moved it out of its
        // confidence interval is it the estimate that allows for those.
        let is_distorted = has_ratios
            && (estimate.ratio / comparison.ratio() - 1.0).abs() > MAX_ROUNDING_OF_RATIO
            && interval.is_some_and(|[low, high]| !(low..=high).contains(&estimate.ratio));
        let ratio = if is_distorted { comparison.ratio() } else { estimate.ratio };
        Estimate { ratio, interval, basis, is_approximate: is_distorted, ..estimate }
    }

    pub fn report(&self, tested: &TestedMetric, verdict: Verdict) -> ReportedMetric {
        ReportedMetric {
            judged: JudgedMetric { estimate: tested.estimate.clone(), verdict },
            tests: self.results_of(tested, verdict),
            values: tested.paired.values.clone(),
        }
    }

    fn results_of(&self, tested: &TestedMetric, verdict: Verdict) -> TestResults {
        let TestedMetric { paired, means, estimate, comparison, result } = tested;
        let Sides { baseline: a, candidate: b } = *means;
        // The tests of a pooled tail are of shares, whose sizes say nothing about the latency.
        let is_pooled = matches!(estimate.basis, Basis::PooledPairs { .. });
        let difference = paired.scale().filter(|_| !is_pooled).map(|scale| AbsoluteDifference {
            mean: b - a,
            ci95: result.interval.map(|ends| [ends.low * scale, ends.high * scale]),
        });
        let reported = tested.reported_verdict(verdict);
        let advice = result.sample_size_advice.filter(|_| {
            verdict.is_comparable() && !is_pooled && !estimate.metric.counts_failures()
        });
        let is_of_tested_values = paired.scale().is_none() && estimate.values == paired.means();
        TestResults {
            id: paired.id.clone(),
            unit: paired.unit,
            pairs: comparison.log_ratios.len() as u32,
            means: *means,
            adjusted_ratio: if is_of_tested_values { comparison.ratio() } else { estimate.ratio },
            // The spread of a single pair is undefined.
            sd: if comparison.sd.is_finite() { comparison.sd } else { 0.0 },
            difference,
            p: comparison.p,
            p_corrected: result.p.max(self.p_among_experiments),
            p_equivalence: (!is_pooled).then_some(result.p_equivalence),
            are_p_values_valid: !self.design.is_sequential,
            e: result.log_e.map(libm::exp),
            verdict: reported,
            more_pairs: advice.map(|advice| MorePairs {
                expected: advice.additional.pairs,
                at_most: advice.additional.upper_bound,
                effect: difference.is_none().then_some(advice.effect),
            }),
            text: self.describe(tested, verdict, reported, difference),
        }
    }

    /// Describes a tested metric in a sentence.
    fn describe(
        &self,
        TestedMetric { paired, estimate, result, .. }: &TestedMetric,
        verdict: Verdict,
        reported: ReportedVerdict,
        difference: Option<AbsoluteDifference>,
    ) -> String {
        let name = &paired.metric.name;
        if let Some(reason) = verdict.masked_by() {
            return format!("{name}: can't tell, because {}", reason.describe());
        }
        if let Outcome::NotComparable(reason) = verdict.outcome() {
            return format!("{name}: not comparable, because {}", reason.describe());
        }
        let VariantNames { a: a_name, b: b_name } = self.variants;
        let Sides { baseline: a, candidate: b } =
            estimate.values.map(|value| paired.unit.format(value));
        let values = format!("{b} with {b_name} instead of {a} with {a_name}");
        if verdict.bound().is_some() {
            let size =
                JudgedMetric { estimate: estimate.clone(), verdict }.describe_size("at least ");
            return format!(
                "{name}: {b_name} is {size} than {a_name}, allowing for the load generator's error ({values})"
            );
        }
        if matches!(estimate.basis, Basis::PooledPairs { .. }) {
            let doubt = if verdict.certainty() == Certainty::BeyondNoise {
                ""
            } else {
                ", which may be noise"
            };
            return format!("{name}: {values} (all periods together){doubt}");
        }
        if result.is_different && verdict.certainty() != Certainty::BeyondNoise {
            let change = format_ratio_short(estimate.ratio);
            return format!("{name}: {change} is significant alone, but not among all tests");
        }
        let has_comparative = paired.metric.is_latency() || paired.metric.is_higher_better();
        let interval = match (difference, estimate.interval) {
            (Some(difference), _) => difference.format_interval(paired.unit),
            (None, Some([low, high])) if !has_comparative => format_ratio_range(low, high),
            _ => {
                return describe_verdict(
                    estimate,
                    reported,
                    self.variants,
                    result.sample_size_advice,
                );
            }
        };
        format!("{name}: {values} (95 % confidence interval of the change: {interval})")
    }

    /// The check that B is not worse than A in a metric.
    pub fn new_check(&self, metric: &str) -> Check {
        let VariantNames { a, b } = self.variants;
        Check::new(CheckKind::Comparison, format!("{metric} of {b} against {a}"))
    }

    pub fn check(&self, reported: &ReportedMetric, min_pairs: u32) -> Check {
        let (metric, verdict) = (&reported.tests, reported.judged.verdict);
        let status =
            if metric.pairs < min_pairs { CheckStatus::NotChecked } else { verdict.check_status() };
        let detail = match (status, verdict.outcome()) {
            (CheckStatus::Passed, Outcome::Undecided | Outcome::NotComparable(_)) => {
                format!("not worse by more than the margin; {}", metric.text)
            }
            _ => metric.text.clone(),
        };
        self.new_check(&reported.metric().name).with_result(status, detail)
    }
}

impl TestedMetric {
    /// The verdict in the terms of the file format.
    fn reported_verdict(&self, verdict: Verdict) -> ReportedVerdict {
        if verdict.certainty() != Certainty::BeyondNoise {
            return match verdict.outcome() {
                Outcome::Equivalent => ReportedVerdict::NoRelevantDifference,
                _ => ReportedVerdict::Inconclusive,
            };
        }
        let is_pooled = matches!(self.estimate.basis, Basis::PooledPairs { .. });
        let is_margin_open =
            !is_pooled && self.result.is_different && !self.result.is_beyond_margin;
        match verdict.outcome() {
            Outcome::Better | Outcome::Worse if is_margin_open => {
                ReportedVerdict::DifferentMarginOpen
            }
            Outcome::Better | Outcome::Worse => ReportedVerdict::Different,
            Outcome::Equivalent => ReportedVerdict::SmallerThanMargin,
            Outcome::Undecided | Outcome::NotComparable(_) => ReportedVerdict::Inconclusive,
        }
    }
}
