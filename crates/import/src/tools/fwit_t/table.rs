//! Sums up the table of clients that fwit-t prints after a run.
//!
//! Invariant: the totals are used if the text has them, otherwise the sums of the rows.

use std::collections::{HashMap, HashSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::cells::{OperationCallTotals, RowTotals};
use super::operations::OPERATIONS;
use crate::draft::RunDraft;
use crate::tools::skipped_rows::SkippedRows;
use crate::truncation::truncate_to_line;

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
            self.deleted.push(truncate_to_line(client));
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
            None if !self.names.is_empty() => draft.warn(
                "The table ends before its totals: the text may be cut off. Its rows are counted.",
            ),
            Some(totals) if counts(totals) != counts(&self.row_sums) => {
                draft.warn("The rows of the table do not add up to its totals: those count.");
            }
            _ => {}
        }
    }
}
