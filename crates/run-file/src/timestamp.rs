//! Converts timestamps between RFC 3339, as in files, and numbers.

/// Parses an RFC 3339 timestamp, to µs since 1970.
pub fn parse_rfc3339_to_epoch_us(text: &str) -> Option<i64> {
    text.trim().parse::<jiff::Timestamp>().ok().map(jiff::Timestamp::as_microsecond)
}

/// Formats µs since 1970 as RFC 3339, UTC.
pub fn format_rfc3339(epoch_us: i64) -> String {
    jiff::Timestamp::from_microsecond(epoch_us)
        .map_or_else(|_| "1970-01-01T00:00:00.000Z".into(), |t| format!("{t:.3}"))
}

/// Converts a timestamp with an offset to UTC, in which timestamps are shown and sorted as text.
pub fn convert_to_utc(text: &mut String) {
    if let Some(us) = parse_rfc3339_to_epoch_us(text).filter(|_| !text.ends_with('Z')) {
        *text = format_rfc3339(us);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_offsets_and_formats_as_utc() {
        let us = parse_rfc3339_to_epoch_us("2026-11-02T11:00:00.120456789+01:00").unwrap();
        assert_eq!(format_rfc3339(us), "2026-11-02T10:00:00.120Z");
        assert_eq!(parse_rfc3339_to_epoch_us("yesterday"), None);
    }
}
