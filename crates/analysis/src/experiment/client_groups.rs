//! Compares the groups of clients of two variants, pair by pair. No check rests on them.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;

use super::evidence::{ComparedPairs, compare_pairs};
use super::judged::ReportedMetric;
use super::paired::{PairTests, PairedValues};
use super::test_results::MetricUnit;
use crate::judgement::by_clients::{ChangedClients, VerdictsByClients};
use crate::judgement::metric_choice::for_client_groups;
use crate::judgement::{ChosenMetric, Judgement, Metric, Policy, Samples, Statistic};
use crate::run::client_groups::ClientGroups;
use crate::run::view::RunFile;

pub(super) struct GroupsOfVariants {
    /// One for each pair.
    periods: Sides<Vec<ClientGroups>>,
    pooled: Sides<ClientGroups>,
    chosen: Vec<ChosenMetric>,
}

pub(super) struct JudgedGroups {
    pub metrics: Vec<ReportedMetric>,
    /// By the names of the primary metrics whose change does not hold for each group.
    pub changed_clients: BTreeMap<String, ChangedClients>,
    /// Without medians across groups.
    pub judgement: Judgement,
}

impl GroupsOfVariants {
    /// `None` if neither variant has groups.
    pub fn find(runs: Sides<&[&RunFile]>, of_all: &Judgement) -> Option<GroupsOfVariants> {
        let periods =
            runs.map(|runs| Vec::from_iter(runs.iter().map(|run| ClientGroups::from_period(run))));
        let pooled =
            periods.as_ref().map(|periods| ClientGroups::from_repeats(&Vec::from_iter(periods)));
        let groups = ClientGroups::common_groups(&[&pooled.baseline, &pooled.candidate]);
        let broad = of_all.metrics.iter().filter(|judged| judged.is_broad());
        let broad =
            Vec::from_iter(broad.map(|judged| ChosenMetric::from(judged.estimate.metric.clone())));
        let chosen = for_client_groups(&broad, Statistic::Percentile(0.5), &groups);
        (!groups.is_empty()).then_some(GroupsOfVariants { periods, pooled, chosen })
    }

    fn values_in_pair(&self, metric: &Metric, pair: usize) -> Option<Sides<f64>> {
        self.periods
            .as_ref()
            .map(|periods| Some(metric.value_by_home(&periods[pair])?.value))
            .transpose()
    }

    /// Each pair has its own seed, which may leave a group without clients.
    pub fn complete_pairs(&self) -> Vec<usize> {
        let latencies =
            || self.chosen.iter().map(|choice| &choice.metric).filter(|metric| metric.is_latency());
        (0..self.periods.baseline.len())
            .filter(|pair| latencies().all(|metric| self.values_in_pair(metric, *pair).is_some()))
            .collect()
    }

    fn paired_values(&self, metric: &Metric, pairs: &[usize]) -> Option<PairedValues> {
        let mut values = Sides::<Vec<f64>>::default();
        for pair in pairs {
            let Sides { baseline, candidate } = self.values_in_pair(metric, *pair)?;
            values.baseline.push(baseline);
            values.candidate.push(candidate);
        }
        let whole = Metric::new(metric.statistic, metric.scope.clone()).name.replace(' ', ".");
        let (id, unit) = match &metric.clients {
            Some(group) => (format!("{whole}@{}", group.homes.join(",")), MetricUnit::Micros),
            None => (whole, MetricUnit::Plain),
        };
        Some(PairedValues { id, metric: metric.clone(), unit, values })
    }

    /// `tests` are those of the `pairs`, of which there must be some.
    pub fn judge(
        &self,
        pairs: &[usize],
        tests: &PairTests,
        samples: &Samples,
        of_all: &Judgement,
    ) -> Result<JudgedGroups, StatsError> {
        let family =
            self.chosen.iter().filter_map(|choice| self.paired_values(&choice.metric, pairs));
        let tested = tests.test_family(family.collect())?;
        let ComparedPairs { judgement: of_groups, tested } =
            compare_pairs(samples, &self.chosen, tested, Policy::Report);
        let mut pooled = self.pooled.clone();
        for estimate in of_groups.metrics.iter().map(|judged| &judged.estimate) {
            for (clients, us) in pooled.iter_mut().zip(estimate.values) {
                estimate.metric.state_median_in(clients, Some(us));
            }
        }
        let clients = pooled.as_ref();
        let judgement =
            VerdictsByClients { of_all, of_groups: &of_groups, clients }.without_blended_medians();

        let changed_clients = of_all.metrics.iter().filter_map(|judged| {
            let metric = &judged.estimate.metric;
            Some((
                metric.name.clone(),
                ChangedClients::count(&judgement, metric, clients.baseline)?,
            ))
        });
        let metrics = tested
            .iter()
            .zip(&of_groups.metrics)
            .map(|(tested, judged)| tests.report(tested, judged.verdict));
        let metrics = Vec::from_iter(metrics);
        let changed_clients = changed_clients.collect();
        Ok(JudgedGroups { metrics, changed_clients, judgement })
    }
}
