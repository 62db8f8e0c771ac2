//! The table of a comparison with one row for each group of clients.

use fwit_analysis::judgement::by_clients::ChangedClients;
use fwit_analysis::judgement::{Metric, Scope};
use fwit_analysis::run::view::OperationKind;
use fwit_analysis::run::view::RunView;

use super::metrics::operations_of;
use super::{BASELINE, Compared, ONLY_ROW};
use crate::comparison::change::capitalize_metric;
use crate::document::block::kind_heading;
use crate::document::table::interval_column;
use crate::document::{
    ColumnHeader, DocumentTable, RowKind, TableCell, number_column, text_column,
};
use crate::number_format::format_count_with_noun;
use crate::run::read_routing::StaleReads;
use crate::tone::ColorTone;

/// `None` without groups of clients, and for rankings and sweeps, whose cells list the medians.
pub(super) fn client_groups_table(compared: &Compared) -> Option<DocumentTable> {
    let figures = &compared.figures;
    if !compared.is_side_by_side()
        || figures.table.by_clients.is_none() && !compared.has_added_routing
    {
        return None;
    }
    let statistic = figures.table.displayed;
    let mut lines = Lines { compared, rows: Vec::new(), shown: Vec::new() };
    let operations = operations_of(compared.input.runs);
    for kind in [OperationKind::Read, OperationKind::Write] {
        let of_kind = Vec::from_iter(
            operations.iter().filter(|(_, other)| *other == kind).map(|(name, _)| name),
        );
        let of_all = Metric::new(statistic, Scope::Kind(kind));
        let repeats_its_tile = kind == OperationKind::Write
            && of_kind.len() == 1
            && figures.styles.len() == 2
            && compared.board_metrics.contains(&of_all)
            && split_by_clients(compared, &of_all).len() == 1;
        if of_kind.is_empty() || repeats_its_tile {
            continue;
        }
        lines.add_kind(kind, &of_kind);
        if kind == OperationKind::Read && figures.table.by_clients.is_some() {
            lines.add("Spread, slowest ÷ fastest".into(), Metric::spread());
        }
    }
    for (name, _) in operations.iter().filter(|(_, kind)| *kind == OperationKind::Publish) {
        lines.add(name.into(), Metric::new(statistic, Scope::Operation(name.clone())));
    }
    for metric in compared.named_metrics().filter(|metric| metric.is_tail()) {
        if !lines.shown.contains(metric) {
            lines.add(capitalize_metric(metric).into(), metric.clone());
        }
    }
    lines.rows.extend(stale_reads_row(compared, "Stale reads"));

    let mut headers =
        vec![text_column(&format!("Operation, {}", Metric::new(statistic, Scope::All).name))];
    headers.extend(
        figures
            .styles
            .iter()
            .map(|style| ColumnHeader { color: Some(style.color()), ..number_column(&style.name) }),
    );
    let change = if compared.has_added_routing {
        format!("against {}", figures.styles[BASELINE].name)
    } else {
        "change".into()
    };
    headers.extend([number_column(&change), interval_column("95 % CI")]);
    Some(DocumentTable::new("Groups of clients", headers, lines.rows).without_empty_columns())
}

/// The metric for each group of clients, or itself if they fare alike.
pub(super) fn split_by_clients(compared: &Compared, whole: &Metric) -> Vec<Metric> {
    let table = compared.figures.table;
    let cells = &table.cells[ONLY_ROW];
    let resolved = compared.figures.resolve(whole);
    let differs = cells.iter().any(|cell| {
        !cell.clients.groups_of(whole.scope.requests()).is_empty()
            || ChangedClients::count(cell.shown_judgement(), &resolved, &cell.clients).is_some()
    });
    let known = table.by_clients.iter().flat_map(|groups| &groups.metrics);
    let parts = Vec::from_iter(known.filter(|part| differs && part.is_part_of(&resolved)).cloned());
    let has_part =
        |group: usize| parts.iter().any(|part| compared.figures.has_value(ONLY_ROW, group, part));
    if (0..cells.len()).all(has_part) { parts } else { vec![whole.clone()] }
}

/// `None` unless a run routes its reads.
pub(super) fn stale_reads_row(compared: &Compared, heading: &str) -> Option<Vec<TableCell>> {
    let whole_runs = compared.input.whole_runs;
    let routes_reads = |run: &&RunView| {
        let routing = run.file.plan.routing();
        routing.names_reads() && routing.routes_reads() && run.file.plan.has_leader()
    };
    if !whole_runs.iter().any(routes_reads) {
        return None;
    }
    let mut cells = vec![heading.into()];
    for runs in &compared.grouping().rows[ONLY_ROW].runs {
        cells.push(match StaleReads::count(runs.iter().map(|run| whole_runs[*run])) {
            Some(stale) if stale.share > 0.0 => {
                TableCell::with_tone(stale.describe(), ColorTone::Bad)
            }
            Some(stale) => stale.describe().into(),
            None => TableCell::with_tone("not checked", ColorTone::Faint),
        });
    }
    cells.extend([TableCell::default(), TableCell::default()]);
    Some(cells)
}

fn heading_with_clients(compared: &Compared, name: &str, metric: &Metric) -> String {
    let Some(group) = &metric.clients else { return name.into() };
    let count = compared.figures.table.cells[ONLY_ROW][BASELINE].clients.clients_in(group);
    format!("{name}, {} that began on {}", format_count_with_noun(count, "client"), group.place)
}

struct Lines<'a> {
    compared: &'a Compared<'a>,
    rows: Vec<Vec<TableCell>>,
    shown: Vec<Metric>,
}

impl Lines<'_> {
    /// Each group's reads or writes, with the single operations below them.
    fn add_kind(&mut self, kind: OperationKind, operations: &[&String]) {
        let compared = self.compared;
        let table = compared.figures.table;
        for metric in split_by_clients(compared, &Metric::new(table.displayed, Scope::Kind(kind))) {
            let heading = heading_with_clients(compared, kind_heading(kind), &metric);
            let children = operations.iter().flat_map(|name| {
                let whole = Metric::new(metric.statistic, Scope::Operation((*name).clone()));
                match &metric.clients {
                    Some(group) => vec![((*name).clone(), whole.for_clients(group))],
                    // Operations with different latencies have their own groups.
                    None => Vec::from_iter(
                        split_by_clients(compared, &whole)
                            .into_iter()
                            .map(|part| (heading_with_clients(compared, name, &part), part)),
                    ),
                }
            });
            let has_value = |child: &Metric| {
                (0..compared.figures.styles.len())
                    .any(|group| compared.figures.has_value(ONLY_ROW, group, child))
            };
            let children = Vec::from_iter(children.filter(|(_, child)| has_value(child)));
            let row = if children.is_empty() {
                RowKind::Plain
            } else {
                let has_own_groups =
                    children.iter().any(|(_, child)| child.clients != metric.clients);
                RowKind::Parent { is_open: has_own_groups }
            };
            self.add(TableCell::heading(heading, row), metric);
            for (name, child) in children {
                let is_pinned = compared.named_metrics().any(|named| *named == child);
                self.add(
                    TableCell { is_pinned, ..TableCell::heading(name, RowKind::Child) },
                    child,
                );
            }
        }
    }

    fn add(&mut self, heading: TableCell, metric: Metric) {
        let figures = &self.compared.figures;
        let mut cells = vec![heading];
        for group in 0..figures.styles.len() {
            let mut cell = figures.value_cell(ONLY_ROW, group, &metric);
            if cell.is_dash() {
                let is_complete = |run: &&RunView| run.file.left_out.is_empty();
                let lacks_samples =
                    metric.is_tail() && self.compared.input.whole_runs.iter().all(is_complete);
                let reason = if lacks_samples { "too few requests" } else { "not measured" };
                cell = TableCell::with_tone(reason, ColorTone::Faint);
            } else {
                cell.text += if metric.is_latency() { " ms" } else { "×" };
            }
            cells.push(cell);
        }
        let changes = figures.change_cells(ONLY_ROW, figures.styles.len() - 1, &metric);
        cells.extend(changes.map(|cell| if cell.is_dash() { TableCell::default() } else { cell }));
        self.rows.push(cells);
        self.shown.push(metric);
    }
}
