//! Describes a tested metric in a sentence.

use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::sides::Sides;

use super::{PairTests, TestedMetric};
use crate::experiment::metric_text::{VariantNames, describe_verdict};
use crate::experiment::view::{AbsoluteDifference, ReportedVerdict};
use crate::judgement::{Basis, Certainty, JudgedMetric, Outcome, Verdict};

impl PairTests<'_> {
    pub(super) fn describe(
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
}
