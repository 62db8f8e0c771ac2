//! The one table of a comparison's summary. Each cell has one number.

use fwit_analysis::judgement::{JudgedMetric, Metric, Outcome, Scope, Statistic};
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::view::{OperationKind, Percentile};
use fwit_quantities::units::capitalize;

use super::brief::ranked_groups;
use super::metrics::{board_metrics, operations_of, tails_of};
use super::{BASELINE, CANDIDATE, Compared, ONLY_ROW, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::figures::{Figures, error_metric};
use crate::document::block::kind_heading;
use crate::document::flow_table::{compared_step_heading, flow_heading};
use crate::document::table::interval_column;
use crate::document::{
    CheckStatus, ColumnHeader, DocumentTable, MetricTile, RowKind, TableCell, number_column,
    text_column,
};
use crate::filter_names::OPERATION_KINDS;
use crate::latency_format::format_max;
use crate::tone::ColorTone;

/// The unit of rates. Headings spell it out where it would stand alone.
const PER_SECOND: &str = "/s";
const PER_SECOND_IN_WORDS: &str = "per second";

pub(super) fn main_table(compared: &Compared) -> DocumentTable {
    let table = compared.figures.table;
    if compared.shape == Shape::Pair && !table.is_of_capacities() {
        return operations_table(compared);
    }
    let mut metrics = compared.board_metrics.clone();
    let tail = tails_of(table).next_back().filter(|_| compared.shape == Shape::Ranking);
    let named = compared
        .named_metrics()
        .filter(|metric| !metric.counts_failures() && metric.statistic != Statistic::Spread)
        // The cells of the board's medians list those of the groups.
        .filter(|metric| !compared.board_metrics.iter().any(|whole| metric.is_part_of(whole)));
    for metric in tail.into_iter().chain(named) {
        if !metrics.contains(metric) {
            metrics.insert(metrics.partition_point(Metric::is_latency), metric.clone());
        }
    }
    metrics_table(compared, "By group", &metrics)
}

/// A sweep of one or two groups has one line for each row. Otherwise, each group in each row has a
/// line, with its changes against the baseline.
pub(super) fn metrics_table(compared: &Compared, label: &str, metrics: &[Metric]) -> DocumentTable {
    let table = if compared.shape == Shape::Sweep && compared.figures.styles.len() <= 2 {
        let rows = 0..compared.grouping().rows.len();
        let lines = rows.map(|row| sweep_line(compared, row, metrics));
        DocumentTable::new(label, sweep_headers(compared, metrics), lines.collect())
    } else {
        DocumentTable::new(label, group_headers(compared, metrics), group_lines(compared, metrics))
    };
    table.without_empty_columns()
}

/// The main table of a pair: one row for each operation, with both values and their change.
fn operations_table(compared: &Compared) -> DocumentTable {
    let columns = PairColumns::new(compared);
    let operations = operations_of(compared.input.runs);
    let total = (operations.len() != 1).then(|| columns.row("All".into(), &Scope::All));
    let (heading, rows) = if !is_of_api(compared) {
        ("Operation", columns.rows_by_kind(operations))
    } else if operations.len() > 1 && compared.figures.styles.len() > 1 {
        ("Endpoint, worst change first", columns.endpoint_rows(&operations))
    } else {
        ("Endpoint", columns.endpoint_rows(&operations))
    };
    let mut headers = vec![text_column(heading)];
    headers.extend(columns.headers());
    DocumentTable { total, ..DocumentTable::new("Operations", headers, rows) }
        .without_empty_columns()
}

fn is_of_api(compared: &Compared) -> bool {
    compared.input.whole_runs.iter().all(|run| is_api(run))
}

fn names_operation(compared: &Compared, operation: &str) -> bool {
    compared.named_metrics().any(|metric| metric.operation() == Some(operation))
}

struct PairColumns<'a> {
    compared: &'a Compared<'a>,
    statistics: ShownStatistics,
}

impl<'a> PairColumns<'a> {
    fn new(compared: &'a Compared<'a>) -> PairColumns<'a> {
        PairColumns { compared, statistics: ShownStatistics::choose(compared) }
    }

    /// One for each group, if the runs are of an API and any has errors.
    fn error_column_count(&self) -> usize {
        let has_errors = self.compared.input.runs.iter().any(|run| run.total.errors() > 0);
        if is_of_api(self.compared) && has_errors { self.compared.figures.styles.len() } else { 0 }
    }

    fn headers(&self) -> Vec<ColumnHeader> {
        let figures = &self.compared.figures;
        let mut headers = Vec::new();
        for (index, metric) in self.statistics.metrics(&Scope::All).enumerate() {
            let is_spare = index > 0 && !names_statistic(self.compared, metric.statistic);
            let is_wide_only = self.statistics.is_wide_only(metric.statistic);
            for header in side_by_side_headers(figures, &metric.name, "ms", is_spare.into()) {
                headers.push(ColumnHeader { is_wide_only, ..header });
            }
        }
        let errors = side_by_side_headers(figures, "errors", "%", 0);
        headers.extend(errors.into_iter().take(self.error_column_count()));
        headers
    }

    fn row(&self, heading: TableCell, scope: &Scope) -> Vec<TableCell> {
        let figures = &self.compared.figures;
        let mut cells = vec![heading];
        for metric in self.statistics.metrics(scope) {
            cells.extend(side_by_side_cells(figures, ONLY_ROW, &metric));
        }
        let errors = Metric::new(error_metric().statistic, scope.clone());
        for group in 0..self.error_column_count() {
            let cell = figures.value_cell(ONLY_ROW, group, &errors);
            let has_errors = cell.value.is_some_and(|share| share > 0.0);
            let tone = if has_errors { ColorTone::Bad } else { ColorTone::Faint };
            cells.push(TableCell { tone, ..cell });
        }
        cells
    }

    fn operation_row(&self, heading: TableCell, operation: &str) -> Vec<TableCell> {
        let mut cells = self.row(heading, &Scope::Operation(operation.into()));
        // With another percentile selected, the median is one click away.
        if self.compared.input.percentile != Percentile::P50 {
            return cells;
        }
        let first_values = cells.iter_mut().skip(1).take(self.compared.figures.styles.len());
        for (group, cell) in first_values.enumerate().filter(|(_, cell)| cell.is_dash()) {
            if let Some(maximum) = self.maximum_cell(group, operation) {
                *cell = maximum;
            }
        }
        cells
    }

    /// Takes the place of a median that has too few samples. `None` without any latency.
    fn maximum_cell(&self, group: usize, operation: &str) -> Option<TableCell> {
        let input = self.compared.input;
        let runs = &self.compared.grouping().rows[ONLY_ROW].runs[group];
        let rows = runs.iter().flat_map(|run| &input.runs[*run].by_op);
        let slowest = rows
            .filter(|row| row.op.as_deref() == Some(operation))
            .map(|row| row.latency(input.measure))
            .filter(|latency| latency.count > 0 && latency.has_max())
            .max_by_key(|latency| latency.max_us)?;
        Some(TableCell::with_tone(format!("max {}", format_max(slowest)), ColorTone::Faint))
    }

    /// Reads and writes, with their single operations below them.
    fn rows_by_kind(&self, mut operations: Vec<(String, OperationKind)>) -> Vec<Vec<TableCell>> {
        let is_grouped = operations.len() != 1;
        let mut rows = Vec::new();
        let Compared { input, figures, shape, .. } = self.compared;
        for metric in board_metrics(*input, figures.table, *shape).iter().filter(|_| is_grouped) {
            let Scope::Kind(kind) = metric.scope else { continue };
            let of_kind = Vec::from_iter(operations.extract_if(.., |(_, other)| *other == kind));
            if of_kind.is_empty() {
                continue;
            }
            let heading =
                TableCell::heading(kind_heading(kind), RowKind::Parent { is_open: false });
            rows.push(self.row(heading, &metric.scope));
            for (op, _) in &of_kind {
                let is_pinned = names_operation(self.compared, op);
                let heading = TableCell { is_pinned, ..TableCell::heading(op, RowKind::Child) };
                rows.push(self.operation_row(heading, op));
            }
        }
        for (op, _) in &operations {
            rows.push(self.operation_row(TableCell::heading(op, RowKind::Plain), op));
        }
        rows
    }

    /// Endpoints and flows, the worst change first. Reads or writes follow if the headline names
    /// them.
    fn endpoint_rows(&self, operations: &[(String, OperationKind)]) -> Vec<Vec<TableCell>> {
        let Compared { input, labels, .. } = self.compared;
        let runs = input.runs;
        let mut flows = Vec::from_iter(runs.iter().rev().flat_map(|run| &run.file.flows));
        flows.sort_by_key(|flow| &flow.name);
        flows.dedup_by_key(|flow| &flow.name);

        // An operation that only flows send has its rows below those.
        let is_lone = |op: &&String| {
            let has_weight =
                runs.iter().any(|run| run.file.plan.mix.get(*op).is_some_and(|weight| *weight > 0));
            has_weight || flows.iter().flat_map(|flow| &flow.steps).all(|step| step.op != **op)
        };
        let lone = operations.iter().map(|(op, _)| op).filter(is_lone);
        let names = lone.chain(flows.iter().map(|flow| &flow.name));
        let severity = |name: &str| Severity::of(&self.compared.figures, &self.statistics, name);
        let mut ranked = Vec::from_iter(names.map(|name| (severity(name), name)));
        ranked.sort_by(|(a, _), (b, _)| b.partial_cmp(a).unwrap_or(std::cmp::Ordering::Equal));

        let mut rows = Vec::new();
        for (_, name) in ranked {
            let Some(flow) = flows.iter().find(|flow| flow.name == *name) else {
                rows.push(self.operation_row(TableCell::endpoint(name, labels), name));
                continue;
            };
            let is_step_named =
                flow.steps.iter().any(|step| names_operation(self.compared, &step.op));
            rows.push(self.operation_row(
                flow_heading(name, flow.steps.len(), is_step_named || flows.len() == 1),
                name,
            ));
            for (index, step) in flow.steps.iter().enumerate() {
                rows.push(self.operation_row(compared_step_heading(index, step, labels), &step.op));
            }
        }
        for (kind, name) in OPERATION_KINDS {
            if self.compared.named_metrics().any(|metric| metric.scope == Scope::Kind(kind)) {
                rows.push(self.row(format!("All {name}").into(), &Scope::Kind(kind)));
            }
        }
        rows
    }
}

const P50: Statistic = Statistic::Percentile(0.5);
const P90: Statistic = Statistic::Percentile(0.9);
const P95: Statistic = Statistic::Percentile(0.95);
const P99: Statistic = Statistic::Percentile(0.99);

struct ShownStatistics {
    all: Vec<Statistic>,
    /// One of `all`, for which only a wide window has room.
    wide_only: Option<Statistic>,
}

impl ShownStatistics {
    /// The chosen percentile, those that the headline or the board has, and a tail.
    fn choose(compared: &Compared) -> ShownStatistics {
        let table = compared.figures.table;
        let mut statistics = vec![table.displayed];
        for metric in compared.named_metrics().chain(&compared.board_metrics) {
            if metric.is_latency() && !statistics.contains(&metric.statistic) {
                statistics.push(metric.statistic);
            }
        }
        if statistics.len() == 1 {
            statistics.extend(tails_of(table).next_back().map(|tail| tail.statistic));
        }
        if let [_, tail] = &mut statistics[..] {
            *tail = tail_of_most_operations(compared, *tail);
        }
        if statistics == [P50, P99] {
            return ShownStatistics { all: vec![P50, P95, P99], wide_only: Some(P95) };
        }
        ShownStatistics { all: statistics, wide_only: None }
    }

    /// In the order of the columns.
    fn metrics(&self, scope: &Scope) -> impl Iterator<Item = Metric> {
        self.all.iter().map(|statistic| Metric::new(*statistic, scope.clone()))
    }

    fn is_wide_only(&self, statistic: Statistic) -> bool {
        self.wide_only == Some(statistic)
    }
}

fn names_statistic(compared: &Compared, statistic: Statistic) -> bool {
    compared.named_metrics().any(|metric| metric.statistic == statistic)
}

/// A lower percentile in place of `tail`, if most endpoints have too few samples for that.
fn tail_of_most_operations(compared: &Compared, tail: Statistic) -> Statistic {
    if tail != P99 || names_statistic(compared, tail) || !is_of_api(compared) {
        return tail;
    }
    let operations = operations_of(compared.input.runs);
    let is_mostly_known = |statistic: &Statistic| {
        let has_value = |(op, _): &&(String, OperationKind)| {
            let metric = Metric::new(*statistic, Scope::Operation(op.clone()));
            compared.figures.value(ONLY_ROW, BASELINE, &metric).typical.is_some()
        };
        2 * operations.iter().filter(has_value).count() >= operations.len()
    };
    [P99, P95, P90]
        .into_iter()
        .filter(|other| *other != compared.figures.table.displayed)
        .find(is_mostly_known)
        .unwrap_or(tail)
}

/// Such a rise in the share of errors comes first also without a verdict, as for a new endpoint.
const MIN_RISE_OF_ERRORS: f64 = 0.02;

/// How bad the change of an operation is. Higher is worse, field by field.
#[derive(PartialEq, PartialOrd)]
struct Severity {
    /// Of their share. `None` if it is slight or may be noise.
    rise_of_errors: Option<f64>,
    latency: LatencyChange,
}

/// From the least to the most severe. The numbers are ratios to the baseline.
#[derive(PartialEq, PartialOrd)]
enum LatencyChange {
    Unknown,
    /// In the first column.
    Faster(f64),
    /// The largest of all columns.
    Unclear(f64),
    /// The largest clear slowdown of all columns.
    Slower(f64),
}

impl Severity {
    fn of(figures: &Figures, statistics: &ShownStatistics, operation: &str) -> Severity {
        let scope = Scope::Operation(operation.into());
        let group = figures.styles.len() - 1;
        let is_worse = |judged: &JudgedMetric| judged.verdict.outcome() == Outcome::Worse;
        let errors = Metric::new(error_metric().statistic, scope.clone());
        let share = |group| figures.value(ONLY_ROW, group, &errors).typical.unwrap_or_default();
        let rise = share(group) - share(BASELINE);
        let has_more_errors = figures.judged(ONLY_ROW, group, &errors).is_some_and(is_worse)
            || rise >= MIN_RISE_OF_ERRORS;

        let shown =
            statistics.metrics(&scope).filter(|metric| !statistics.is_wide_only(metric.statistic));
        let changes =
            Vec::from_iter(shown.filter_map(|metric| figures.judged(ONLY_ROW, group, &metric)));
        let slowdowns = changes.iter().filter(|judged| is_worse(judged));
        let largest_slowdown = slowdowns.map(|judged| judged.estimate.ratio).reduce(f64::max);
        let latency = match (largest_slowdown, changes.first()) {
            (Some(ratio), _) => LatencyChange::Slower(ratio),
            (None, Some(first)) if first.verdict.outcome() == Outcome::Better => {
                LatencyChange::Faster(first.estimate.ratio)
            }
            (None, Some(first)) => {
                let ratios = changes.iter().map(|judged| judged.estimate.ratio);
                LatencyChange::Unclear(ratios.fold(first.estimate.ratio, f64::max))
            }
            (None, None) => LatencyChange::Unknown,
        };
        Severity { rise_of_errors: has_more_errors.then_some(rise), latency }
    }
}

fn sweep_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let across = compared.grouping().across.as_deref().unwrap_or("row");
    let mut headers = vec![text_column(&capitalize(across))];
    for metric in metrics {
        let MetricTile { name, qualifier, unit, .. } = MetricTile::from_metric(metric);
        let unit = if qualifier.is_empty() {
            unit.replace(PER_SECOND, PER_SECOND_IN_WORDS)
        } else {
            format!("{qualifier}, {unit}")
        };
        headers.extend(side_by_side_headers(&compared.figures, &name, &unit, 0));
    }
    headers.push(number_column("checks"));
    headers
}

fn sweep_line(compared: &Compared, row: usize, metrics: &[Metric]) -> Vec<TableCell> {
    let of_grouping = &compared.grouping().rows[row];
    let is_focused = row == compared.focus.row;
    let mut cells = vec![row_heading(compared, row, &of_grouping.label, is_focused)];
    for metric in metrics {
        cells.extend(side_by_side_cells(&compared.figures, row, metric));
    }
    cells.push(checks_cell(compared, &of_grouping.runs.concat()));
    cells
}

fn group_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let table = compared.figures.table;
    let heading = if table.grouping.is_by_single_run { "Run" } else { "Group" };
    let mut headers = vec![ColumnHeader { is_never_cut: true, ..text_column(heading) }];
    // A narrow table keeps a tail that has changed, in place of a throughput that has not.
    let has_changed = |metric: &Metric| {
        let mut cells = table.cells.iter().flatten();
        cells.any(|cell| cell.judged(metric).is_some_and(|judged| judged.verdict.is_change()))
    };
    let keeps_tail = metrics.iter().any(|metric| metric.is_tail() && has_changed(metric));
    for metric in metrics {
        let is_spare = match metric.statistic {
            statistic if statistic == table.displayed || has_changed(metric) => false,
            Statistic::Throughput => keeps_tail,
            _ => metric.is_tail(),
        };
        let hide_priority = u8::from(is_spare);
        let value = match unit_label(metric) {
            PER_SECOND if !table.is_of_capacities() => number_column(PER_SECOND_IN_WORDS),
            unit if table.is_of_capacities() => number_column("estimated capacity").with_unit(unit),
            unit => number_column(&metric.name).with_unit(unit),
        };
        let is_sortable = compared.shape == Shape::Ranking;
        headers.push(ColumnHeader { is_sortable, hide_priority, ..value });
        headers.extend(change_headers(hide_priority));
    }
    headers.push(number_column("checks"));
    headers
}

fn group_lines(compared: &Compared, metrics: &[Metric]) -> Vec<Vec<TableCell>> {
    let mut lines = Vec::new();
    for (row, of_grouping) in compared.grouping().rows.iter().enumerate() {
        for group in ranked_groups(compared, row) {
            if !of_grouping.runs[group].is_empty() {
                lines.push(group_line(compared, row, group, metrics));
            }
        }
    }
    lines
}

fn group_line(compared: &Compared, row: usize, group: usize, metrics: &[Metric]) -> Vec<TableCell> {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let name = line_name(&grouping.rows[row].label, &grouping.names[group]);
    let is_focused = row == compared.focus.row && group == compared.focus.group;
    let is_baseline = group == BASELINE && grouping.names.len() > 1;

    let mut cells = vec![row_heading(compared, row, &name, is_focused)];
    for metric in metrics {
        let value = figures.value_cell(row, group, metric);
        let [mut change, interval] = figures.change_cells(row, group, metric);
        if metric.counts_failures() {
            // Groups without errors have no change, which needs no mark.
            if change.is_dash() {
                change.text.clear();
            }
        } else if is_baseline && value.value.is_some() {
            change = TableCell::with_tone("baseline", ColorTone::Faint);
        }
        cells.extend([value, change, interval]);
    }
    cells.push(checks_cell(compared, &grouping.rows[row].runs[group]));
    cells
}

/// `20 clients: sticky`. A row without a label needs no separator.
fn line_name(row_label: &str, group_name: &str) -> String {
    const SEPARATOR: &str = ": ";
    [row_label, group_name].join(SEPARATOR).trim_start_matches(SEPARATOR).into()
}

/// The values of one or two groups and their change, below a common name and unit.
fn side_by_side_headers(
    figures: &Figures,
    name: &str,
    unit: &str,
    hide_priority: u8,
) -> Vec<ColumnHeader> {
    let mut headers = Vec::new();
    for style in &figures.styles {
        let color = Some(style.color());
        headers.push(ColumnHeader { color, hide_priority, ..number_column(&style.name) });
    }
    if figures.styles.len() > CANDIDATE {
        headers.extend(change_headers(hide_priority));
    }
    for header in &mut headers {
        header.group = Some((name.into(), unit.into()));
    }
    headers
}

fn change_headers(hide_priority: u8) -> [ColumnHeader; 2] {
    [number_column("change").with_hide_priority(hide_priority), interval_column("95 % CI")]
}

fn side_by_side_cells(figures: &Figures, row: usize, metric: &Metric) -> Vec<TableCell> {
    let groups = 0..figures.styles.len();
    let mut cells = Vec::from_iter(groups.map(|group| figures.value_cell(row, group, metric)));
    if figures.styles.len() > CANDIDATE {
        cells.extend(figures.change_cells(row, CANDIDATE, metric));
    }
    cells
}

pub(super) fn row_heading(
    compared: &Compared,
    row: usize,
    text: &str,
    is_focused: bool,
) -> TableCell {
    let kind = if is_focused { RowKind::Highlighted } else { RowKind::Plain };
    TableCell {
        opens_row: (compared.shape == Shape::Sweep).then_some(row),
        ..TableCell::heading(text, kind)
    }
}

/// Empty unless one of these runs has failed a check.
pub(super) fn checks_cell(compared: &Compared, runs: &[usize]) -> TableCell {
    let mut checks = runs.iter().flat_map(|run| &compared.input.whole_runs[*run].file.checks);
    if checks.any(|check| check.status == CheckStatus::Failed) {
        TableCell::passed_if(false)
    } else {
        TableCell::default()
    }
}
