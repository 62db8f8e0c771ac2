//! Collects the warnings about an imported run.

use fwit_run_file::import_source::{UNCOUNTED_FAILURES, UNREAD_DATA};

use super::RunDraft;

/// Maximum number of distinct warnings. Further ones are dropped.
const MAX_WARNINGS: usize = 100;

/// A warning that every file of its kind has. Another file of the same run may make up for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoutineWarning(pub &'static str);

/// How a warning was given.
#[derive(Clone, Copy, Debug)]
pub(super) struct WarningRecord {
    times: u64,
    is_routine: bool,
}

impl WarningRecord {
    fn describe(self, text: &str) -> String {
        match self.times {
            1 => text.to_string(),
            n => format!("{text} ({n} times)"),
        }
    }
}

impl RunDraft {
    /// Adds a warning: a full sentence. A repeated warning is counted.
    pub fn warn(&mut self, text: impl Into<String>) {
        self.record_warning(text.into(), false);
    }

    pub(crate) fn warn_routinely(&mut self, warning: RoutineWarning) {
        self.record_warning(warning.0.into(), true);
    }

    pub(crate) fn withdraw_warning(&mut self, warning: RoutineWarning) {
        self.warnings.remove(warning.0);
    }

    /// Repeats the warnings about another file of the same run, except the routine ones.
    pub(crate) fn merge_warnings(&mut self, other: &RunDraft) {
        for (text, record) in other.warnings.iter().filter(|(_, record)| !record.is_routine) {
            self.warn(record.describe(text));
        }
    }

    /// Warns that the run lacks or overrules a part of the file. Comparisons show the first such warning.
    pub(crate) fn warn_of_loss(&mut self, text: impl Into<String>) {
        let text = text.into();
        if self.environment.iter().all(|(name, _)| name != UNREAD_DATA) {
            self.environment.push((UNREAD_DATA.into(), text.clone()));
        }
        self.warn(text);
    }

    /// Warns of failures that the run does not count as errors. Comparisons name their `kind`.
    pub(crate) fn add_uncounted_failures(&mut self, kind: &str, warning: String) {
        match self.environment.iter_mut().find(|(name, _)| name == UNCOUNTED_FAILURES) {
            Some((_, kinds)) if kinds.contains(kind) => {}
            Some((_, kinds)) => *kinds = format!("{kinds} and {kind}"),
            None => self.environment.push((UNCOUNTED_FAILURES.into(), kind.into())),
        }
        self.warn(warning);
    }

    /// The warnings so far, in alphabetical order.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings.iter().map(|(text, record)| record.describe(text)).collect()
    }

    fn record_warning(&mut self, text: String, is_routine: bool) {
        let has_capacity = self.warnings.len() < MAX_WARNINGS;
        if let Some(record) = self.warnings.get_mut(&text) {
            record.times += 1;
        } else if has_capacity {
            self.warnings.insert(text, WarningRecord { times: 1, is_routine });
        }
    }
}
