//! Separates the rows of Locust's stats table: single request names, the aggregate row, and sum
//! rows that someone added in a spreadsheet.
//!
//! Invariant: each request is counted once, whatever the sum rows are called and wherever they are.

use fwit_plan::protocol::OperationKind;

use super::locust::op_name;
use super::locust_history::{AGGREGATE_NAME, LocustRowStats};
use crate::csv_cells::is_same_column_name;
use crate::draft::{RunDraft, kind_from_method};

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
    ) -> (Vec<(String, OperationKind, LocustRowStats)>, Option<StatsRow>) {
        self.include_failures_in_legacy_counts();
        let sum = |rows: &[StatsRow]| {
            rows.iter().fold(0, |n: u64, row| n.saturating_add(row.stats.requests))
        };
        let requests = sum(&self.names);
        let named = |all| self.sums.iter().position(|row| is_same_column_name(&row.name, all));
        // The aggregate row's name may have been translated, or moved to the method column.
        let equal = || self.sums.iter().position(|row| row.stats.requests == requests);
        let total_at =
            named(AGGREGATE_NAME).or_else(|| named(LEGACY_AGGREGATE_NAME)).or_else(equal);
        let moved = |row: &StatsRow| row.name.is_empty() && 2 * row.stats.requests == requests;
        let all = match total_at {
            Some(at) => Some(self.sums.remove(at)),
            None => self.names.iter().position(moved).map(|at| self.names.remove(at)),
        };
        let mut dropped: Vec<StatsRow> = self.sums;
        if let Some(all @ 1..) = all.as_ref().map(|all| all.stats.requests) {
            // If the names add up to more than the aggregate, one of them is a sum row.
            loop {
                let over = sum(&self.names).saturating_sub(all);
                let is_sum =
                    |row: &StatsRow| row.stats.requests >= all || row.stats.requests == over;
                let at = self.names.iter().rposition(is_sum).filter(|_| over > 0);
                let Some(at) = at else { break };
                dropped.push(self.names.remove(at));
            }
        }
        if let Some(first) = dropped.first() {
            let name = op_name(&first.method, &first.name);
            draft.warn(format!("Rows that sum up others were left out, such as “{name}”."));
        }
        let names = self.names.into_iter();
        let by_op = names
            .map(|row| (op_name(&row.method, &row.name), kind_from_method(&row.method), row.stats));
        (by_op.collect(), all)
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

/// The name of the row that sums up all names, in old versions.
pub(super) const LEGACY_AGGREGATE_NAME: &str = "Total";

/// Maximum number of distinct request names while parsing.
pub(super) const MAX_NAMES: usize = 5_000;
