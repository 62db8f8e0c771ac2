//! Replaces a median across groups of clients by the groups' own verdicts. Such a median jumps
//! between the groups with their shares of the requests.
//!
//! Only headlines and tiles use the result. Gates and the released metrics stay those of all clients.

use fwit_quantities::sides::Sides;

use super::judge::{JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::statistic::Statistic;
use crate::run::client_groups::ClientGroups;

/// The change of all clients stands for a group's if they differ by less than the margin and this
/// share of the change.
const TOLERATED_SHARE_OF_CHANGE: f64 = 0.1;
/// A group whose median has changed by this factor is always named.
pub(super) const NAMED_FACTOR: f64 = 2.0;

/// The verdicts of all clients, and those of each group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct VerdictsByClients<'a> {
    pub of_all: &'a Judgement,
    pub of_groups: &'a Judgement,
    pub clients: Sides<&'a ClientGroups>,
}

impl VerdictsByClients<'_> {
    pub fn without_blended_medians(&self) -> Judgement {
        let mut metrics = Vec::new();
        for whole in &self.of_all.metrics {
            if self.is_misleading(whole) {
                metrics.extend(self.parts_of(whole).cloned());
            } else {
                metrics.push(whole.clone());
            }
        }
        let has_changed_reads = metrics
            .iter()
            .any(|judged| judged.estimate.metric.is_of_spread() && judged.verdict.is_change());
        let spread = self
            .of_groups
            .metrics
            .iter()
            .find(|judged| judged.estimate.metric.statistic == Statistic::Spread);
        metrics.extend(
            spread.filter(|spread| has_changed_reads && spread.verdict.is_change()).cloned(),
        );
        Judgement { metrics, ..self.of_all.clone() }
    }

    fn parts_of(&self, whole: &JudgedMetric) -> impl Iterator<Item = &JudgedMetric> {
        self.of_groups
            .metrics
            .iter()
            .filter(|part| part.estimate.metric.is_part_of(&whole.estimate.metric))
    }

    fn is_misleading(&self, whole: &JudgedMetric) -> bool {
        let metric = &whole.estimate.metric;
        if !metric.is_median_of_all_clients() {
            return false;
        }
        let parts = Vec::from_iter(self.parts_of(whole));
        if parts.is_empty() {
            // Links and experiments have no groups of single operations.
            let mut broad = self
                .of_all
                .metrics
                .iter()
                .filter(|other| other.estimate.metric.operation().is_none());
            return metric.operation().is_some() && broad.any(|other| self.is_misleading(other));
        }
        if !whole.verdict.is_comparable() && parts.iter().all(|part| !part.verdict.is_comparable())
        {
            return false;
        }
        let has_doubled = |judged: &JudgedMetric| {
            judged.estimate.ratio >= NAMED_FACTOR && judged.verdict.is_change()
        };
        let hides_doubling = !has_doubled(whole) && parts.iter().any(|part| has_doubled(part));
        let tolerance = metric.log_margin() + TOLERATED_SHARE_OF_CHANGE * whole.estimate.size();
        let deviates = |part: &&JudgedMetric| {
            libm::log(part.estimate.ratio / whole.estimate.ratio).abs() > tolerance
        };
        hides_doubling || blends_groups(metric, self.clients) && parts.iter().any(deviates)
    }
}

/// Whether a metric is a median across groups of clients on either side.
pub fn blends_groups(metric: &Metric, sides: Sides<&ClientGroups>) -> bool {
    metric.is_median_of_all_clients()
        && sides.iter().any(|side| !side.groups_of(metric.scope.requests()).is_empty())
}

/// How many clients of the baseline are in groups that have become faster or slower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ChangedClients {
    pub faster: u64,
    pub slower: u64,
    /// In groups whose change is not comparable.
    pub unknown: u64,
    pub total: u64,
}

impl ChangedClients {
    /// `None` unless the judgement has the groups of this metric.
    pub fn count(
        judgement: &Judgement,
        whole: &Metric,
        baseline: &ClientGroups,
    ) -> Option<ChangedClients> {
        let mut parts = judgement
            .metrics
            .iter()
            .filter(|part| part.estimate.metric.is_part_of(whole))
            .peekable();
        parts.peek()?;
        let mut counts =
            ChangedClients { total: baseline.client_count(), ..ChangedClients::default() };
        for part in parts {
            let clients = baseline.clients_in(part.estimate.metric.clients.as_ref()?);
            match part.verdict.outcome() {
                Outcome::Better => counts.faster += clients,
                Outcome::Worse => counts.slower += clients,
                Outcome::NotComparable(_) => counts.unknown += clients,
                Outcome::Equivalent | Outcome::Undecided => {}
            }
        }
        Some(counts)
    }

    /// `all`, or `5 of 12`.
    pub fn describe_share(self, count: u64) -> String {
        if count == self.total { "all".into() } else { format!("{count} of {}", self.total) }
    }
}
