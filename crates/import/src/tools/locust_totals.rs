//! The rows of Locust's totals: those of single names, the one that sums them up, and other sums,
//! which somebody added in a spreadsheet.
//!
//! Invariant: a request counts once, whatever the sums are called and wherever they are.

use fwit_model::protocol::Kind;

use super::locust::op_name;
use super::locust_csv::{NAMES_MAX, TOTAL};
use super::locust_history::{ALL, Figures};
use crate::draft::{Draft, kind_of};
use crate::table::same_name;

/// A row.
pub(super) struct Total {
    /// Empty for a sum.
    pub(super) method: String,
    pub(super) name: String,
    pub(super) rate: Option<f64>,
    pub(super) figures: Figures,
}

/// The rows, as far as they were read.
#[derive(Default)]
pub(super) struct Totals {
    names: Vec<Total>,
    /// Rows without a method.
    sums: Vec<Total>,
}

impl Totals {
    /// Adds a row. Returns `false` if there are too many.
    pub(super) fn add(&mut self, row: Total) -> bool {
        let rows = if row.method.is_empty() { &mut self.sums } else { &mut self.names };
        let has_room = rows.len() < NAMES_MAX;
        if has_room {
            rows.push(row);
        }
        has_room
    }

    /// The rows of single names, and the one that sums them up.
    pub(super) fn split(
        mut self,
        draft: &mut Draft,
    ) -> (Vec<(String, Kind, Figures)>, Option<Total>) {
        self.count_failures();
        let sum = |rows: &[Total]| {
            rows.iter().fold(0, |n: u64, row| n.saturating_add(row.figures.requests))
        };
        let requests = sum(&self.names);
        let named = |all| self.sums.iter().position(|row| same_name(&row.name, all));
        // Somebody may have translated its name, or put it into the column of methods.
        let equal = || self.sums.iter().position(|row| row.figures.requests == requests);
        let total_at = named(ALL).or_else(|| named(TOTAL)).or_else(equal);
        let moved = |row: &Total| row.name.is_empty() && 2 * row.figures.requests == requests;
        let all = match total_at {
            Some(at) => Some(self.sums.remove(at)),
            None => self.names.iter().position(moved).map(|at| self.names.remove(at)),
        };
        let mut left_out: Vec<Total> = self.sums;
        if let Some(all @ 1..) = all.as_ref().map(|all| all.figures.requests) {
            // If the names have more requests than there were, one of them is a sum.
            loop {
                let over = sum(&self.names).saturating_sub(all);
                let is_sum =
                    |row: &Total| row.figures.requests >= all || row.figures.requests == over;
                let at = self.names.iter().rposition(is_sum).filter(|_| over > 0);
                let Some(at) = at else { break };
                left_out.push(self.names.remove(at));
            }
        }
        if let Some(first) = left_out.first() {
            let name = op_name(&first.method, &first.name);
            draft.warn(format!("Rows that sum up others were left out, such as “{name}”."));
        }
        let names = self.names.into_iter();
        let by_op =
            names.map(|row| (op_name(&row.method, &row.name), kind_of(&row.method), row.figures));
        (by_op.collect(), all)
    }

    /// Up to version 0.12, Locust's requests are those that succeeded. If a row has more failures
    /// than requests, the file is of such a version.
    fn count_failures(&mut self) {
        let rows = || self.names.iter().chain(&self.sums);
        if rows().any(|row| row.figures.failures > row.figures.requests) {
            for row in self.names.iter_mut().chain(&mut self.sums) {
                row.figures.requests = row.figures.requests.saturating_add(row.figures.failures);
            }
        }
    }
}
