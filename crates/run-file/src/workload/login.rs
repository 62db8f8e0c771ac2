//! The result of a run's logins.

use serde::{Deserialize, Serialize};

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
