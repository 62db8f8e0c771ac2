//! The main table of a pair: one row for each operation, with both values and their change.

mod severity;
mod statistics;

use fwit_analysis::judgement::{Metric, Scope};
use fwit_analysis::run::view::{OperationKind, Percentile};

use self::severity::Severity;
use self::statistics::{ShownStatistics, names_statistic};
use super::side_by_side::{side_by_side_cells, side_by_side_headers};
use crate::comparison::figures::error_metric;
use crate::document::comparison::metrics::operations_of;
use crate::document::comparison::{Compared, ONLY_ROW};
use crate::document::flows::{flow_heading, step_heading};
use crate::document::tile::kind_heading;
use crate::document::{ColumnHeader, DocumentTable, RowKind, TableCell, text_column};
use crate::filter_names::OPERATION_KINDS;
use crate::latency_format::format_max;
use crate::run::api::is_api;
use crate::tone::ColorTone;

pub(super) fn operations_table(compared: &Compared) -> DocumentTable {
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
            .map(|row| row.latency(input.comparison.measure))
            .filter(|latency| latency.count > 0 && latency.has_max())
            .max_by_key(|latency| latency.max_us)?;
        Some(TableCell::with_tone(format!("max {}", format_max(slowest)), ColorTone::Faint))
    }

    /// Reads and writes, with their single operations below them.
    fn rows_by_kind(&self, mut operations: Vec<(String, OperationKind)>) -> Vec<Vec<TableCell>> {
        let is_grouped = operations.len() != 1;
        let mut rows = Vec::new();
        for metric in self.compared.board_metrics.iter().filter(|_| is_grouped) {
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
            rows.push(
                self.operation_row(flow_heading(name, flow.steps.len(), is_step_named), name),
            );
            for (index, step) in flow.steps.iter().enumerate() {
                rows.push(self.operation_row(step_heading(index, &step.op, labels), &step.op));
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
