//! The results of the requests that surround a run's load.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// Maximum number of keys that are named for each kind of remaining data.
pub const MAX_REMAINING_EXAMPLES: usize = 3;

/// What happened after the load to the data that the run created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CleanupResult {
    /// Deletes that the server acknowledged.
    pub deleted: u64,
    /// Keys that did not exist any more.
    pub not_found: u64,
    /// The names of the user's operations with which it has deleted.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub requests: BTreeSet<String>,
    pub remaining: Vec<RemainingData>,
    /// What the run has created and not deleted, with operations that no cleanup covers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_behind: Vec<RemainingData>,
    /// Teardown requests that succeeded.
    pub teardown_requests: u32,
    /// The errors of teardown requests, and the last error of a delete that the plan asks for.
    pub errors: Vec<String>,
    /// The last error of a delete that the plan does not ask for. No check counts it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub own_key_errors: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped: Option<CleanupSkipReason>,
    /// In an interrupted run, the highest number that each client's fresh keys may have reached.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fresh_key_limits: Vec<u32>,
}

/// Why neither deletes nor teardown requests were sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CleanupSkipReason {
    /// The data is the evidence.
    VerificationFailed,
    /// The page was closed, or a browser was lost.
    Interrupted,
}

/// Data of one operation that was not deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemainingData {
    pub op: String,
    pub reason: RemainingReason,
    /// Keys if they are known, otherwise writes.
    pub count: u64,
    pub examples: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RemainingReason {
    /// The delete failed, or was not sent.
    NotDeleted,
    /// A create request had no usable response, so its ID is not known.
    NoResponse,
    /// More keys were created than fwit remembers.
    KeyLimit,
    /// The key may be a real record: a number, or a cell or literal of the request.
    MayBeRealRecord,
    /// The operation has no key.
    UnknownKeys,
    /// The same, and status 201 shows that it has created a record.
    CreatedWithoutDelete,
    NoDeleteOperation,
    /// The create request may have returned an existing record, or a counter could not be read
    /// before the load.
    NotProvenNew,
    /// The same, and the create is known to return existing records too.
    FromUpsert,
    /// A counter that existed before the run.
    ExistedBefore,
    /// The keys were deleted, but the store keeps their versions.
    OldVersions,
    /// The delete did not find a key that was written.
    NotFound,
    /// A delete had no clear response. It is not repeated, because another record may have a numeric
    /// ID by now.
    DeleteUnconfirmed,
    /// A fault has revoked the client that could delete the key.
    Revoked,
    /// The operation has succeeded, but only a verb in it suggests that it deletes its record.
    GuessedDelete,
    /// Writes of fwit's own keys, which the plan does not clean up.
    NotCleanedUp,
}

impl RemainingData {
    pub fn add_to(self, list: &mut Vec<RemainingData>) {
        match list.iter_mut().find(|known| (&known.op, known.reason) == (&self.op, self.reason)) {
            Some(known) => {
                known.count = known.count.saturating_add(self.count);
                for example in self.examples {
                    // Several clients may have the same ID.
                    if !known.examples.contains(&example) {
                        known.examples.push(example);
                    }
                }
                known.examples.truncate(MAX_REMAINING_EXAMPLES);
            }
            None if self.count > 0 => list.push(self),
            None => {}
        }
    }
}

impl CleanupResult {
    pub fn skipped(reason: CleanupSkipReason) -> CleanupResult {
        CleanupResult { skipped: Some(reason), ..CleanupResult::default() }
    }

    /// Whether any data of the run is known or likely to remain.
    pub fn has_remains(&self) -> bool {
        self.skipped.is_some() || !self.remaining.is_empty() || !self.left_behind.is_empty()
    }

    pub fn add_remaining(&mut self, added: RemainingData) {
        added.add_to(&mut self.remaining);
    }

    /// Adds the result of another browser or cluster.
    pub fn merge(&mut self, other: CleanupResult) {
        self.deleted = self.deleted.saturating_add(other.deleted);
        self.not_found = self.not_found.saturating_add(other.not_found);
        self.teardown_requests = self.teardown_requests.saturating_add(other.teardown_requests);
        other.remaining.into_iter().for_each(|remaining| self.add_remaining(remaining));
        other.left_behind.into_iter().for_each(|data| data.add_to(&mut self.left_behind));
        self.requests.extend(other.requests);
        self.errors.extend(other.errors);
        self.own_key_errors.extend(other.own_key_errors);
        self.skipped = self.skipped.or(other.skipped);
    }
}

/// The result of a run's logins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoginResult {
    pub succeeded: u32,
    /// Attempts that failed for a temporary reason.
    pub retried: u32,
    /// Why the run was stopped, if the server rejected a login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl LoginResult {
    /// Adds another browser's result.
    pub fn merge(&mut self, other: LoginResult) {
        self.succeeded = self.succeeded.saturating_add(other.succeeded);
        self.retried = self.retried.saturating_add(other.retried);
        self.error = self.error.take().or(other.error);
    }
}
