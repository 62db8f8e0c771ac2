//! Finds the figures that a conclusion leaves open.

use super::conclusion::{Conclusion, find_unanswered_tail};
use super::evidence::Basis;
use super::judge::{JudgedMetric, Judgement};
use super::metric::Metric;

/// No list is empty.
#[derive(Clone, Debug, PartialEq)]
pub enum OpenFigures<'a> {
    /// So no tail was compared.
    OnlyMeans,
    /// The load generator's own error leaves some of its figures undecided.
    Masked(&'a Judgement),
    /// It looks worse.
    Unproven(&'a JudgedMetric),
    /// They have too few samples.
    ThinTails(Vec<&'a Metric>),
    /// They have too few samples, or a tool has rounded them to zero on both sides.
    WithoutVerdict(Vec<&'a Metric>),
}

impl<'a> OpenFigures<'a> {
    /// `judgement` is the one that the conclusion is about.
    pub fn find(conclusion: Conclusion<'a>, judgement: &'a Judgement) -> Option<OpenFigures<'a>> {
        match conclusion {
            Conclusion::Masked(..)
            | Conclusion::NotComparable(..)
            | Conclusion::TooFewRequests(None) => None,
            Conclusion::PartlyEquivalent(judgement) => {
                let without_verdict = || {
                    let thin = with_too_few_samples(judgement).map(|it| &it.estimate.metric);
                    non_empty(thin.chain(&judgement.unmeasured)).map(OpenFigures::WithoutVerdict)
                };
                let unproven = judgement.possible_regression().map(OpenFigures::Unproven);
                unproven.or_else(|| find_masked(judgement)).or_else(without_verdict)
            }
            Conclusion::Undecided if judgement.has_only_mean_latencies() => {
                Some(OpenFigures::OnlyMeans)
            }
            Conclusion::Undecided => find_masked(judgement).or_else(|| {
                let broad = with_too_few_samples(judgement).filter(|it| it.is_broad());
                let tails = broad.map(|it| &it.estimate.metric).filter(|it| it.is_tail());
                non_empty(tails).map(OpenFigures::ThinTails)
            }),
            _ => {
                let named = Vec::from_iter(conclusion.findings().cloned());
                let tail = judgement.doubtful_tail_besides(&named);
                // A gain is not called one without a word on its tail.
                let is_gain = conclusion.claims().next().is_some() && !conclusion.has_cost();
                tail.map(OpenFigures::Unproven)
                    .or_else(|| OpenFigures::find_thin_tail(judgement).filter(|_| is_gain))
                    .or_else(|| find_masked(judgement))
            }
        }
    }

    /// `None` if a tail above p90 has enough samples.
    pub fn find_thin_tail(judgement: &'a Judgement) -> Option<OpenFigures<'a>> {
        find_unanswered_tail(&[judgement]).map(|tail| OpenFigures::ThinTails(vec![tail]))
    }
}

fn find_masked(judgement: &Judgement) -> Option<OpenFigures<'_>> {
    judgement.masked().next().map(|_| OpenFigures::Masked(judgement))
}

fn with_too_few_samples(judgement: &Judgement) -> impl Iterator<Item = &JudgedMetric> {
    judgement.metrics.iter().filter(|judged| judged.estimate.basis == Basis::TooFewSamples)
}

fn non_empty<'a>(metrics: impl Iterator<Item = &'a Metric>) -> Option<Vec<&'a Metric>> {
    Some(Vec::from_iter(metrics)).filter(|metrics| !metrics.is_empty())
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sides::Sides;

    use super::*;
    use crate::judgement::{Estimate, Evidence, Policy, Scope, Statistic, judge};

    #[test]
    fn a_tail_that_looks_far_worse_is_named_beside_a_lower_throughput() {
        let is_tail_open = |tail_ms: f64| {
            let estimate = |statistic, before, after| {
                Estimate::new(Metric::new(statistic, Scope::All), Sides::new(before, after))
            };
            let tail = Estimate {
                basis: Basis::PooledPairs { is_different: false },
                ..estimate(Statistic::P99, 25e3, tail_ms * 1e3)
            };
            let estimates = vec![estimate(Statistic::Throughput, 200.0, 100.0), tail];
            let judgement = judge(Evidence { estimates, ..Evidence::default() }, Policy::Report);
            let open = OpenFigures::find(Conclusion::new(&[&judgement]), &judgement);
            open.map(|open| open == OpenFigures::Unproven(&judgement.metrics[1]))
        };
        assert_eq!([200.0, 30.0, 5.0].map(is_tail_open), [Some(true), None, None]);
    }
}
