//! The requests of a run that were redirected alike.

use serde::{Deserialize, Serialize};

/// How files store a status that was not seen.
const UNKNOWN_STATUS: u16 = 0;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedirectChain {
    /// The status of the first redirect; 0 if a browser hid it.
    pub first_status: u16,
    /// The path, URL or node to which the last redirect led, without a query.
    pub target: String,
    /// The status of the last response; 0 without one.
    pub last_status: u16,
    pub count: u64,
}

/// `302 → /login → 200`
impl std::fmt::Display for RedirectChain {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let label = |status: u16, unknown: &str| {
            if status == UNKNOWN_STATUS { unknown.into() } else { status.to_string() }
        };
        write!(
            f,
            "{} → {} → {}",
            label(self.first_status, "redirect"),
            self.target,
            label(self.last_status, "no response")
        )
    }
}
