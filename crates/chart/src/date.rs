//! Formats dates and times for an axis. The input is seconds since 1970 in the user's time zone.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

const MONTH_ABBREVIATIONS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The functions below format it themselves, because `strftime` would enlarge the page's download.
fn to_date_time(epoch_s: f64) -> DateTime {
    Offset::UTC.to_datetime(Timestamp::from_second(epoch_s.floor() as i64).unwrap_or_default())
}

/// Date and time to the minute: `2026-12-18 14:03`.
pub(super) fn format_date_time(epoch_s: f64) -> String {
    let at = to_date_time(epoch_s);
    format!("{}-{:02}-{:02} {:02}:{:02}", at.year(), at.month(), at.day(), at.hour(), at.minute())
}

/// The label of a tick: `18 Dec`. It has the year if the axis is long, and the time if ticks are
/// less than a day apart.
pub(super) fn format_date_tick(epoch_s: f64, with_time: bool, with_year: bool) -> String {
    let at = to_date_time(epoch_s);
    let mut label = format!("{} {}", at.day(), MONTH_ABBREVIATIONS[at.month() as usize - 1]);
    if with_year {
        label += &format!(" {}", at.year());
    }
    if with_time {
        label += &format!(" {}:{:02}", at.hour(), at.minute());
    }
    label
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_timestamps_as_calendar_dates() {
        for (seconds, expected) in [
            (0.0, "1970-01-01 00:00"),
            (951_782_399.0, "2000-02-28 23:59"),
            (951_782_400.0, "2000-02-29 00:00"),
            (1_797_602_580.0, "2026-12-18 14:03"),
            (-60.0, "1969-12-31 23:59"),
        ] {
            assert_eq!(format_date_time(seconds), expected);
        }
        assert_eq!(format_date_tick(1_797_602_580.0, true, false), "18 Dec 14:03");
        assert_eq!(format_date_tick(1_797_552_000.0, false, true), "18 Dec 2026");
    }
}
