//! Writes a tested metric into the fields of an experiment's file.

use fwit_quantities::sides::Sides;

use super::{PairTests, TestedMetric};
use crate::experiment::view::{AbsoluteDifference, MetricComparison, ReportedVerdict};
use crate::judgement::{Basis, Certainty, Outcome, Verdict};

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

impl PairTests<'_> {
    pub fn report(&self, tested: &TestedMetric, verdict: Verdict) -> MetricComparison {
        let TestedMetric { paired, estimate, comparison, result } = tested;
        let Sides { baseline: a, candidate: b } = estimate.values;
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
        let ci90 = if let Basis::Pairs { ci90, .. } = estimate.basis { ci90 } else { None };
        MetricComparison {
            id: paired.id.clone(),
            name: paired.metric.name.clone(),
            unit: paired.unit,
            a,
            b,
            ratio: estimate.ratio,
            difference,
            masked_by_delay: verdict.masked_by().is_some(),
            ratio_bound: verdict.bound(),
            not_comparable: !verdict.is_comparable() && verdict.masked_by().is_none(),
            lower_bound: estimate.is_lower_bound && verdict.is_comparable(),
            pooled: is_pooled,
            ci95: estimate.interval.filter(|_| difference.is_none()),
            ci90: ci90.filter(|_| verdict.is_comparable()),
            p: comparison.p,
            p_corrected: result.p.max(self.p_among_experiments),
            p_valid: !self.design.is_sequential,
            p_equivalence: (!is_pooled).then_some(result.p_equivalence),
            e: result.log_e.map(libm::exp),
            margin: paired.metric.margin,
            verdict: reported,
            more_pairs: advice.map(|advice| advice.additional.pairs),
            more_pairs_at_most: advice.map(|advice| advice.additional.upper_bound),
            planned_effect: advice.filter(|_| difference.is_none()).map(|advice| advice.effect),
            text: self.describe(tested, verdict, reported, difference),
            pairs: comparison.log_ratios.len() as u32,
            // The spread of a single pair is undefined.
            sd: if comparison.sd.is_finite() { comparison.sd } else { 0.0 },
            all_periods: None,
            improves: estimate.looks_better(),
            latency: !paired.metric.is_higher_better(),
        }
    }
}
