//! Sums up the table of clients that fwit-t prints after a run.
//!
//! Invariant: the totals are used if the text has them, otherwise the sums of the rows.

use std::collections::{HashMap, HashSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::ReportedSummary;

use super::{OPERATIONS, OPERATIONS_WITHOUT_BLOBS};
use crate::draft::RunDraft;
use crate::quotation::quote_line;
use crate::tools::skipped_rows::SkippedRows;
use crate::units::{MAX_LATENCY_US, parse_go_duration_us};

/// Bounds memory.
pub(super) const MAX_CLIENT_NAMES: usize = 100_000;
/// A warning names this many deleted clients.
const MAX_NAMED_CLIENTS: usize = 5;

#[derive(Debug, Default)]
pub(super) struct ClientTable {
    names: HashSet<String>,
    row_sums: RowTotals,
    totals: Option<RowTotals>,
    published: HashMap<String, u64>,
    /// The clients that chaos mode deleted.
    deleted: Vec<String>,
    malformed: SkippedRows,
}

impl ClientTable {
    pub(super) fn set_totals(&mut self, totals: RowTotals) {
        self.totals = Some(totals);
    }

    pub(super) fn record_malformed_row(&mut self, line: u64) {
        self.malformed.record_skipped_line(line);
    }

    /// Returns the client's name, or `None` if the row is left out.
    pub(super) fn add_row<'a>(
        &mut self,
        draft: &mut RunDraft,
        name_cell: &'a str,
        row: &RowTotals,
        line: u64,
    ) -> Option<&'a str> {
        // A fire emoji after the name means that chaos mode deleted the client.
        let (client, marks) = name_cell.split_once(' ').unwrap_or((name_cell, ""));
        let is_acceptable = !client.is_empty() && self.names.len() < MAX_CLIENT_NAMES;
        let is_new = is_acceptable && self.names.insert(client.to_string());
        if !is_new {
            self.record_malformed_row(line);
            return None;
        }
        if marks.contains('🔥') {
            self.deleted.push(quote_line(client));
        }
        for ((calls, sum), op) in row.ops.iter().zip(&mut self.row_sums.ops).zip(OPERATIONS) {
            sum.add_calls((calls.count(), calls.mean_us()));
            if calls.count() > 0 {
                let mean_us = calls.mean_us().unwrap_or_default();
                draft.add_client_summary(client, (op.name, Some(op.kind)), calls.count(), mean_us);
            }
            if op.kind == OperationKind::Publish {
                self.published.insert(client.to_string(), calls.count());
            }
        }
        self.row_sums.failures = self.row_sums.failures.saturating_add(row.failures);
        // Registers a client without any calls, so that clients keep the order of the table.
        draft.add_errors_for_client(client, 0);
        Some(client)
    }

    /// The number of events that a client published. `None` if it has no row.
    pub(super) fn published_by(&self, client: &str) -> Option<u64> {
        self.published.get(client).copied()
    }

    /// The failures in the row of totals; 0 without that row.
    pub(super) fn total_failures(&self) -> u64 {
        self.totals.as_ref().map_or(0, |totals| totals.failures)
    }

    /// Adds the successful requests.
    pub(super) fn write_to_draft(&self, draft: &mut RunDraft) {
        let sums = self.totals.as_ref().unwrap_or(&self.row_sums);
        let mut all = OperationCallTotals::default();
        for (calls, op) in sums.ops.iter().zip(OPERATIONS).filter(|(calls, _)| calls.count() > 0) {
            let op_node = draft.op_node_index(op.name, Some(op.kind), "");
            draft.add_requests(op_node, RequestOutcome::Ok, calls.count());
            all.add_calls((calls.count(), calls.mean_us()));
            draft.reported_summaries.push(calls.to_summary(Some(op.name)));
        }
        if all.count() > 0 {
            draft.reported_summaries.insert(0, all.to_summary(None));
        }
        self.add_warnings(draft);
    }

    fn add_warnings(&self, draft: &mut RunDraft) {
        let subject = "Rows of the table that can't be read, or are there twice,";
        self.malformed.warn_with_subject(draft, subject, "line");
        if !self.deleted.is_empty() {
            let named = self.deleted[..self.deleted.len().min(MAX_NAMED_CLIENTS)].join(", ");
            draft.warn(format!(
                "Chaos deleted clients during the run, {} in all ({named}), which caused their \
                 failures.",
                self.deleted.len()
            ));
        }
        let counts = |row: &RowTotals| (row.ops.map(OperationCallTotals::count), row.failures);
        match &self.totals {
            None if !self.names.is_empty() => draft.warn_of_loss(
                "The table ends before its totals: the text may be cut off. Its rows are counted.",
            ),
            Some(totals) if counts(totals) != counts(&self.row_sums) => {
                draft.warn("The rows of the table do not add up to its totals: those count.");
            }
            _ => {}
        }
    }
}

/// Sums are capped at this value to stay within the limits of a run file.
pub const MAX_SUM: u64 = 1 << 49;
/// Largest accepted number of calls in a cell.
const MAX_CELL_COUNT: u64 = 1_000_000_000;

/// What a column contains: an operation, or failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TableColumn {
    Op(usize),
    Failures,
    Unknown,
}

/// The columns after the name, if a line is the table's header.
pub fn parse_table_header(cells: &[&str]) -> Option<Vec<TableColumn>> {
    let (first, rest) = cells.split_first()?;
    let column = |cell: &&str| {
        let name = cell.to_ascii_lowercase();
        let name = name.split('(').next().unwrap_or_default().trim();
        match OPERATIONS.iter().position(|operation| operation.title == name) {
            Some(op) => TableColumn::Op(op),
            None if name == "failures" => TableColumn::Failures,
            None => TableColumn::Unknown,
        }
    };
    let columns: Vec<TableColumn> = rest.iter().map(column).collect();
    let whole = columns.last() == Some(&TableColumn::Failures) && columns.len() > 1;
    (first.eq_ignore_ascii_case("entity") && whole).then_some(columns)
}

/// The columns of a table without a header, inferred from the number of cells.
pub fn default_columns(cell_count: usize) -> Option<Vec<TableColumn>> {
    // The first cell has the client's name, and the last one its failures.
    let ops = cell_count.checked_sub(2)?;
    if ops != OPERATIONS.len() && ops != OPERATIONS_WITHOUT_BLOBS {
        return None;
    }
    Some((0..ops).map(TableColumn::Op).chain([TableColumn::Failures]).collect())
}

/// A cell: the number of calls, and their mean in µs if it has one. `None`: the cell is
/// incomplete.
fn parse_count_and_mean_us(text: &str) -> Option<(u64, Option<f64>)> {
    let number = |n: &str| n.trim().parse().ok().filter(|n| *n <= MAX_CELL_COUNT);
    let Some((count, mean)) = text.split_once('(') else {
        return Some((number(text)?, None));
    };
    let mean = mean.trim().strip_suffix(')')?.trim();
    match number(count)? {
        0 => Some((0, None)),
        _ if mean == "n/a" => None,
        count => parse_go_duration_us(mean)
            .filter(|us| *us <= MAX_LATENCY_US)
            .map(|us| (count, Some(us))),
    }
}

/// Calls of an operation and the sum of their times, µs.
#[derive(Clone, Copy, Debug, Default)]
pub struct OperationCallTotals {
    count: u64,
    total_us: f64,
    has_latency: bool,
}

impl OperationCallTotals {
    fn add_calls(&mut self, (count, mean_us): (u64, Option<f64>)) {
        self.count = self.count.saturating_add(count).min(MAX_SUM);
        self.total_us += mean_us.unwrap_or_default() * count as f64;
        self.has_latency |= mean_us.is_some();
    }

    fn count(self) -> u64 {
        self.count
    }

    /// `None` if no call has a latency.
    fn mean_us(self) -> Option<f64> {
        self.has_latency.then(|| self.total_us / self.count.max(1) as f64)
    }

    fn to_summary(self, op: Option<&str>) -> ReportedSummary {
        let mean_us = self.mean_us().filter(|_| self.count > 0);
        ReportedSummary {
            op: op.map(Into::into),
            count: self.count,
            mean_us,
            ..ReportedSummary::default()
        }
    }
}

/// A row of the table, or the totals.
#[derive(Clone, Debug, Default)]
pub struct RowTotals {
    pub ops: [OperationCallTotals; OPERATIONS.len()],
    pub failures: u64,
}

/// `cells` are those after the name. `None` unless each column has a valid one.
pub(super) fn parse_cells(columns: &[TableColumn], cells: &[&str]) -> Option<RowTotals> {
    if columns.len() != cells.len() {
        return None;
    }
    let mut sums = RowTotals::default();
    for (column, text) in columns.iter().zip(cells) {
        match column {
            TableColumn::Op(op) => sums.ops.get_mut(*op)?.add_calls(parse_count_and_mean_us(text)?),
            TableColumn::Failures => sums.failures = parse_count_and_mean_us(text)?.0,
            TableColumn::Unknown => {}
        }
    }
    Some(sums)
}

/// If the table's title and header are missing, only a row whose every cell is valid shows that it
/// has begun.
pub(super) fn is_row_without_table(name: &str, cells: &[&str]) -> bool {
    let Some(columns) = default_columns(cells.len() + 1) else { return false };
    let has_means = cells.iter().any(|cell| cell.ends_with(')'));
    !name.is_empty() && has_means && parse_cells(&columns, cells).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_incomplete_cells() {
        assert_eq!(parse_count_and_mean_us("294   (270.966655ms)"), Some((294, Some(270_966.655))));
        assert_eq!(parse_count_and_mean_us("0 (n/a)"), Some((0, None)));
        assert_eq!(parse_count_and_mean_us("12"), Some((12, None)));
        let wrong = ["", "x", "-1 (1ms)", "5 (n/a)", "294 (270.96", "3 (1e9h)", "99999999999 (1s)"];
        for text in wrong {
            assert_eq!(parse_count_and_mean_us(text), None, "{text}");
        }
    }
}
