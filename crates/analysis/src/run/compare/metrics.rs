//! Lists the metrics of a comparison, each with its value in every run and its changes.

use fwit_quantities::sides::Sides;

use super::{MetricAcrossRuns, MetricChange};
use crate::judgement::work::WorkDifference;
use crate::judgement::{
    Basis, ChosenMetric, Estimate, EvidenceBuilder, Metric, ResponseClass, Scope, Statistic,
};
use crate::run::columns::{BetterDirection, StatColumn, ValueUnit};
use crate::run::view::{Measure, Percentile, RunView, StatsRow, SubscriberResults};

/// The compared columns. Means are included only if a run comes from another tool,
/// whose file may have nothing else.
const RUN_COLUMNS: [StatColumn; 9] = [
    StatColumn::Rate,
    StatColumn::Mean,
    StatColumn::Percentile(Percentile::P50),
    StatColumn::Percentile(Percentile::P90),
    StatColumn::Percentile(Percentile::P95),
    StatColumn::Percentile(Percentile::P99),
    StatColumn::Percentile(Percentile::P999),
    StatColumn::Errors,
    StatColumn::Redirected,
];

pub(super) struct MetricBuilder<'a> {
    pub runs: &'a [&'a RunView],
    pub measure: Measure,
    /// One for each run.
    pub evidence: &'a [EvidenceBuilder<'a>],
}

impl MetricBuilder<'_> {
    /// Those of the whole runs, followed by those of each operation.
    pub fn build_all(&self) -> Vec<MetricAcrossRuns> {
        let has_imported = self.runs.iter().any(|run| run.file.source.is_some());
        let mut columns = RUN_COLUMNS.to_vec();
        columns.retain(|column| has_imported || *column != StatColumn::Mean);

        let mut metrics = Vec::from_iter(columns.iter().map(|column| self.column(None, *column)));
        metrics.extend(self.concurrency_metrics());
        metrics.extend(self.event_metrics());

        columns.retain(|column| *column != StatColumn::Redirected);
        for op in all_operation_names(self.runs) {
            metrics.extend(columns.iter().map(|column| self.column(Some(&op), *column)));
        }
        if has_imported {
            // Removes metrics that no file has.
            metrics.retain(|metric| metric.values.iter().any(Option::is_some));
        }
        metrics
    }

    fn concurrency_metrics(&self) -> Vec<MetricAcrossRuns> {
        let effective = |run: &RunView| Some(run.file.concurrency.effective);
        let waiting =
            |run: &RunView| run.file.source.is_none().then_some(run.file.concurrency.waiting);
        let in_browsers =
            self.runs.iter().any(|run| run.file.source.is_none() && run.is_browser_run());
        let waiting_name =
            if in_browsers { "waiting in the browser" } else { "waiting for a slot" };
        let metrics = [
            self.count("concurrency", "effective concurrency", BetterDirection::Neither, effective),
            self.count("waiting", waiting_name, BetterDirection::Lower, waiting),
        ];
        metrics.into_iter().flatten().collect()
    }

    fn event_metrics(&self) -> impl Iterator<Item = MetricAcrossRuns> {
        fn events(run: &RunView) -> Option<&SubscriberResults> {
            let events = &run.file.subscribers;
            (run.file.source.is_none() && events.published > 0 && !events.list.is_empty())
                .then_some(events)
        }
        let delivered = |run: &RunView| Some(events(run)?.total_delivered() as f64);
        let lost = |run: &RunView| Some(events(run)?.total_lost() as f64);
        let metrics = [
            self.count("events_delivered", "events delivered", BetterDirection::Neither, delivered),
            self.count("events_lost", "events lost", BetterDirection::Lower, lost),
        ];
        metrics.into_iter().flatten()
    }

    /// `None` if no run has it.
    fn count(
        &self,
        id: &str,
        name: &str,
        better: BetterDirection,
        value_in: fn(&RunView) -> Option<f64>,
    ) -> Option<MetricAcrossRuns> {
        let values = Vec::from_iter(self.runs.iter().map(|run| value_in(run)));
        let metric = Metric::new(Statistic::Other(better), Scope::All);
        // These counts are what they are, whatever work the runs have done.
        let change = |run: usize| {
            let estimate = Estimate::new(metric.clone(), Sides::new(values[0]?, values[run]?));
            (run > 0).then(|| MetricChange::new(estimate, &WorkDifference::default()))
        };
        values.iter().any(Option::is_some).then(|| MetricAcrossRuns {
            op: None,
            id: id.into(),
            name: name.into(),
            unit: ValueUnit::Count,
            better,
            reliable: vec![true; values.len()],
            is_lower_bound: vec![false; values.len()],
            is_approximate: false,
            changes: (0..values.len()).map(change).collect(),
            values: values.clone(),
        })
    }

    /// Compares one column across all runs.
    fn column(&self, op: Option<&str>, column: StatColumn) -> MetricAcrossRuns {
        let MetricBuilder { runs, measure, evidence } = *self;
        let rows = Vec::from_iter(runs.iter().map(|run| run.row(op)));
        let flags = |predicate: fn(StatColumn, &StatsRow, Measure) -> bool| {
            Vec::from_iter(
                rows.iter().map(|row| row.is_some_and(|row| predicate(column, row, measure))),
            )
        };
        let values =
            Vec::from_iter(rows.iter().map(|row| column.comparison_value((*row)?, measure)));
        let reliable = flags(StatColumn::is_reliable);
        let is_lower_bound = flags(StatColumn::is_lower_bound);
        let metric = Metric {
            unit: column.unit(),
            ..Metric::new(statistic_of(column), Scope::of_operation(op))
        };
        let is_approximate = rows.iter().flatten().any(|row| row.latency(measure).is_approximate);
        let change = |run: usize| {
            // A lower bound has no meaningful ratio.
            if run == 0 || is_lower_bound[0] || is_lower_bound[run] {
                return None;
            }
            let basis =
                if reliable[0] && reliable[run] { Basis::SingleRuns } else { Basis::TooFewSamples };
            let estimate = Estimate {
                basis,
                is_approximate,
                ..Estimate::new(metric.clone(), Sides::new(values[0]?, values[run]?))
            };
            if column == StatColumn::Redirected {
                return Some(MetricChange::new(estimate, &WorkDifference::default()));
            }
            let chosen = [ChosenMetric::from(metric.clone())];
            let mut built = evidence[run].build(&chosen, |_| Some(estimate.clone()));
            Some(MetricChange::new(built.estimates.pop()?, &built.work))
        };
        MetricAcrossRuns {
            op: op.map(String::from),
            id: column.id(),
            name: column.comparison_name(),
            unit: column.unit(),
            better: column.better_direction(),
            changes: (0..runs.len()).map(change).collect(),
            values,
            reliable,
            is_lower_bound,
            is_approximate,
        }
    }
}

fn statistic_of(column: StatColumn) -> Statistic {
    match column {
        StatColumn::Rate => Statistic::Throughput,
        StatColumn::Mean => Statistic::Mean,
        StatColumn::Percentile(percentile) => Statistic::Percentile(percentile.quantile()),
        StatColumn::Errors => Statistic::Share(ResponseClass::Errors),
        _ => Statistic::Other(column.better_direction()),
    }
}

/// All operations and then all flows of all runs, in the order of the first run that has them.
fn all_operation_names(runs: &[&RunView]) -> Vec<String> {
    let mut ops: Vec<String> = Vec::new();
    for row in runs.iter().flat_map(|r| &r.by_op).chain(runs.iter().flat_map(|r| &r.flows)) {
        if let Some(op) = row.op.as_ref().filter(|op| !ops.contains(op)) {
            ops.push(op.clone());
        }
    }
    ops
}
