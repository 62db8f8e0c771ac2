//! A start that waits for the check whether another tab is running a load.

use leptos::prelude::*;

use super::{EngineClient, EngineStatus};
use crate::browser::document;

pub(super) struct PendingStart {
    previous_status: EngineStatus,
    /// Whether the user has pressed Stop in the meantime.
    was_stopped: bool,
}

impl EngineClient {
    /// Shows the status `Starting` before the check for loads of other tabs has ended, so that
    /// scripts see the run at once.
    pub fn show_pending_start(self) {
        let pending =
            PendingStart { previous_status: self.status.get_untracked(), was_stopped: false };
        self.inner.update_value(|inner| inner.pending_start = Some(pending));
        self.status.set(EngineStatus::Starting);
        document::set_root_data_attribute(
            "fwit",
            Some(EngineStatus::Starting.data_attribute_value()),
        );
    }

    /// Records that the user has pressed Stop. Returns `false` if no start is pending.
    pub(super) fn cancel_pending_start(self) -> bool {
        let pending = self.inner.try_update_value(|inner| {
            inner.pending_start.as_mut().map(|pending| pending.was_stopped = true)
        });
        pending.flatten().is_some()
    }

    /// Ends the pending start after the check of other tabs, and restores the previous status.
    /// Returns whether the user has pressed Stop in the meantime.
    pub fn take_pending_start_cancelled(self) -> bool {
        let pending = self.inner.try_update_value(|inner| inner.pending_start.take()).flatten();
        let Some(pending) = pending else { return false };
        self.status.set(pending.previous_status);
        pending.was_stopped
    }
}
