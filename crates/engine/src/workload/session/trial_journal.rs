//! Access to the journal, which only the session of a trial has.

use std::cell::RefMut;

use super::WorkloadSession;
use crate::workload::journal::WriteJournal;

impl WorkloadSession {
    /// Records all writes from now on.
    pub(crate) fn start_journal(&self) {
        self.journal.replace(Some(WriteJournal::default()));
    }

    /// `None` unless writes are being recorded.
    pub(crate) fn journal_mut(&self) -> Option<RefMut<'_, WriteJournal>> {
        RefMut::filter_map(self.journal.borrow_mut(), Option::as_mut).ok()
    }

    /// Ends the recording. The journal is empty if it was never started.
    pub(crate) fn finish_journal(&self) -> WriteJournal {
        self.journal.take().unwrap_or_default()
    }
}
