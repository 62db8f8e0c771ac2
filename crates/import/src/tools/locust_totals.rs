//! Separates the rows of Locust's stats table: single request names, the aggregate row, and sum
//! rows that someone added in a spreadsheet.
//!
//! Invariant: each request is counted once, whatever the sum rows are called and wherever they are.

use fwit_plan::protocol::OperationKind;

use super::locust_entries::op_name;
use super::locust_row_stats::{AGGREGATE_NAME, LocustRowStats};
use crate::csv_cells::is_same_column_name;
use crate::draft::RunDraft;
use crate::request_classification::kind_from_method;

/// The name of the row that sums up all names, in old versions.
pub(super) const LEGACY_AGGREGATE_NAME: &str = "Total";

/// Maximum number of distinct request names while parsing.
pub(super) const MAX_NAMES: usize = 5_000;

/// The totals of one request name.
pub(super) struct OperationTotals {
    pub(super) name: String,
    pub(super) kind: Option<OperationKind>,
    pub(super) stats: LocustRowStats,
}

pub(super) struct StatsRow {
    /// Empty for a sum.
    pub(super) method: String,
    pub(super) name: String,
    pub(super) rate: Option<f64>,
    pub(super) stats: LocustRowStats,
}

#[derive(Default)]
pub(super) struct StatsTable {
    names: Vec<StatsRow>,
    /// Rows without a method.
    sums: Vec<StatsRow>,
}

impl StatsTable {
    /// Adds a row. Returns `false` if there are too many.
    pub(super) fn add_row(&mut self, row: StatsRow) -> bool {
        let rows = if row.method.is_empty() { &mut self.sums } else { &mut self.names };
        let has_capacity = rows.len() < MAX_NAMES;
        if has_capacity {
            rows.push(row);
        }
        has_capacity
    }

    /// Returns the rows of single names, and the aggregate row. Other sum rows are dropped with a
    /// warning.
    pub(super) fn into_operations_and_aggregate(
        mut self,
        draft: &mut RunDraft,
    ) -> (Vec<OperationTotals>, Option<StatsRow>) {
        self.include_failures_in_legacy_counts();
        let aggregate = self.take_aggregate_row();
        if let Some(requests @ 1..) = aggregate.as_ref().map(|row| row.stats.requests) {
            self.move_named_sums(requests);
        }
        if let Some(first) = self.sums.first() {
            let name = op_name(&first.method, &first.name);
            draft.warn(format!("Rows that sum up others were left out, such as “{name}”."));
        }
        let operations = self.names.into_iter().map(|row| OperationTotals {
            name: op_name(&row.method, &row.name),
            kind: Some(kind_from_method(&row.method)),
            stats: row.stats,
        });
        (operations.collect(), aggregate)
    }

    fn requests_of_names(&self) -> u64 {
        self.names.iter().fold(0, |sum: u64, row| sum.saturating_add(row.stats.requests))
    }

    /// The aggregate row's name may have been translated, or moved to the method column.
    fn take_aggregate_row(&mut self) -> Option<StatsRow> {
        let requests = self.requests_of_names();
        let named = |name| self.sums.iter().position(|row| is_same_column_name(&row.name, name));
        let among_sums = named(AGGREGATE_NAME)
            .or_else(|| named(LEGACY_AGGREGATE_NAME))
            .or_else(|| self.sums.iter().position(|row| row.stats.requests == requests));
        if let Some(at) = among_sums {
            return Some(self.sums.remove(at));
        }
        // Among the names, it has as many requests as all other rows together.
        let is_aggregate =
            |row: &StatsRow| row.name.is_empty() && 2 * row.stats.requests == requests;
        let at = self.names.iter().position(is_aggregate)?;
        Some(self.names.remove(at))
    }

    /// While the names add up to more than the aggregate, one of them is a sum row.
    fn move_named_sums(&mut self, aggregate_requests: u64) {
        while let excess @ 1.. = self.requests_of_names().saturating_sub(aggregate_requests) {
            let is_sum = |row: &StatsRow| {
                row.stats.requests >= aggregate_requests || row.stats.requests == excess
            };
            let Some(at) = self.names.iter().rposition(is_sum) else { return };
            self.sums.push(self.names.remove(at));
        }
    }

    /// Up to version 0.12, Locust's requests are those that succeeded. If a row has more failures
    /// than requests, the file is of such a version.
    fn include_failures_in_legacy_counts(&mut self) {
        let rows = || self.names.iter().chain(&self.sums);
        if rows().any(|row| row.stats.failures > row.stats.requests) {
            for row in self.names.iter_mut().chain(&mut self.sums) {
                row.stats.requests = row.stats.requests.saturating_add(row.stats.failures);
            }
        }
    }
}
