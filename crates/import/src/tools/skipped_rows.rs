//! Counts skipped rows, and reports their number and first line.

use crate::draft::RunDraft;

/// Warns that a second run starts at this line and was ignored.
pub(super) fn warn_about_ignored_run(draft: &mut RunDraft, line: u64) {
    draft.warn_of_loss(format!(
        "Another run begins in line {line}. It was left out: save each run in a file of its own."
    ));
}

/// Rows that were skipped for one reason.
#[derive(Clone, Debug, Default)]
pub(super) struct SkippedRows {
    count: u64,
    first: u64,
    /// The line in which another run begins.
    pub(super) next_run_line: Option<u64>,
}

impl SkippedRows {
    pub(super) fn record_skipped_line(&mut self, line: u64) {
        if self.count == 0 {
            self.first = line;
        }
        self.count += 1;
    }

    /// Adds a warning if any rows were skipped. `reason` completes its sentence.
    pub(super) fn add_warnings(&self, draft: &mut RunDraft, reason: &str) {
        if let Some(line) = self.next_run_line {
            warn_about_ignored_run(draft, line);
        }
        match self.count {
            0 => {}
            1 => draft.warn_of_loss(format!("Line {} was left out: {reason}.", self.first)),
            n => draft.warn_of_loss(format!(
                "{n} lines were left out, the first of them line {}: {reason}.",
                self.first
            )),
        }
    }
}
