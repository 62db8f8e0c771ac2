//! The comparison of an experiment. Its pairs of periods are already judged.

use super::{Comparison, ComparisonCell, MetricValue};
use crate::experiment::judged::{JudgedVariant, ReportedMetric};
use crate::experiment::view::ExperimentView;
use crate::grouping::Grouping;
use crate::judgement::{JudgedMetric, Judgement, Metric, Role, Statistic, ValueLimit};
use crate::run::view::Measure;

const MEDIAN: Statistic = Statistic::Percentile(0.5);

impl<'a> Comparison<'a> {
    /// `grouping` has one row, with a group for each variant.
    pub fn of_experiment(grouping: &'a Grouping, view: &ExperimentView) -> Comparison<'a> {
        // Of two tests of one metric, the first counts, and that is the corrected one.
        let of_all = |variant: &JudgedVariant| {
            let [primaries, exploratory] = [&variant.primaries, &variant.exploratory]
                .map(|list| list.iter().map(|reported| &reported.judged));
            let of_operations =
                variant.shown.metrics.iter().filter(|it| it.estimate.metric.operation().is_some());
            primaries.chain(of_operations).chain(exploratory).cloned().collect()
        };
        let mut comparison = Comparison::of_judged(grouping, view, &of_all);
        let cells = &mut comparison.cells[0];
        for (cell, variant) in cells.iter_mut().zip(&view.variants) {
            cell.clients =
                variant.run.as_ref().map(|run| run.client_groups.clone()).unwrap_or_default();
        }
        for (cell, variant) in cells.iter_mut().skip(1).zip(&view.judged.variants) {
            cell.judgement.responses.clone_from(&variant.shown.responses);
            cell.judgement.work.clone_from(&variant.shown.work);
            cell.unblended = Some(variant.shown.clone());
        }
        if view.judged.variants.iter().any(|variant| !variant.by_clients.is_empty()) {
            let judged = |reported: &ReportedMetric| reported.judged.clone();
            comparison.set_by_clients(Comparison::of_judged(grouping, view, &|variant| {
                variant.by_clients.iter().map(judged).collect()
            }));
        }
        comparison
    }

    fn of_judged(
        grouping: &'a Grouping,
        view: &ExperimentView,
        judged_of: &dyn Fn(&JudgedVariant) -> Vec<JudgedMetric>,
    ) -> Comparison<'a> {
        let mut judged = vec![Vec::new()];
        judged.extend(view.judged.variants.iter().map(judged_of));
        judged.resize(view.variants.len(), Vec::new());
        let mut metrics = Vec::<Metric>::new();
        for metric in judged.iter().flatten().map(|judged| &judged.estimate.metric) {
            if !metrics.contains(metric) {
                metrics.push(metric.clone());
            }
        }
        // The first is the typical latency, as for runs.
        metrics.sort_by_key(|metric| metric.statistic != MEDIAN);

        let values = Vec::from_iter(metrics.iter().map(|metric| values_of(metric, &judged)));
        let cells =
            view.variants.iter().zip(judged).enumerate().map(|(index, (variant, judged))| {
                let mut cell = ComparisonCell {
                    metrics: values.iter().map(|of_variants| of_variants[index].clone()).collect(),
                    ..ComparisonCell::new(&Vec::from_iter(&variant.run), &[], Measure::Cluster)
                };
                cell.set_judgement(Judgement { metrics: judged, ..Judgement::default() }, &metrics);
                cell
            });
        Comparison {
            grouping,
            cells: vec![cells.collect()],
            roles: vec![Role::Main; metrics.len()],
            metrics,
            displayed: MEDIAN,
            is_of_pairs: true,
            by_clients: None,
            of_subject: None,
            of_nodes: None,
        }
    }
}

/// One for each variant. `judged` has the same order, and nothing for the baseline.
fn values_of(metric: &Metric, judged: &[Vec<JudgedMetric>]) -> Vec<MetricValue> {
    let estimates = Vec::from_iter(judged.iter().map(|of_variant| {
        of_variant.iter().map(|it| &it.estimate).find(|estimate| estimate.metric == *metric)
    }));
    let value = |typical: f64, limit| MetricValue {
        typical: Some(typical),
        is_lower_bound: limit == ValueLimit::AtLeast,
        has_enough_samples: true,
        ..MetricValue::default()
    };
    let mut values = Vec::from_iter(estimates.iter().map(|estimate| {
        estimate.map(|it| value(it.values.candidate, it.limits.candidate)).unwrap_or_default()
    }));
    if let Some(first) = estimates.iter().flatten().next() {
        values[0] = value(first.values.baseline, first.limits.baseline);
    }
    values
}
