//! Reads the start time that a run's file has in RFC 3339.

/// Files without a start time are dated to the Unix epoch.
pub fn has_start_time(started_at: &str) -> bool {
    !started_at.starts_with("1970-")
}

/// `2026-12-18 14:03:10 UTC`. Files have their times in UTC.
pub(crate) fn format_utc(started_at: &str) -> String {
    const CHARS_UP_TO_SECONDS: usize = "2026-12-18T14:03:10".len();
    started_at.chars().take(CHARS_UP_TO_SECONDS).collect::<String>().replace('T', " ") + " UTC"
}
