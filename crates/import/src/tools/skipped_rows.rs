//! Counts the rows that an importer leaves out, for a warning.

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
    last: u64,
    /// The line in which another run begins.
    next_run_line: Option<u64>,
}

impl SkippedRows {
    pub(super) fn record_skipped_line(&mut self, line: u64) {
        if self.count == 0 {
            self.first = line;
        }
        self.last = line;
        self.count += 1;
    }

    /// Records that the rest of the file is left out, because another run begins in this line.
    pub(super) fn record_next_run(&mut self, line: u64) {
        self.next_run_line = Some(line);
    }

    /// Returns `true` if the only skipped line is the file's last line. The file is then truncated,
    /// and the line no longer counts as skipped.
    pub(super) fn take_truncated_last_line(&mut self, last_line: u64) -> bool {
        let is_truncated = self.count == 1 && self.last == last_line;
        self.count -= u64::from(is_truncated);
        is_truncated
    }

    /// Adds a warning if any rows were skipped. `subject` is, for example, `Rows without a time`;
    /// `unit` is `line` or `sample`.
    pub(super) fn warn_with_subject(&self, draft: &mut RunDraft, subject: &str, unit: &str) {
        if self.count > 0 {
            let SkippedRows { first, count, .. } = self;
            draft.warn_of_loss(format!(
                "{subject} were left out: {count}, the first in {unit} {first}."
            ));
        }
    }

    /// Adds a warning if any rows were skipped. `reason` completes its sentence.
    pub(super) fn warn_with_reason(&self, draft: &mut RunDraft, reason: &str) {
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
