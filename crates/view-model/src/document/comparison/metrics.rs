//! Chooses the metrics that the board and the tables of a comparison show.

use std::collections::BTreeSet;

use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{JudgedMetric, Metric, Scope, Statistic};
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::view::{Measure, OperationKind, Percentile, RunView};

use super::{ComparisonInput, Shape};
use crate::comparison::figures::error_metric;
use crate::filter_names::OPERATION_KINDS;
use crate::run::latency_choice::{best_tail, has_reads_and_writes};

/// The table of a pair may show each of these.
const PAIR_QUANTILES: [f64; 4] = [0.5, 0.9, 0.95, 0.99];

/// The operations that any of the runs has sent.
pub(super) fn operations_of(runs: &[&RunView]) -> Vec<(String, OperationKind)> {
    let mut operations: Vec<(String, OperationKind)> = Vec::new();
    for run in runs {
        for (name, kind) in &run.ops {
            let is_sent =
                run.by_op.iter().any(|row| row.op.as_ref() == Some(name) && row.issued > 0);
            if is_sent && operations.iter().all(|(known, _)| known != name) {
                operations.push((name.clone(), *kind));
            }
        }
    }
    operations
}

/// `None` unless all operations that were sent have the same kind.
pub(super) fn only_kind_of(runs: &[&RunView]) -> Option<OperationKind> {
    let operations = operations_of(runs);
    let (_, kind) = operations.first()?;
    operations.iter().all(|(_, other)| other == kind).then_some(*kind)
}

/// The high percentiles of all operations besides the chosen one. Of two, the last has enough
/// samples for a verdict.
pub(super) fn tails_of<'a>(table: &'a Comparison) -> impl DoubleEndedIterator<Item = &'a Metric> {
    let is_tail = |metric: &&Metric| metric.is_tail() && metric.scope == Scope::All;
    table.metrics.iter().filter(is_tail).filter(|metric| metric.statistic != table.displayed)
}

/// Reads and writes, or all operations. If a filter leaves neither kind, all take the first column.
fn latency_scopes(runs: &[&RunView], whole_runs: &[&RunView], measure: Measure) -> Vec<Scope> {
    let has_successes = |run: &&&RunView| run.total.successes() > 0;
    let mut with_latencies = whole_runs.iter().filter(has_successes).peekable();
    let is_split = with_latencies.peek().is_some()
        && with_latencies.all(|run| has_reads_and_writes(run, measure));
    let has_kinds = runs.iter().any(|run| !run.by_kind.is_empty() || run.total.successes() == 0);
    match is_split {
        true if has_kinds => OPERATION_KINDS.map(|(kind, _)| Scope::Kind(kind)).into(),
        true => vec![Scope::All, Scope::Kind(OperationKind::Write)],
        false => vec![Scope::All],
    }
}

fn latencies_by_kind(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
) -> Vec<Metric> {
    latency_scopes(runs, whole_runs, measure)
        .into_iter()
        .map(|scope| Metric::new(displayed, scope))
        .collect()
}

pub(super) fn board_metrics(
    input: ComparisonInput,
    table: &Comparison,
    shape: Shape,
) -> Vec<Metric> {
    if table.is_of_capacities() {
        return table.metrics.clone();
    }
    let latencies = if shape == Shape::Pair { pair_latencies } else { latencies_by_kind };
    let mut metrics = latencies(input.runs, input.whole_runs, input.measure, table.displayed);
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    metrics.extend(input.whole_runs.iter().any(|run| run.total.errors() > 0).then(error_metric));
    metrics
}

/// If the headline begins with the latency of one operation, that takes the place of the last of
/// several latencies that it does not name.
pub(super) fn with_named_operation(
    mut metrics: Vec<Metric>,
    findings: &[JudgedMetric],
) -> Vec<Metric> {
    let named = Vec::from_iter(findings.iter().map(|finding| &finding.estimate.metric));
    let first = named.first().filter(|it| it.is_latency() && it.operation().is_some());
    let spare = metrics.iter().rposition(|it| it.is_latency() && !named.contains(&it));
    let has_several = metrics.iter().filter(|metric| metric.is_latency()).count() > 1;
    if let (Some(first), Some(spare), true) = (first, spare, has_several) {
        metrics[spare] = Metric::new(first.statistic, first.scope.clone());
    }
    metrics
}

/// The latencies on the board of a pair. An API has its median and a tail.
pub(super) fn pair_latencies(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
) -> Vec<Metric> {
    if !whole_runs.iter().all(|run| is_api(run)) {
        return latencies_by_kind(runs, whole_runs, measure, displayed);
    }
    let mut metrics = vec![Metric::new(displayed, Scope::All)];
    // If a filter leaves too few samples for any tail, the column stays.
    if let Some(other) =
        [runs, whole_runs].into_iter().find_map(|runs| second_percentile(runs, measure, displayed))
    {
        metrics.push(Metric::new(Statistic::Percentile(other.quantile()), Scope::All));
    }
    metrics.dedup();
    metrics.sort_by_key(Metric::is_tail);
    metrics
}

/// The median beside a high tail, and otherwise the best tail that all runs have.
fn second_percentile(
    runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
) -> Option<Percentile> {
    if matches!(displayed, Statistic::Percentile(quantile) if quantile >= 0.99) {
        return Some(Percentile::P50);
    }
    let with_latencies = runs.iter().filter(|run| run.total.successes() > 0);
    let summaries = Vec::from_iter(with_latencies.map(|run| run.total.latency(measure)));
    if summaries.is_empty() { None } else { best_tail(&summaries) }
}

/// The latencies of kinds and operations, in lists that are tested apart, so that one does not make
/// the other harder to prove. The first has the chosen percentile and the tails of the table. The
/// second has the further percentiles of a pair.
pub(super) fn detail_metrics(
    input: ComparisonInput,
    table: &Comparison,
    shape: Shape,
) -> Vec<Vec<Metric>> {
    let mut scopes =
        vec![Scope::All, Scope::Kind(OperationKind::Read), Scope::Kind(OperationKind::Write)];
    let mut statistics = vec![table.displayed];
    if shape != Shape::Pair {
        return vec![combine(&statistics, &scopes)];
    }

    scopes.extend(operations_of(input.runs).into_iter().map(|(op, _)| Scope::Operation(op)));
    let flows = input.runs.iter().flat_map(|run| &run.file.flows).map(|flow| flow.name.clone());
    scopes.extend(BTreeSet::from_iter(flows).into_iter().map(Scope::Operation));
    // The headline may name the typical latency, whichever percentile is selected.
    let typical = table.metrics[0].statistic;
    if typical != table.displayed {
        statistics.push(typical);
    }
    statistics.extend(tails_of(table).map(|tail| tail.statistic));
    let mut lists = vec![combine(&statistics, &scopes)];

    let mut further = Vec::from(PAIR_QUANTILES.map(Statistic::Percentile));
    further.retain(|statistic| !statistics.contains(statistic));
    if !further.is_empty() {
        lists.push(combine(&further, &scopes));
    }
    lists
}

fn combine(statistics: &[Statistic], scopes: &[Scope]) -> Vec<Metric> {
    let mut metrics = Vec::new();
    for statistic in statistics {
        metrics.extend(scopes.iter().map(|scope| Metric::new(*statistic, scope.clone())));
    }
    metrics
}
