//! Parses timestamps as logs and spreadsheets write them: epoch numbers, or dates in many national
//! formats.

mod date;
mod numeric;
mod time_of_day;

use self::date::normalize_date;
pub(super) use self::date::{DayMonthOrder, detect_date_order};
use self::numeric::parse_numeric_timestamp;
use self::time_of_day::{normalize_time_of_day, split_time_and_zone};
use super::timestamp_quality::TimestampQuality;
use crate::units::parse_rfc3339_to_epoch_us;

#[derive(Clone, Copy, Debug)]
pub(super) struct ParsedTimestamp {
    /// µs since 1970; `None` if the text is not precise enough.
    pub epoch_us: Option<i64>,
    pub quality: TimestampQuality,
}

impl ParsedTimestamp {
    fn at(epoch_us: i64, quality: TimestampQuality) -> ParsedTimestamp {
        ParsedTimestamp { epoch_us: Some(epoch_us), quality }
    }

    pub(super) fn without_time(quality: TimestampQuality) -> ParsedTimestamp {
        ParsedTimestamp { epoch_us: None, quality }
    }
}

/// `None` if the text is not a timestamp.
pub(super) fn parse_timestamp(text: &str, order: Option<DayMonthOrder>) -> Option<ParsedTimestamp> {
    if text.is_empty() {
        return Some(ParsedTimestamp::without_time(TimestampQuality::Missing));
    }
    parse_numeric_timestamp(text).or_else(|| parse_date_and_time(text, order))
}

/// Rewrites the text as RFC 3339, and parses that. Either the date or the time may be missing.
fn parse_date_and_time(text: &str, order: Option<DayMonthOrder>) -> Option<ParsedTimestamp> {
    // Spreadsheets write narrow spaces before `PM`.
    let text = text.replace(['\u{a0}', '\u{202f}'], " ");
    let text = text.as_str();
    let (date, time) = match text.split_once([' ', 'T']) {
        Some((date, time)) => (date.trim_end_matches('.'), time.trim()),
        None if text.contains(':') => ("", text),
        None => (text, "0:00"),
    };
    let (time, zone) = split_time_and_zone(time);
    // As in `25:21.0`.
    let lacks_hours =
        date.is_empty() && time.matches(':').count() == 1 && time.contains(['.', ',']);
    let (date, quality) = match date {
        "" if lacks_hours => ("1970-01-01".to_string(), TimestampQuality::MinutesAndSeconds),
        "" => ("1970-01-01".to_string(), TimestampQuality::TimeOfDay),
        date => normalize_date(date, order)?,
    };
    let quality = if zone.is_some() && quality == TimestampQuality::NoTimeZone {
        TimestampQuality::Exact
    } else {
        quality
    };
    let has_seconds = lacks_hours || time.matches(':').count() > 1;
    let time = if lacks_hours {
        normalize_time_of_day(&format!("0:{time}"))?
    } else {
        normalize_time_of_day(time)?
    };
    let us =
        parse_rfc3339_to_epoch_us(&format!("{date}T{time}{}", zone.as_deref().unwrap_or("Z")))?;
    Some(if has_seconds {
        ParsedTimestamp::at(us, quality)
    } else {
        ParsedTimestamp::without_time(TimestampQuality::NoSeconds)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str, order: Option<DayMonthOrder>) -> Option<(Option<i64>, TimestampQuality)> {
        parse_timestamp(text, order).map(|time| (time.epoch_us, time.quality))
    }

    #[test]
    fn parses_all_timestamp_formats() {
        let us = Some(1_795_814_721_500_000);
        for (text, order, quality) in [
            ("1795814721500", None, TimestampQuality::Exact),
            ("2026/11/27 21:25:21.500", None, TimestampQuality::NoTimeZone),
            ("2026-11-27T21:25:21,500", None, TimestampQuality::NoTimeZone),
            ("2026-11-27T22:25:21.500+0100", None, TimestampQuality::Exact),
            ("27.11.2026 21:25:21.5", None, TimestampQuality::NoTimeZone),
            ("27-Nov-26 9:25:21.5\u{202f}p. m.", None, TimestampQuality::NoTimeZone),
            ("2026.11.27. 21:25:21.5", None, TimestampQuality::NoTimeZone),
            ("2026-11-27 21:25:21.5 UTC", None, TimestampQuality::Exact),
            ("46353.892609954", None, TimestampQuality::NoTimeZone),
            ("1795814721.5", None, TimestampQuality::Exact),
            ("1795814721500000", None, TimestampQuality::Exact),
            ("1795814721500000000", None, TimestampQuality::Exact),
            ("27/11/26 21:25:21.500", Some(DayMonthOrder::DayFirst), TimestampQuality::NoTimeZone),
            (
                "11/27/26 9:25:21.500 PM",
                Some(DayMonthOrder::MonthFirst),
                TimestampQuality::NoTimeZone,
            ),
        ] {
            assert_eq!(parse(text, order), Some((us, quality)), "{text}");
        }
        let ten = Some(36_001_250_000);
        assert_eq!(parse("10:00:01.250", None), Some((ten, TimestampQuality::TimeOfDay)));
        assert_eq!(parse("1.79581E+12", None), Some((None, TimestampQuality::Rounded)));
        assert_eq!(parse("46353.89", None), Some((None, TimestampQuality::Rounded)));
        assert_eq!(
            parse("25:21.0", None),
            Some((Some(1_521_000_000), TimestampQuality::MinutesAndSeconds))
        );
        for text in ["27.11.2026 21:25", "2026-11-27T21:25+01:00", "21:25", "2026-11-27"] {
            assert_eq!(parse(text, None), Some((None, TimestampQuality::NoSeconds)), "{text}");
        }
        assert_eq!(parse("", None), Some((None, TimestampQuality::Missing)));
        for text in ["-5", "soon", "1.2", "1/2", "99:99", "40/40/2026"] {
            assert_eq!(parse(text, None), None, "{text}");
        }
    }

    #[test]
    fn day_above_twelve_determines_date_order() {
        assert_eq!(detect_date_order("20/11/2026 10:00"), Some(DayMonthOrder::DayFirst));
        assert_eq!(detect_date_order("11/20/26"), Some(DayMonthOrder::MonthFirst));
        assert_eq!(
            (
                detect_date_order("03/04/2026"),
                detect_date_order("2026-11-20"),
                detect_date_order("x")
            ),
            (None, None, None)
        );
    }
}
