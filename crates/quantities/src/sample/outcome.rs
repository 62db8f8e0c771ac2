//! How a request ended.

use serde::{Deserialize, Serialize};

/// How a request ended. Every issued request ends in exactly one of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestOutcome {
    /// The operation succeeded.
    Ok,
    /// The node responded that the key does not exist.
    NotFound,
    /// The node responded that another writer was first (compare-and-set failed, or the key
    /// exists).
    Conflict,
    /// The node is not the leader, and no redirect led to the leader.
    NotLeader,
    /// Rejected by a rate limit (HTTP 429).
    RateLimited,
    /// Rejected as invalid: bad request, missing or wrong credentials (other 4xx).
    Rejected,
    /// The node or its cluster can't serve now (5xx).
    Unavailable,
    /// No readable response: connection refused or broken, or blocked by CORS.
    Network,
    /// No response within the plan's timeout.
    Timeout,
    /// Aborted by the end of the run, or because this machine lacked open files, ports or memory.
    /// It says nothing about the cluster.
    Aborted,
    /// The status means success, but the body does not belong to this protocol: a login page, or a
    /// truncated body.
    WrongAnswer,
}

impl RequestOutcome {
    pub const COUNT: usize = RequestOutcome::ALL.len();

    /// All outcomes, in the order of tables and files. Add new ones at the end, so that counts in
    /// older lists keep their positions.
    pub const ALL: [RequestOutcome; 11] = [
        RequestOutcome::Ok,
        RequestOutcome::NotFound,
        RequestOutcome::Conflict,
        RequestOutcome::NotLeader,
        RequestOutcome::RateLimited,
        RequestOutcome::Rejected,
        RequestOutcome::Unavailable,
        RequestOutcome::Network,
        RequestOutcome::Timeout,
        RequestOutcome::Aborted,
        RequestOutcome::WrongAnswer,
    ];

    /// The name in files.
    pub fn name(self) -> &'static str {
        match self {
            RequestOutcome::Ok => "ok",
            RequestOutcome::NotFound => "not_found",
            RequestOutcome::Conflict => "conflict",
            RequestOutcome::NotLeader => "not_leader",
            RequestOutcome::RateLimited => "rate_limited",
            RequestOutcome::Rejected => "rejected",
            RequestOutcome::Unavailable => "unavailable",
            RequestOutcome::Network => "network",
            RequestOutcome::Timeout => "timeout",
            RequestOutcome::Aborted => "aborted",
            RequestOutcome::WrongAnswer => "wrong_answer",
        }
    }

    /// The display name.
    pub fn label(self) -> &'static str {
        match self {
            RequestOutcome::NotFound => "not found",
            RequestOutcome::NotLeader => "not leader",
            RequestOutcome::RateLimited => "rate limited",
            RequestOutcome::WrongAnswer => "invalid response",
            other => other.name(),
        }
    }

    /// Its index in [`RequestOutcome::ALL`].
    pub fn index(self) -> usize {
        self as usize
    }

    /// Whether the cluster processed the request, so that its latency counts. "Not found" and
    /// "conflict" count as successful too.
    pub fn is_success(self) -> bool {
        matches!(self, RequestOutcome::Ok | RequestOutcome::NotFound | RequestOutcome::Conflict)
    }

    /// Whether it counts as an error. Aborted requests are neither successes nor errors.
    pub fn is_error(self) -> bool {
        !self.is_success() && self != RequestOutcome::Aborted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_outcome_matches_its_index_and_has_one_category() {
        for (i, outcome) in RequestOutcome::ALL.into_iter().enumerate() {
            assert_eq!(outcome.index(), i);
            let kinds =
                [outcome.is_success(), outcome.is_error(), outcome == RequestOutcome::Aborted];
            assert_eq!(kinds.iter().filter(|k| **k).count(), 1, "{outcome:?}");
        }
    }
}
