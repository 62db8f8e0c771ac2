//! The time in which the clients of a closed load backed off, so that their requests are missing.

use serde::{Deserialize, Serialize};

/// Sums over all clients in the measured window, µs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientPauses {
    /// The time in which they were active, which includes their pauses.
    pub active_us: u64,
    /// Pauses after a failure, except after a single failed connection between two successes.
    pub after_failure_us: u64,
    /// Pauses that were not followed by a failure.
    pub before_success_us: u64,
}

impl ClientPauses {
    pub fn is_empty(&self) -> bool {
        *self == ClientPauses::default()
    }

    pub fn merge(&mut self, more: ClientPauses) {
        self.active_us = self.active_us.saturating_add(more.active_us);
        self.after_failure_us = self.after_failure_us.saturating_add(more.after_failure_us);
        self.before_success_us = self.before_success_us.saturating_add(more.before_success_us);
    }

    /// The share of the time in which requests may have failed, had they been sent.
    pub fn share_hiding_errors(&self) -> f64 {
        self.share_of(self.after_failure_us)
    }

    /// The share of the time in which they may have succeeded.
    pub fn share_hiding_successes(&self) -> f64 {
        self.share_of(self.before_success_us)
    }

    fn share_of(&self, us: u64) -> f64 {
        us as f64 / self.active_us.max(us).max(1) as f64
    }
}
