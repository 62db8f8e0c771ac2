//! Formats timestamps as run files have them: in UTC, with milliseconds.

use std::time::Duration;

/// The current time in UTC.
pub fn now_rfc3339() -> String {
    rfc3339_ago(Duration::ZERO)
}

pub fn rfc3339_ago(ago: Duration) -> String {
    let now = jiff::Timestamp::now();
    format!("{:.3}", now.checked_sub(ago).unwrap_or(now))
}
