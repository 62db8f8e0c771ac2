//! Formats dates and times for an axis. The input is seconds since 1970 in the user's time zone.

use std::fmt::Write as _;

const SECONDS_PER_DAY: f64 = 86_400.0;

const MONTH_ABBREVIATIONS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Year, month (from 1) and day, from days since 1970 (Howard Hinnant's `civil_from_days`).
fn civil_from_days(days: i64) -> (i64, usize, i64) {
    let z = days + 719_468;
    let era = z.div_euclid(146_097);
    let day_of_era = z.rem_euclid(146_097);
    let year_of_era =
        (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted = (5 * day_of_year + 2) / 153;
    let month = if shifted < 10 { shifted + 3 } else { shifted - 9 };
    let year = year_of_era + era * 400 + i64::from(month <= 2);
    (year, month as usize, day_of_year - (153 * shifted + 2) / 5 + 1)
}

fn hour_and_minute(epoch_s: f64) -> (i64, i64) {
    let minutes = (epoch_s.rem_euclid(SECONDS_PER_DAY) / 60.0).floor() as i64;
    (minutes / 60, minutes % 60)
}

/// Date and time to the minute: `2026-12-18 14:03`.
pub(super) fn format_date_time(epoch_s: f64) -> String {
    let (year, month, day) = civil_from_days((epoch_s / SECONDS_PER_DAY).floor() as i64);
    let (hour, minute) = hour_and_minute(epoch_s);
    format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}")
}

/// The label of a tick: `18 Dec`. It has the year if the axis is long, and the time if ticks are
/// less than a day apart.
pub(super) fn format_date_tick(epoch_s: f64, with_time: bool, with_year: bool) -> String {
    let (y, month, day) = civil_from_days((epoch_s / SECONDS_PER_DAY).floor() as i64);
    let name =
        month.checked_sub(1).and_then(|m| MONTH_ABBREVIATIONS.get(m)).copied().unwrap_or_default();
    let mut out = format!("{day} {name}");
    // `write!` to a String never fails.
    if with_year {
        let _ = write!(out, " {y}");
    }
    if with_time {
        let (hour, minute) = hour_and_minute(epoch_s);
        let _ = write!(out, " {hour}:{minute:02}");
    }
    out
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
