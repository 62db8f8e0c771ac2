//! One run of fwit-t, as far as it was read.

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::cells::RowTotals;
use super::command_line::flag_value;
use super::failures::FailureLog;
use super::redaction::redact_urls;
use super::subscribers::Subscribers;
use super::table::ClientTable;
use super::timing::RunTiming;
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::truncation::truncate_to_line;
use crate::units::parse_go_duration_us;

#[derive(Debug)]
pub(super) struct FwitTRun {
    pub draft: RunDraft,
    pub timing: RunTiming,
    pub table: ClientTable,
    pub failures: FailureLog,
    pub subscribers: Subscribers,
}

impl Default for FwitTRun {
    fn default() -> FwitTRun {
        FwitTRun {
            draft: RunDraft::new(SourceInfo {
                tool: "fwit-t",
                format: "text",
                unit: "Go's durations",
                carries: LatencyDetail::Means,
                corrected: OmissionCorrection::Uncorrected,
                latency: LatencyDefinition::new(
                    "from the call of the client to its return, redirects and retries included",
                    "successful calls only, “key not found” among them",
                ),
            }),
            timing: RunTiming::default(),
            table: ClientTable::default(),
            failures: FailureLog::default(),
            subscribers: Subscribers::default(),
        }
    }
}

impl FwitTRun {
    pub fn set_environment_entry(&mut self, label: &str, text: Option<&str>) {
        if let Some(text) = text.filter(|t| !t.is_empty()) {
            self.draft.environment.retain(|(known, _)| known != label);
            self.draft.environment.push((label.to_string(), truncate_to_line(&redact_urls(text))));
        }
    }

    pub fn apply_command_line(&mut self, command: &str) {
        self.set_environment_entry("Command", Some(command));
        let clients = flag_value(command, "entities").and_then(|n| n.parse().ok());
        self.draft.clients_planned = clients;
        self.timing.planned_us = flag_value(command, "duration").and_then(parse_go_duration_us);
    }

    pub fn add_client_row(&mut self, name_cell: &str, row: &RowTotals, line: u64) {
        if let Some(client) = self.table.add_row(&mut self.draft, name_cell, row, line) {
            self.failures.set_count_in_table(client, row.failures);
        }
    }

    /// Operations are listed in the order in which these steps first add them.
    pub fn into_draft(self) -> RunDraft {
        let FwitTRun { mut draft, timing, table, mut failures, subscribers } = self;
        // The timing depends on the failures that are still deferred.
        timing.write_to_draft(&mut draft, &failures);
        let end_us = timing.end_us(&failures);
        failures.resolve_deferred(&mut draft, end_us);
        table.write_to_draft(&mut draft);
        failures.finish(&mut draft, table.total_failures());
        subscribers.write_to_draft(&mut draft, &table);
        draft
    }
}
