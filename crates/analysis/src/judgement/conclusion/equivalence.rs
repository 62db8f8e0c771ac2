//! Decides how far a verdict of “no relevant difference” extends.

use super::Conclusion;
use super::weight::most_important;
use crate::judgement::evidence::Role;
use crate::judgement::judge::{JudgedMetric, Judgement, Outcome};
use crate::judgement::statistic::Statistic;

impl JudgedMetric {
    pub(super) fn is_equivalent(&self) -> bool {
        self.verdict.outcome() == Outcome::Equivalent
    }
}

impl Judgement {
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

    pub fn has_only_mean_latencies(&self) -> bool {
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

    /// The most important figure that measured worse by more than its margin, without a proof.
    pub fn possible_regression(&self) -> Option<&JudgedMetric> {
        let undecided = self.all().filter(|judged| judged.verdict.outcome() == Outcome::Undecided);
        most_important(undecided.filter(|judged| judged.looks_like_regression()))
    }
}

impl<'a> Conclusion<'a> {
    /// The decisive figures are equivalent. What has no verdict is not.
    pub(super) fn limit_equivalence(judgements: &[&'a Judgement]) -> Conclusion<'a> {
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
            return Conclusion::Undecided;
        }
        Conclusion::PartlyEquivalent(narrowest)
    }
}
