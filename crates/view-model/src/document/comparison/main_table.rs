//! The one table of a comparison's summary. Each cell has one number.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::{JudgedMetric, Metric, Outcome, Scope, Statistic};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::units::capitalize;

use super::board::ranked_groups;
use super::{Compared, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::figures::{Figures, error_metric};
use crate::document::board::kind_heading;
use crate::document::flows::{flow_heading, step_heading};
use crate::document::table::interval_column;
use crate::document::{
    CheckStatus, ColumnHeader, DocumentTable, MetricTile, RowKind, TableCell, number_column,
    text_column,
};
use crate::page::view_state::OPERATION_KINDS;
use crate::run::endpoints::is_api;
use crate::tone::ColorTone;

/// The operations that any of the runs has sent.
pub(super) fn operations_of(runs: &[&RunView]) -> Vec<(String, OperationKind)> {
    let mut ops: Vec<(String, OperationKind)> = Vec::new();
    for run in runs {
        let is_sent = |name: &String| {
            run.by_op.iter().any(|row| row.op.as_ref() == Some(name) && row.issued > 0)
        };
        let new = run
            .ops
            .iter()
            .filter(|(name, _)| is_sent(name) && ops.iter().all(|(known, _)| known != name));
        ops.extend(Vec::from_iter(new.cloned()));
    }
    ops
}

/// The high percentiles of all operations besides the chosen one. Of two, the last has enough
/// samples for a verdict.
pub(super) fn tails_of<'a>(table: &'a GroupTable) -> impl DoubleEndedIterator<Item = &'a Metric> {
    let is_tail = |metric: &&Metric| metric.is_tail() && metric.scope == Scope::All;
    table.metrics.iter().filter(is_tail).filter(|metric| metric.statistic != table.displayed)
}

pub(super) fn main_table(compared: &Compared) -> DocumentTable {
    let table = compared.figures.table;
    if compared.shape == Shape::Pair && !table.is_of_capacities() {
        return operations_table(compared);
    }
    let mut metrics = compared.board_metrics.clone();
    let tail = tails_of(table).next_back().filter(|_| compared.shape == Shape::Ranking);
    let named = compared.answer.findings.iter().map(|finding| &finding.estimate.metric);
    for metric in tail.into_iter().chain(named.filter(|metric| !metric.counts_failures())) {
        if !metrics.contains(metric) {
            metrics.insert(metrics.partition_point(Metric::is_latency), metric.clone());
        }
    }
    metrics_table(compared, "By group", &metrics)
}

pub(super) fn metrics_table(compared: &Compared, label: &str, metrics: &[Metric]) -> DocumentTable {
    let is_side_by_side = compared.shape == Shape::Sweep && compared.figures.styles.len() <= 2;
    let (headers, rows) =
        if is_side_by_side { sweep_rows(compared, metrics) } else { group_rows(compared, metrics) };
    DocumentTable::new(label, headers, rows).without_empty_columns()
}

/// The values of one or two groups, and their change.
fn side_by_side_headers(
    figures: &Figures,
    (name, unit): (String, String),
    is_spare: bool,
) -> Vec<ColumnHeader> {
    let values = figures
        .styles
        .iter()
        .map(|style| ColumnHeader { color: Some(style.color()), ..number_column(&style.name) });
    let mut headers =
        Vec::from_iter(values.map(|header| header.with_hide_priority(is_spare.into())));
    if headers.len() > 1 {
        headers.extend([
            number_column("change").with_hide_priority(is_spare.into()),
            interval_column("95 % CI"),
        ]);
    }
    headers
        .into_iter()
        .map(|header| ColumnHeader { group: Some((name.clone(), unit.clone())), ..header })
        .collect()
}

fn side_by_side_cells(figures: &Figures, row: usize, metric: &Metric) -> Vec<TableCell> {
    let values = (0..figures.styles.len()).map(|group| figures.value_cell(row, group, metric));
    let change = (figures.styles.len() > 1).then(|| figures.change_cells(row, 1, metric));
    values.chain(change.into_iter().flatten()).collect()
}

/// The figures that the headline names.
fn named_metrics<'a>(compared: &'a Compared) -> impl Iterator<Item = &'a Metric> {
    compared.answer.findings.iter().map(|finding| &finding.estimate.metric)
}

/// A lower percentile in place of `tail`, if most endpoints have too few samples for that.
fn tail_of_most_operations(compared: &Compared, tail: Statistic) -> Statistic {
    let is_named = named_metrics(compared).any(|metric| metric.statistic == tail);
    let is_of_api = compared.input.whole_runs.iter().all(|run| is_api(run));
    if is_named || !is_of_api || tail != Statistic::Percentile(0.99) {
        return tail;
    }
    let operations = operations_of(compared.input.runs);
    let is_mostly_known = |statistic: &Statistic| {
        let has_value = |(op, _): &&(String, OperationKind)| {
            let metric = Metric::new(*statistic, Scope::Operation(op.clone()));
            compared.figures.value(0, 0, &metric).typical.is_some()
        };
        2 * operations.iter().filter(has_value).count() >= operations.len()
    };
    let candidates = [0.99, 0.95, 0.9].map(Statistic::Percentile).into_iter();
    candidates
        .filter(|other| *other != compared.figures.table.displayed)
        .find(is_mostly_known)
        .unwrap_or(tail)
}

/// The columns of a pair's table.
struct PairColumns<'a> {
    compared: &'a Compared<'a>,
    statistics: Vec<Statistic>,
    /// One of `statistics`, for which only a wide window has room.
    wide_only: Option<Statistic>,
}

impl<'a> PairColumns<'a> {
    /// The chosen percentile, those that the headline or the board has, and a tail.
    fn new(compared: &'a Compared<'a>) -> PairColumns<'a> {
        let table = compared.figures.table;
        let mut statistics = vec![table.displayed];
        for metric in named_metrics(compared)
            .chain(&compared.board_metrics)
            .filter(|metric| metric.is_latency())
        {
            if !statistics.contains(&metric.statistic) {
                statistics.push(metric.statistic);
            }
        }
        if statistics.len() == 1 {
            statistics.extend(tails_of(table).next_back().map(|tail| tail.statistic));
        }
        if let [_, tail] = &mut statistics[..] {
            *tail = tail_of_most_operations(compared, *tail);
        }
        let [p50, p95, p99] = [0.5, 0.95, 0.99].map(Statistic::Percentile);
        let wide_only = (statistics == [p50, p99]).then_some(p95);
        statistics.splice(1..1, wide_only);
        PairColumns { compared, statistics, wide_only }
    }

    fn metrics(&self, scope: &Scope) -> impl Iterator<Item = Metric> {
        self.statistics.iter().map(|statistic| Metric::new(*statistic, scope.clone()))
    }

    fn row(&self, heading: TableCell, scope: &Scope) -> Vec<TableCell> {
        let cells = self
            .metrics(scope)
            .flat_map(|metric| side_by_side_cells(&self.compared.figures, 0, &metric));
        let errors = Metric::new(error_metric().statistic, scope.clone());
        let errors = self.groups_with_error_column().map(|group| {
            let cell = self.compared.figures.value_cell(0, group, &errors);
            let has_errors = cell.value.is_some_and(|share| share > 0.0);
            TableCell { tone: if has_errors { ColorTone::Bad } else { ColorTone::Faint }, ..cell }
        });
        [heading].into_iter().chain(cells).chain(errors).collect()
    }

    /// All groups, if the runs are of an API and any has errors.
    fn groups_with_error_column(&self) -> std::ops::Range<usize> {
        let input = &self.compared.input;
        let is_shown = input.whole_runs.iter().all(|run| is_api(run))
            && input.runs.iter().any(|run| run.total.errors() > 0);
        0..if is_shown { self.compared.figures.styles.len() } else { 0 }
    }

    fn headers(&self) -> impl Iterator<Item = ColumnHeader> {
        let errors =
            side_by_side_headers(&self.compared.figures, ("errors".into(), "%".into()), false);
        let errors = errors.into_iter().take(self.groups_with_error_column().len());
        let latencies = self.metrics(&Scope::All).enumerate().flat_map(|(index, metric)| {
            let is_named =
                named_metrics(self.compared).any(|named| named.statistic == metric.statistic);
            let is_wide_only = self.wide_only == Some(metric.statistic);
            let headers = side_by_side_headers(
                &self.compared.figures,
                (metric.name, "ms".into()),
                index > 0 && !is_named,
            );
            headers.into_iter().map(move |header| ColumnHeader { is_wide_only, ..header })
        });
        latencies.chain(errors)
    }

    /// Reads and writes, with their single operations below them.
    fn rows_by_kind(&self, mut operations: Vec<(String, OperationKind)>) -> Vec<Vec<TableCell>> {
        let operation_row = |op: &String, kind| {
            self.row(TableCell::heading(op, kind), &Scope::Operation(op.clone()))
        };
        let is_grouped = operations.len() != 1;
        let mut rows = Vec::new();
        for metric in self.compared.board_metrics.iter().filter(|_| is_grouped) {
            let Scope::Kind(kind) = metric.scope else { continue };
            let ops = Vec::from_iter(
                operations.extract_if(.., |(_, other)| *other == kind).map(|(op, _)| op),
            );
            if ops.is_empty() {
                continue;
            }
            let is_open = named_metrics(self.compared)
                .any(|metric| ops.iter().any(|op| metric.operation() == Some(op)));
            rows.push(self.row(
                TableCell::heading(kind_heading(kind), RowKind::Parent { is_open }),
                &metric.scope,
            ));
            rows.extend(ops.iter().map(|op| operation_row(op, RowKind::Child)));
        }
        rows.extend(operations.iter().map(|(op, _)| operation_row(op, RowKind::Plain)));
        rows
    }

    /// Higher is worse: more errors, then the largest clear slowdown, then the change of the first
    /// column. Clear gains come last.
    fn severity(&self, operation: &str) -> (bool, i8, f64) {
        let figures = &self.compared.figures;
        let scope = Scope::Operation(operation.into());
        let group = figures.styles.len() - 1;
        let has_outcome = |judged: &JudgedMetric, outcome| judged.verdict.outcome() == outcome;
        let errors = Metric::new(error_metric().statistic, scope.clone());
        let has_more_errors = figures
            .judged(0, group, &errors)
            .is_some_and(|judged| has_outcome(judged, Outcome::Worse));
        let shown = self.metrics(&scope).filter(|metric| self.wide_only != Some(metric.statistic));
        let judged = Vec::from_iter(shown.filter_map(|metric| figures.judged(0, group, &metric)));
        let slowdowns = judged.iter().filter(|judged| has_outcome(judged, Outcome::Worse));
        match (slowdowns.map(|judged| judged.estimate.ratio).reduce(f64::max), judged.first()) {
            (Some(ratio), _) => (has_more_errors, 1, ratio),
            (None, Some(first)) => (
                has_more_errors,
                -i8::from(has_outcome(first, Outcome::Better)),
                first.estimate.ratio,
            ),
            (None, None) => (has_more_errors, -2, 0.0),
        }
    }

    /// The worst change first. Reads or writes follow if the headline names them.
    fn endpoint_rows(&self, operations: &[(String, OperationKind)]) -> Vec<Vec<TableCell>> {
        let runs = self.compared.input.runs;
        let mut flows = Vec::from_iter(runs.iter().rev().flat_map(|run| &run.file.flows));
        flows.sort_by_key(|flow| &flow.name);
        flows.dedup_by_key(|flow| &flow.name);
        let is_lone = |op: &&String| {
            let has_weight =
                runs.iter().any(|run| run.file.plan.mix.get(*op).is_some_and(|weight| *weight > 0));
            has_weight || flows.iter().flat_map(|flow| &flow.steps).all(|step| step.op != **op)
        };
        let names = operations
            .iter()
            .map(|(op, _)| op)
            .filter(is_lone)
            .chain(flows.iter().map(|flow| &flow.name));
        let mut ranked = Vec::from_iter(names.map(|name| (self.severity(name), name)));
        ranked.sort_by(|a, b| b.0.partial_cmp(&a.0).unwrap_or(std::cmp::Ordering::Equal));
        let mut rows = Vec::new();
        for (_, name) in ranked {
            let scope = Scope::Operation(name.clone());
            let labels = &self.compared.labels;
            let Some(flow) = flows.iter().find(|flow| flow.name == *name) else {
                rows.push(self.row(TableCell::endpoint(name, labels), &scope));
                continue;
            };
            let is_step_named = named_metrics(self.compared)
                .any(|metric| flow.steps.iter().any(|step| metric.operation() == Some(&step.op)));
            rows.push(self.row(flow_heading(name, flow.steps.len(), is_step_named), &scope));
            for (index, step) in flow.steps.iter().enumerate() {
                rows.push(self.row(
                    step_heading(index, &step.op, labels),
                    &Scope::Operation(step.op.clone()),
                ));
            }
        }
        for (kind, name) in OPERATION_KINDS {
            if named_metrics(self.compared).any(|metric| metric.scope == Scope::Kind(kind)) {
                rows.push(self.row(format!("All {name}").into(), &Scope::Kind(kind)));
            }
        }
        rows
    }
}

fn operations_table(compared: &Compared) -> DocumentTable {
    let columns = PairColumns::new(compared);
    let operations = operations_of(compared.input.runs);
    let total = (operations.len() != 1).then(|| columns.row("All".into(), &Scope::All));
    let is_ranked = operations.len() > 1 && compared.figures.styles.len() > 1;
    let (heading, rows) = match compared.input.whole_runs.iter().all(|run| is_api(run)) {
        true if is_ranked => ("Endpoint, worst change first", columns.endpoint_rows(&operations)),
        true => ("Endpoint", columns.endpoint_rows(&operations)),
        false => ("Operation", columns.rows_by_kind(operations)),
    };
    let headers = [text_column(heading)].into_iter().chain(columns.headers()).collect();
    DocumentTable { total, ..DocumentTable::new("Operations", headers, rows) }
        .without_empty_columns()
}

fn row_heading(compared: &Compared, row: usize, text: String, is_focused: bool) -> TableCell {
    let kind = if is_focused { RowKind::Highlighted } else { RowKind::Plain };
    TableCell {
        opens_row: (compared.shape == Shape::Sweep).then_some(row),
        ..TableCell::heading(text, kind)
    }
}

/// Empty unless one of these runs has failed a check.
fn checks_cell(compared: &Compared, runs: &[usize]) -> TableCell {
    let mut checks = runs.iter().flat_map(|run| &compared.input.whole_runs[*run].file.checks);
    match checks.any(|check| check.status == CheckStatus::Failed) {
        true => TableCell::passed_if(false),
        false => "".into(),
    }
}

type HeadersAndRows = (Vec<ColumnHeader>, Vec<Vec<TableCell>>);

/// One line for each row of a sweep of one or two groups.
fn sweep_rows(compared: &Compared, metrics: &[Metric]) -> HeadersAndRows {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let mut headers = vec![text_column(&capitalize(grouping.across.as_deref().unwrap_or("row")))];
    for metric in metrics {
        let MetricTile { name, qualifier, unit, .. } = MetricTile::from_metric(metric);
        let unit = if qualifier.is_empty() {
            unit.replace("/s", "per second")
        } else {
            format!("{qualifier}, {unit}")
        };
        headers.extend(side_by_side_headers(figures, (name, unit), false));
    }
    headers.push(number_column("checks"));
    let line = |row: usize| {
        let heading = row_heading(
            compared,
            row,
            grouping.rows[row].label.clone(),
            row == compared.answer.row,
        );
        [heading]
            .into_iter()
            .chain(metrics.iter().flat_map(|metric| side_by_side_cells(figures, row, metric)))
            .chain([checks_cell(compared, &grouping.rows[row].runs.concat())])
            .collect()
    };
    (headers, (0..grouping.rows.len()).map(line).collect())
}

/// One line for each group in each row, with its changes against the baseline.
fn group_rows(compared: &Compared, metrics: &[Metric]) -> HeadersAndRows {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let mut headers = vec![ColumnHeader {
        is_never_cut: true,
        ..text_column(if grouping.is_by_single_run { "Run" } else { "Group" })
    }];
    for metric in metrics {
        let is_spare = u8::from(metric.is_tail() && metric.statistic != figures.table.displayed);
        let value = match unit_label(metric) {
            "/s" if !figures.table.is_of_capacities() => number_column("per second"),
            unit => number_column(&metric.name).with_unit(unit),
        };
        headers.push(ColumnHeader {
            is_sortable: compared.shape == Shape::Ranking,
            ..value.with_hide_priority(is_spare)
        });
        headers.extend([
            number_column("change").with_hide_priority(is_spare),
            interval_column("95 % CI"),
        ]);
    }
    headers.push(number_column("checks"));
    let line = |row: usize, group: usize| {
        let name = format!("{}: {}", grouping.rows[row].label, grouping.names[group]);
        let is_focused = (row, group) == (compared.answer.row, compared.answer.group);
        let mut cells =
            vec![row_heading(compared, row, name.trim_start_matches(": ").into(), is_focused)];
        for metric in metrics {
            let [mut change, interval] = figures.change_cells(row, group, metric);
            if group == 0
                && !metric.counts_failures()
                && figures.value(row, 0, metric).typical.is_some()
                && grouping.names.len() > 1
            {
                change = TableCell::with_tone("baseline", ColorTone::Faint);
            }
            if metric.counts_failures() && change.text == "–" {
                change.text.clear();
            }
            cells.extend([figures.value_cell(row, group, metric), change, interval]);
        }
        cells.push(checks_cell(compared, &grouping.rows[row].runs[group]));
        cells
    };
    let lines = (0..grouping.rows.len())
        .flat_map(|row| ranked_groups(compared, row).into_iter().map(move |group| (row, group)));
    let lines = lines.filter(|(row, group)| !grouping.rows[*row].runs[*group].is_empty());
    (headers, lines.map(|(row, group)| line(row, group)).collect())
}
