//! Counts the reads that did not go where `read_from` says.

use serde::{Deserialize, Serialize};

/// The reads of the measured window, if the plan has `read_from`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RoutedReads {
    pub count: u64,
    /// They went to another node, or to one whose role was unknown.
    pub missed: u64,
    /// Why, as the end of a sentence.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cause: String,
}

impl RoutedReads {
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub fn merge(&mut self, more: RoutedReads) {
        self.count = self.count.saturating_add(more.count);
        self.missed = self.missed.saturating_add(more.missed);
        if self.cause.is_empty() {
            self.cause = more.cause;
        }
    }
}
