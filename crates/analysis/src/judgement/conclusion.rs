//! Chooses the findings that a headline names.

use std::cmp::Ordering;

use fwit_quantities::sides::Sides;
use serde::Serialize;

use super::evidence::{Basis, Reason, Role};
use super::judge::{Certainty, JudgedMetric, Judgement, Outcome, is_large_change};
use super::metric::Metric;
use super::statistic::{Scope, Statistic};

/// Of many operations, some are slower by chance. An unproven one is named from this factor on.
const MIN_UNPROVEN_OPERATION_FACTOR: f64 = 2.0;

/// A tail, one operation or the throughput leads only if it has changed clearly more than the
/// medians, which usually move them along.
const SECONDARY_WEIGHT: f64 = 0.75;
/// Above the weight of any ratio.
const FEWER_FAILURES_WEIGHT: f64 = 100.0;
const MORE_FAILURES_WEIGHT: f64 = 1_000.0;
/// Keeps the weight of an infinite ratio below [`FEWER_FAILURES_WEIGHT`].
const MAX_RATIO_WEIGHT: f64 = 10.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Conclusion<'a> {
    /// The most important finding, and its cost or gain, or else the next one.
    Changed {
        first: &'a JudgedMetric,
        second: Option<&'a JudgedMetric>,
    },
    /// The finding is the share of responses that has changed, or a metric that is not comparable.
    NotComparable(Reason, &'a JudgedMetric),
    /// A large change that the noise, or the few samples, could explain.
    MayBeNoise(&'a JudgedMetric),
    /// The load generator's own error leaves this finding undecided, and perhaps others beside it.
    Masked(&'a Judgement, &'a JudgedMetric),
    Equivalent,
    /// Some figures are equivalent, and the others have no verdict. This judgement has the fewest
    /// equivalent ones.
    PartlyEquivalent(&'a Judgement),
    Undecided,
    /// For lack of samples, this tail has no verdict. `None` if not even the typical latency has one.
    TooFewRequests(Option<Statistic>),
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
        // Of many rare operations, some always differ.
        if estimate.basis == Basis::TooFewSamples {
            return self.is_broad()
                && self.verdict.outcome() == Outcome::Undecided
                && estimate.is_large_ratio(estimate.ratio);
        }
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

    fn is_equivalent(&self) -> bool {
        self.verdict.outcome() == Outcome::Equivalent
    }

    fn weight(&self) -> f64 {
        let estimate = &self.estimate;
        let metric = &self.estimate.metric;
        let is_broad = metric.operation().is_none();
        if metric.counts_failures() {
            let Sides { baseline: before, candidate: after } = estimate.values;
            let base = if after > before { MORE_FAILURES_WEIGHT } else { FEWER_FAILURES_WEIGHT };
            return base + f64::from(is_broad) + (after - before).abs().min(1.0);
        }
        // The changes of the groups say more.
        if metric.statistic == Statistic::Spread {
            return 0.0;
        }
        let mut share = 1.0;
        for is_secondary in [!is_broad, metric.is_tail(), !metric.is_latency()] {
            if is_secondary {
                share *= SECONDARY_WEIGHT;
            }
        }
        let size = self.verdict.bound().map_or(estimate.size(), |ratio| libm::log(ratio).abs());
        size.min(MAX_RATIO_WEIGHT) * share
    }
}

impl<'a> Conclusion<'a> {
    /// Of one comparison, or of all rows of a sweep.
    pub fn new(judgements: &[&'a Judgement]) -> Conclusion<'a> {
        let all = || judgements.iter().flat_map(|judgement| judgement.all());
        let costs = || {
            judgements
                .iter()
                .flat_map(|judgement| judgement.nameable())
                .filter(|judged| judged.verdict.outcome() == Outcome::Worse)
        };
        let gains = || {
            let fair = judgements.iter().filter(|judgement| !judgement.work.has_rise());
            fair.flat_map(|judgement| judgement.nameable())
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
        let second = second.map(|second| broaden_in_sweep(second, judgements).unwrap_or(second));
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
        let mut typical =
            all().filter(|it| it.is_broad() && it.estimate.metric.is_typical_latency()).peekable();
        if typical.peek().is_some() && typical.all(|it| it.estimate.basis == Basis::TooFewSamples) {
            return Conclusion::TooFewRequests(None);
        }
        let decisive =
            all().filter(|judged| judged.is_decisive() && judged.verdict.masked_by().is_none());
        let mut decisive = decisive.peekable();
        if decisive.peek().is_none() || !decisive.all(JudgedMetric::is_equivalent) {
            return Conclusion::undecided(judgements);
        }
        Conclusion::limit_equivalence(judgements)
    }

    fn undecided(judgements: &[&'a Judgement]) -> Conclusion<'a> {
        let tail = find_unanswered_tail(judgements);
        tail.map_or(Conclusion::Undecided, |tail| Conclusion::TooFewRequests(Some(tail.statistic)))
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

    /// The changes that it states as facts.
    pub fn claims(self) -> impl Iterator<Item = &'a JudgedMetric> {
        self.findings().filter(move |_| matches!(self, Conclusion::Changed { .. }))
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

    /// A higher spread is none: if some clients pay for it, their latency is the cost.
    pub fn cost(self) -> Option<&'a JudgedMetric> {
        self.findings().find(|judged| {
            judged.verdict.outcome() == Outcome::Worse
                && judged.estimate.metric.statistic != Statistic::Spread
        })
    }

    pub fn has_cost(self) -> bool {
        self.cost().is_some()
    }

    /// For choosing among the conclusions of several variants or steps. A change has a weight of at
    /// least 0, and the other numbers only set an order below that.
    pub fn importance(self) -> f64 {
        match self {
            Conclusion::Changed { first, .. } => first.weight(),
            Conclusion::NotComparable(..) | Conclusion::Masked(..) => 0.0,
            // Between -1 and 0, and higher for a larger change.
            Conclusion::MayBeNoise(judged) => -1.0 / (1.0 + judged.weight()),
            Conclusion::TooFewRequests(_) => -1.5,
            Conclusion::Undecided => -2.0,
            Conclusion::PartlyEquivalent(_) => -2.5,
            Conclusion::Equivalent => -3.0,
            Conclusion::NoValues => -4.0,
        }
    }

    /// The decisive figures are equivalent. What has no verdict is not.
    fn limit_equivalence(judgements: &[&'a Judgement]) -> Conclusion<'a> {
        let regressions = judgements.iter().filter_map(|judgement| judgement.possible_regression());
        let large =
            regressions.filter(|judged| judged.estimate.is_large_ratio(judged.estimate.ratio));
        if let Some(judged) = most_important(large) {
            return Conclusion::MayBeNoise(judged);
        }
        let compared = || judgements.iter().filter(|judgement| !judgement.metrics.is_empty());
        let partial = compared().filter(|judgement| !judgement.is_wholly_equivalent());
        let narrowest = partial.min_by_key(|judgement| {
            (!judgement.lacks_broad_figure(), judgement.equivalent_statistics().len())
        });
        let Some(narrowest) = narrowest else { return Conclusion::Equivalent };
        let statistics = narrowest.equivalent_statistics();
        let is_covered = |judgement: &&Judgement| {
            let own = judgement.equivalent_statistics();
            !judgement.lacks_broad_figure()
                || statistics.iter().all(|statistic| own.contains(statistic))
        };
        if statistics.is_empty() || !compared().all(is_covered) {
            return Conclusion::undecided(judgements);
        }
        Conclusion::PartlyEquivalent(narrowest)
    }
}

impl Judgement {
    /// An API's reads and writes are named only if no other latency shows their change.
    fn nameable(&self) -> impl Iterator<Item = &JudgedMetric> {
        let is_of_kind =
            |judged: &JudgedMetric| matches!(judged.estimate.metric.scope, Scope::Kind(_));
        let is_shown_elsewhere = move |judged: &JudgedMetric| {
            self.all().any(|other| {
                let (a, b) = (&other.estimate.metric, &judged.estimate.metric);
                !is_of_kind(other)
                    && a.statistic == b.statistic
                    && other.verdict.outcome() == judged.verdict.outcome()
            })
        };
        self.all().filter(move |judged| {
            !(self.work.is_api && is_of_kind(judged) && is_shown_elsewhere(judged))
        })
    }

    /// Those that are equivalent for all operations, or for reads and for writes.
    pub fn equivalent_statistics(&self) -> Vec<Statistic> {
        let mut statistics = Vec::new();
        for judged in self.metrics.iter().filter(|judged| judged.is_broad()) {
            let statistic = judged.estimate.metric.statistic;
            if !statistics.contains(&statistic) && self.is_broadly_equivalent_in(statistic) {
                statistics.push(statistic);
            }
        }
        statistics
    }

    fn is_broadly_equivalent_in(&self, statistic: Statistic) -> bool {
        let mut broad = self
            .metrics
            .iter()
            .filter(|judged| judged.is_broad() && judged.estimate.metric.statistic == statistic);
        let mut unmeasured = self.unmeasured.iter().filter(|metric| metric.operation().is_none());
        broad.all(JudgedMetric::is_equivalent)
            && unmeasured.all(|metric| metric.statistic != statistic)
    }

    /// Whether a figure of all operations, reads or writes has no verdict of equivalence. Latencies
    /// without any tail lack one.
    pub fn lacks_broad_figure(&self) -> bool {
        let broad = || self.metrics.iter().filter(|judged| judged.is_broad());
        let has_latency = broad().any(|judged| judged.estimate.metric.is_typical_latency());
        let has_tail = broad().any(|judged| judged.estimate.metric.is_tail());
        let lacks_tail = has_latency && !has_tail;
        lacks_tail
            || !broad().all(JudgedMetric::is_equivalent)
            || self.unmeasured.iter().any(|metric| metric.operation().is_none())
    }

    pub(super) fn has_only_mean_latencies(&self) -> bool {
        let metrics = self.metrics.iter().map(|judged| &judged.estimate.metric);
        let mut latencies = metrics.filter(|metric| metric.is_latency()).peekable();
        latencies.peek().is_some() && latencies.all(|metric| metric.statistic == Statistic::Mean)
    }

    fn is_wholly_equivalent(&self) -> bool {
        let mut judged = self.all().filter(|judged| judged.estimate.role != Role::Selected);
        !self.lacks_broad_figure()
            && self.unmeasured.is_empty()
            && judged.all(JudgedMetric::is_equivalent)
    }

    /// `None` if the `named` figures have a slower latency, which usually takes the tail along, or
    /// more failures, which matter more.
    pub fn worse_tail_besides(&self, named: &[JudgedMetric]) -> Option<&JudgedMetric> {
        most_important(
            self.tails_besides(named).filter(|it| it.verdict.outcome() == Outcome::Worse),
        )
    }

    /// The same for a tail that looks far worse, without a proof.
    pub(super) fn doubtful_tail_besides(&self, named: &[JudgedMetric]) -> Option<&JudgedMetric> {
        let tails = self.tails_besides(named);
        most_important(tails.filter(|it| it.may_be_noise() && !it.estimate.looks_better()))
    }

    fn tails_besides<'a>(
        &'a self,
        named: &[JudgedMetric],
    ) -> impl Iterator<Item = &'a JudgedMetric> {
        let is_covered = named.iter().any(|JudgedMetric { estimate, verdict }| {
            verdict.outcome() == Outcome::Worse
                && (estimate.metric.is_latency() || estimate.metric.counts_failures())
        });
        self.nameable()
            .filter(move |it| !is_covered && it.estimate.metric.is_tail() && !named.contains(it))
    }

    /// An unproven change that is too large to omit when a variant is called the best.
    pub fn possible_broad_cost(&self) -> Option<&JudgedMetric> {
        most_important(
            self.unproven_regressions()
                .filter(|judged| judged.is_decisive() && is_large_change(judged.estimate.ratio)),
        )
    }

    fn unproven_regressions(&self) -> impl Iterator<Item = &JudgedMetric> {
        let undecided = self.all().filter(|judged| judged.verdict.outcome() == Outcome::Undecided);
        undecided.filter(|judged| judged.looks_like_regression())
    }

    /// The most important figure that measured worse by more than its margin, without a proof.
    pub(super) fn possible_regression(&self) -> Option<&JudgedMetric> {
        most_important(self.unproven_regressions())
    }
}

/// Among a sweep's rows and operations, one stands out by chance. A change of a whole kind of
/// operations, or of all, stands for it if other operations share it, or it is half as large.
fn broaden_in_sweep<'a>(
    finding: &JudgedMetric,
    rows: &[&'a Judgement],
) -> Option<&'a JudgedMetric> {
    let metric = &finding.estimate.metric;
    let op = metric.operation().filter(|_| rows.len() > 1 && metric.is_latency())?;
    let alike = || {
        rows.iter().flat_map(|row| row.nameable()).filter(|other| {
            other.estimate.metric.is_latency()
                && other.verdict.outcome() == finding.verdict.outcome()
        })
    };
    let is_shared =
        alike().any(|other| other.estimate.metric.operation().is_some_and(|other| other != op));
    most_important(alike().filter(|other| {
        other.estimate.metric.operation().is_none()
            && (is_shared || 2.0 * other.estimate.size() >= finding.estimate.size())
    }))
}

/// The tail that has too few samples, unless the p95 or a higher one has enough. A p90 misses too
/// much of the tail.
pub(super) fn find_unanswered_tail<'a>(judgements: &[&'a Judgement]) -> Option<&'a Metric> {
    let broad = judgements.iter().flat_map(|it| it.all()).filter(|it| it.is_broad());
    let tails = broad.map(|it| &it.estimate).filter(|it| it.metric.is_tail());
    let (thin, supported): (Vec<_>, Vec<_>) =
        tails.partition(|tail| tail.basis == Basis::TooFewSamples);
    let has_answer = supported.iter().any(|tail| tail.metric.statistic != Statistic::P90);
    thin.first().filter(|_| !has_answer).map(|tail| &tail.metric)
}

pub(super) fn most_important<'a>(
    list: impl Iterator<Item = &'a JudgedMetric>,
) -> Option<&'a JudgedMetric> {
    list.min_by(|a, b| b.weight().total_cmp(&a.weight()))
}

/// The index of the most important conclusion that has a cost, or else of all.
pub fn most_important_conclusion(conclusions: &[Conclusion]) -> usize {
    let rank = |index: &usize| (conclusions[*index].has_cost(), conclusions[*index].importance());
    let order = |a: &usize, b: &usize| rank(b).partial_cmp(&rank(a)).unwrap_or(Ordering::Equal);
    (0..conclusions.len()).min_by(order).unwrap_or_default()
}

/// Of several, the first in this order applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OverallVerdict {
    Mixed,
    Worse,
    NotChecked,
    Inconclusive,
    Better,
    NoRelevantDifference,
}

/// What an experiment's metrics and checks show.
#[derive(Clone, Copy, Debug)]
pub struct OverallFindings {
    pub has_gain: bool,
    pub has_cost: bool,
    /// Whether something that the comparison needs did not happen, such as a fault.
    pub is_invalid: bool,
    pub has_open_metric: bool,
}

impl From<OverallFindings> for OverallVerdict {
    fn from(findings: OverallFindings) -> OverallVerdict {
        match findings {
            OverallFindings { has_cost: true, has_gain: true, .. } => OverallVerdict::Mixed,
            OverallFindings { has_cost: true, .. } => OverallVerdict::Worse,
            OverallFindings { is_invalid: true, .. } => OverallVerdict::NotChecked,
            OverallFindings { has_gain: true, .. } => OverallVerdict::Better,
            OverallFindings { has_open_metric: true, .. } => OverallVerdict::Inconclusive,
            _ => OverallVerdict::NoRelevantDifference,
        }
    }
}

impl OverallVerdict {
    pub fn of_several(verdicts: &[OverallVerdict]) -> OverallVerdict {
        if verdicts.contains(&OverallVerdict::Worse) && verdicts.contains(&OverallVerdict::Better) {
            return OverallVerdict::Mixed;
        }
        verdicts.iter().copied().min().unwrap_or(OverallVerdict::NotChecked)
    }
}
