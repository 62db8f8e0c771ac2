//! The requests that fwit sends beyond the load, because of the load's own writes.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestPurpose {
    /// A create that detects an upsert, or the delete of its record.
    SecondCreate,
    /// A step of a pass that the end of the load has cut off.
    Finishing,
    /// Also a teardown.
    Cleanup,
}

impl RequestPurpose {
    /// The name in files.
    pub fn name(self) -> &'static str {
        match self {
            RequestPurpose::SecondCreate => "second_create",
            RequestPurpose::Finishing => "finishing",
            RequestPurpose::Cleanup => "cleanup",
        }
    }
}

/// Those of one operation and purpose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddedRequests {
    pub purpose: RequestPurpose,
    pub op: String,
    pub sent: u64,
    pub failed: u64,
    /// The message of the first failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl AddedRequests {
    /// `list` stays sorted by purpose, and within that in the order of first use.
    pub fn add_to(self, list: &mut Vec<AddedRequests>) {
        match list.iter_mut().find(|known| known.purpose == self.purpose && known.op == self.op) {
            Some(known) => {
                known.sent = known.sent.saturating_add(self.sent);
                known.failed = known.failed.saturating_add(self.failed);
                known.error = known.error.take().or(self.error);
            }
            None => list.insert(list.partition_point(|known| known.purpose <= self.purpose), self),
        }
    }
}
