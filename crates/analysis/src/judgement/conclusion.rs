//! Chooses the findings that a headline names.

mod equivalence;
mod weight;

use self::weight::most_important;
use super::evidence::{Basis, Reason};
use super::judge::{Certainty, JudgedMetric, Judgement, Outcome};
use super::statistic::{Scope, Statistic};

/// Of many operations, some are slower by chance. An unproven one is named from this factor on.
const MIN_UNPROVEN_OPERATION_FACTOR: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Conclusion<'a> {
    /// The most important finding, and its cost or gain, or else the next one.
    Changed {
        first: &'a JudgedMetric,
        second: Option<&'a JudgedMetric>,
    },
    /// The finding is the share of responses that has changed, or a metric that is not comparable.
    NotComparable(Reason, &'a JudgedMetric),
    /// A large change that the noise could explain.
    MayBeNoise(&'a JudgedMetric),
    /// The load generator's own error leaves this finding undecided, and perhaps others beside it.
    Masked(&'a Judgement, &'a JudgedMetric),
    Equivalent,
    /// Some figures are equivalent, and the others have no verdict. This judgement has the fewest
    /// equivalent ones.
    PartlyEquivalent(&'a Judgement),
    Undecided,
    NoValues,
}

impl JudgedMetric {
    /// Whether naming both would say much the same twice.
    fn overlaps(&self, other: &JudgedMetric) -> bool {
        let [a, b] = [self, other].map(|judged| &judged.estimate.metric);
        let are_disjoint = match (&a.scope, &b.scope) {
            (Scope::Kind(a), Scope::Kind(b)) => a != b,
            (Scope::Operation(a), Scope::Operation(b)) => a != b,
            _ => false,
        };
        let both_count_failures = a.counts_failures() && b.counts_failures();
        let share_latencies = a.is_latency() && b.is_latency() && !are_disjoint;
        a == b || both_count_failures || share_latencies
    }

    fn may_be_noise(&self) -> bool {
        let estimate = &self.estimate;
        let is_notable = match (estimate.metric.statistic, estimate.metric.operation()) {
            (Statistic::Share(_), op) => {
                op.is_none() || estimate.ratio >= MIN_UNPROVEN_OPERATION_FACTOR
            }
            (_, Some(_)) => estimate.ratio >= MIN_UNPROVEN_OPERATION_FACTOR,
            (_, None) => estimate.is_large(),
        };
        self.verdict.outcome() == Outcome::Undecided
            && self.verdict.certainty() == Certainty::WithinNoise
            && is_notable
    }

    /// Whether “no relevant difference” needs its verdict.
    fn is_decisive(&self) -> bool {
        self.is_broad() && self.estimate.basis != Basis::TooFewSamples
    }
}

impl<'a> Conclusion<'a> {
    /// Of one comparison, or of all rows of a sweep.
    pub fn new(judgements: &[&'a Judgement]) -> Conclusion<'a> {
        let all = || judgements.iter().flat_map(|judgement| judgement.all());
        let costs = || all().filter(|judged| judged.verdict.outcome() == Outcome::Worse);
        let gains = || {
            let fair = judgements.iter().filter(|judgement| !judgement.work.has_rise());
            fair.flat_map(|judgement| judgement.all())
                .filter(|judged| judged.verdict.outcome() == Outcome::Better)
        };
        let Some(first) = most_important(costs().chain(gains())) else {
            return Conclusion::without_change(judgements);
        };
        let is_new = |other: &&JudgedMetric| !first.overlaps(other);
        let second = match first.verdict.outcome() {
            Outcome::Better => most_important(costs())
                .or_else(|| {
                    let doubts = all().filter(|judged| judged.may_be_noise());
                    most_important(doubts.filter(|judged| !judged.estimate.looks_better()))
                })
                .or_else(|| most_important(gains().filter(is_new))),
            _ => most_important(gains()).or_else(|| most_important(costs().filter(is_new))),
        };
        Conclusion::Changed { first, second }
    }

    fn without_change(judgements: &[&'a Judgement]) -> Conclusion<'a> {
        let all = || judgements.iter().flat_map(|judgement| judgement.all());
        if let Some(conclusion) =
            judgements.iter().find_map(|judgement| Conclusion::find_objection(judgement))
        {
            return conclusion;
        }
        let is_notable = |judged: &&JudgedMetric| {
            !judged.estimate.metric.is_tail() || judged.estimate.is_large()
        };
        for judgement in judgements {
            if let Some(judged) = judgement.masked().find(is_notable) {
                return Conclusion::Masked(judgement, judged);
            }
        }
        if let Some(judged) = most_important(all().filter(|judged| judged.may_be_noise())) {
            return Conclusion::MayBeNoise(judged);
        }
        if all().next().is_none() {
            return Conclusion::NoValues;
        }
        let decisive =
            all().filter(|judged| judged.is_decisive() && judged.verdict.masked_by().is_none());
        let mut decisive = decisive.peekable();
        if decisive.peek().is_none() || !decisive.all(JudgedMetric::is_equivalent) {
            return Conclusion::Undecided;
        }
        Conclusion::limit_equivalence(judgements)
    }

    fn find_objection(judgement: &'a Judgement) -> Option<Conclusion<'a>> {
        let metrics = judgement.metrics.iter().filter(|judged| judged.is_decisive());
        let (reason, judged) = judgement.responses.iter().chain(metrics).find_map(|judged| {
            match judged.verdict.outcome() {
                Outcome::NotComparable(reason) if !reason.is_generator_error() => {
                    Some((reason, judged))
                }
                _ => None,
            }
        })?;
        let is_cause = |share: &&JudgedMetric| match share.estimate.metric.statistic {
            Statistic::Share(class) => reason == Reason::Responses(class),
            _ => false,
        };
        Some(Conclusion::NotComparable(
            reason,
            judgement.responses.iter().find(is_cause).unwrap_or(judged),
        ))
    }

    /// The findings that it names.
    pub fn findings(self) -> impl Iterator<Item = &'a JudgedMetric> {
        let named = match self {
            Conclusion::Changed { first, second } => [Some(first), second],
            Conclusion::NotComparable(_, judged)
            | Conclusion::Masked(_, judged)
            | Conclusion::MayBeNoise(judged) => [Some(judged), None],
            _ => [None, None],
        };
        named.into_iter().flatten()
    }

    pub fn has_cost(self) -> bool {
        self.findings().any(|judged| judged.verdict.outcome() == Outcome::Worse)
    }

    /// For choosing among the conclusions of several variants or steps. A change has a weight of at
    /// least 0, and the other numbers only set an order below that.
    pub fn importance(self) -> f64 {
        match self {
            Conclusion::Changed { first, .. } => first.weight(),
            Conclusion::NotComparable(..) | Conclusion::Masked(..) => 0.0,
            Conclusion::MayBeNoise(_) => -1.0,
            Conclusion::Undecided => -2.0,
            Conclusion::PartlyEquivalent(_) => -2.5,
            Conclusion::Equivalent => -3.0,
            Conclusion::NoValues => -4.0,
        }
    }
}
