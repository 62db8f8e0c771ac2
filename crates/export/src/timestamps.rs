//! Parses and offsets the RFC 3339 timestamps in a run file.

use fwit_view_model::run::import_source::has_start_time;

/// Converts a run's timestamp to seconds since 1970. Returns `None` if the time is unknown.
pub(crate) fn parse_epoch_seconds(timestamp: &str) -> Option<f64> {
    if !has_start_time(timestamp) {
        return None;
    }
    let at: jiff::Timestamp = timestamp.parse().ok()?;
    Some(at.as_microsecond() as f64 / 1e6)
}

/// The time `t_s` seconds after the start, RFC 3339 in UTC. Empty if the start is unknown.
pub(crate) fn format_time_after_start(started_at: &str, t_s: u32) -> String {
    let at = || {
        let start: jiff::Timestamp = started_at.parse().ok()?;
        start.checked_add(jiff::SignedDuration::from_secs(i64::from(t_s))).ok()
    };
    match at() {
        Some(at) if has_start_time(started_at) => format!("{at:.3}"),
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_utc_or_not_known() {
        assert_eq!(
            format_time_after_start("2026-11-21T10:00:00.25Z", 61),
            "2026-11-21T10:01:01.250Z"
        );
        for unknown in ["1970-01-01T00:00:00.000Z", "", "yesterday", "9999-99-99T00:00:00Z"] {
            assert_eq!(format_time_after_start(unknown, 1), "");
            assert_eq!(parse_epoch_seconds(unknown), None);
        }
        assert_eq!(parse_epoch_seconds("2026-11-21T10:00:00.25Z"), Some(1_795_255_200.25));
    }
}
