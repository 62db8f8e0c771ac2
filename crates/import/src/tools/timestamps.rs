//! Parses timestamps as logs and spreadsheets write them: epoch numbers, or dates in many national
//! formats.

use super::timestamp_quality::TimestampQuality;
use crate::units::parse_rfc3339_to_epoch_us;

/// Which part of `03/04/2026` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DayMonthOrder {
    DayFirst,
    MonthFirst,
}

/// Parses a timestamp. Returns µs since 1970, if the text is precise enough, and its quality.
/// Returns `None` if the text is not a timestamp.
pub(super) fn parse_timestamp_to_epoch_us(
    text: &str,
    order: Option<DayMonthOrder>,
) -> Option<(Option<i64>, TimestampQuality)> {
    if text.is_empty() {
        return Some((None, TimestampQuality::Missing));
    }
    if let Some(us) = parse_epoch_number_to_us(text) {
        return Some((Some(us), TimestampQuality::Exact));
    }
    if text.contains(['E', 'e']) && text.parse::<f64>().is_ok_and(|ms| ms > 1e9) {
        return Some((None, TimestampQuality::Rounded));
    }
    if let Some(found) = parse_spreadsheet_serial_date(text) {
        return Some(found);
    }
    // Spreadsheets write narrow spaces before `PM`.
    let text = text.replace(['\u{a0}', '\u{202f}'], " ");
    let text = text.as_str();
    let (date, time) = match text.split_once([' ', 'T']) {
        Some((date, time)) => (date.trim_end_matches('.'), time.trim()),
        None if text.contains(':') => ("", text),
        None => (text, "0:00"),
    };
    let (time, zone) = split_time_and_zone(time);
    let minutes = date.is_empty() && time.matches(':').count() == 1 && time.contains(['.', ',']);
    let (date, quality) = match date {
        "" if minutes => ("1970-01-01".to_string(), TimestampQuality::MinutesAndSeconds),
        "" => ("1970-01-01".to_string(), TimestampQuality::TimeOfDay),
        date => normalize_date(date, order)?,
    };
    let quality = if zone.is_some() && quality == TimestampQuality::NoTimeZone {
        TimestampQuality::Exact
    } else {
        quality
    };
    let seconds = minutes || time.matches(':').count() > 1;
    let time = if minutes {
        normalize_time_of_day(&format!("0:{time}"))?
    } else {
        normalize_time_of_day(time)?
    };
    let us =
        parse_rfc3339_to_epoch_us(&format!("{date}T{time}{}", zone.as_deref().unwrap_or("Z")))?;
    Some(if seconds { (Some(us), quality) } else { (None, TimestampQuality::NoSeconds) })
}

/// Converts an epoch number to µs. Its magnitude reveals the unit: JMeter writes ms, and scripts
/// also s, µs and ns. The ranges do not overlap between 1973 and 2200.
fn parse_epoch_number_to_us(text: &str) -> Option<i64> {
    let value: f64 = text.parse().ok().filter(|_| !text.contains(['E', 'e']))?;
    let unit_us = match value {
        1e8..7.3e9 => 1e6,
        // `1.2` is not a timestamp in ms.
        0.0..1e8 if value.fract() != 0.0 => return None,
        0.0..7.3e12 => 1e3,
        1e14..7.3e15 => 1.0,
        1e17..7.3e18 => 1e-3,
        _ => return None,
    };
    Some((value * unit_us).round() as i64)
}

/// A spreadsheet's date: days since 30 December 1899, local time.
fn parse_spreadsheet_serial_date(text: &str) -> Option<(Option<i64>, TimestampQuality)> {
    const DAYS_UNTIL_1970: f64 = 25_569.0;
    let (_, fraction) = text.split_once('.')?;
    let days: f64 = text.parse().ok().filter(|days| (30_000.0..80_000.0).contains(days))?;
    // Five decimals are needed to resolve a second.
    if fraction.len() < 5 {
        return Some((None, TimestampQuality::Rounded));
    }
    let ms = ((days - DAYS_UNTIL_1970) * 86_400e3).round() as i64;
    Some((Some(ms * 1_000), TimestampQuality::NoTimeZone))
}

/// The order of day and month, if a date shows it.
pub(super) fn detect_date_order(text: &str) -> Option<DayMonthOrder> {
    let [first, second, _] = split_date_numbers(text.split([' ', 'T']).next()?)?;
    match (first, second) {
        (13..=31, _) => Some(DayMonthOrder::DayFirst),
        (1..=12, 13..=31) => Some(DayMonthOrder::MonthFirst),
        _ => None,
    }
}

/// The numbers of a date. A month may have its English name.
fn split_date_numbers(date: &str) -> Option<[u32; 3]> {
    const MONTHS: &str = "jan feb mar apr may jun jul aug sep oct nov dec";
    let month = |name: &str| {
        let name = name.get(..3)?.to_ascii_lowercase();
        MONTHS.split(' ').zip(1..).find(|(known, _)| *known == name).map(|(_, number)| number)
    };
    let mut numbers =
        date.split(['-', '/', '.']).map(|part| part.parse().ok().or_else(|| month(part)));
    let all = [numbers.next()??, numbers.next()??, numbers.next()??];
    numbers.next().is_none().then_some(all)
}

/// Converts a date to `2026-11-20`.
fn normalize_date(date: &str, order: Option<DayMonthOrder>) -> Option<(String, TimestampQuality)> {
    let [first, second, third] = split_date_numbers(date)?;
    let (year, month, day, quality) = match order {
        _ if first > 31 => (first, second, third, TimestampQuality::NoTimeZone),
        // In dates with points or names, the day always comes first.
        _ if date.contains(|c: char| c == '.' || c.is_alphabetic()) => {
            (third, second, first, TimestampQuality::NoTimeZone)
        }
        Some(DayMonthOrder::DayFirst) => (third, second, first, TimestampQuality::NoTimeZone),
        Some(DayMonthOrder::MonthFirst) => (third, first, second, TimestampQuality::NoTimeZone),
        None => (third, first, second, TimestampQuality::AmbiguousDateOrder),
    };
    let year = if year < 100 { year + 2000 } else { year };
    Some((format!("{year:04}-{month:02}-{day:02}"), quality))
}

/// Splits a time from its zone, which becomes `+01:00`.
fn split_time_and_zone(text: &str) -> (&str, Option<String>) {
    if let Some(time) = ["Z", "z", "UTC", "GMT"].iter().find_map(|zone| text.strip_suffix(zone)) {
        return (time.trim_end(), Some("Z".into()));
    }
    let Some((time, sign)) = text.rfind(['+', '-']).map(|at| text.split_at(at)) else {
        return (text, None);
    };
    let digits: String = sign.chars().filter(char::is_ascii_digit).collect();
    match (digits.get(..2), digits.get(2..4).unwrap_or("00")) {
        (Some(hours), minutes) => {
            let sign = sign.get(..1).unwrap_or("+");
            (time.trim(), Some(format!("{sign}{hours}:{minutes}")))
        }
        _ => (text, None),
    }
}

/// Converts `9:05`, `09:05:01,250` or `9:05:01 PM` to the form `21:05:01.250`.
fn normalize_time_of_day(text: &str) -> Option<String> {
    let (time, meridiem) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    // Also `p. m.`
    let meridiem: String = meridiem.chars().filter(char::is_ascii_alphabetic).collect();
    let noon = match meridiem.to_ascii_uppercase().as_str() {
        "" => None,
        "AM" => Some(0),
        "PM" => Some(12),
        _ => return None,
    };
    let mut fields = time.trim().split(':');
    let hours: u32 = fields.next()?.parse().ok()?;
    let hours = noon.map_or(hours, |noon| hours % 12 + noon);
    let minutes: u32 = fields.next()?.parse().ok()?;
    let seconds = fields.next().unwrap_or("0").replace(',', ".");
    let (whole, fraction) = seconds.split_once('.').unwrap_or((&seconds, "0"));
    let whole: u32 = whole.parse().ok()?;
    fields.next().is_none().then(|| format!("{hours:02}:{minutes:02}:{whole:02}.{fraction}"))
}

#[cfg(test)]
mod tests {
    use super::*;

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
            assert_eq!(parse_timestamp_to_epoch_us(text, order), Some((us, quality)), "{text}");
        }
        let ten = Some(36_001_250_000);
        assert_eq!(
            parse_timestamp_to_epoch_us("10:00:01.250", None),
            Some((ten, TimestampQuality::TimeOfDay))
        );
        assert_eq!(
            parse_timestamp_to_epoch_us("1.79581E+12", None),
            Some((None, TimestampQuality::Rounded))
        );
        assert_eq!(
            parse_timestamp_to_epoch_us("46353.89", None),
            Some((None, TimestampQuality::Rounded))
        );
        assert_eq!(
            parse_timestamp_to_epoch_us("25:21.0", None),
            Some((Some(1_521_000_000), TimestampQuality::MinutesAndSeconds))
        );
        for text in ["27.11.2026 21:25", "2026-11-27T21:25+01:00", "21:25", "2026-11-27"] {
            assert_eq!(
                parse_timestamp_to_epoch_us(text, None),
                Some((None, TimestampQuality::NoSeconds)),
                "{text}"
            );
        }
        assert_eq!(parse_timestamp_to_epoch_us("", None), Some((None, TimestampQuality::Missing)));
        for text in ["-5", "soon", "1.2", "1/2", "99:99", "40/40/2026"] {
            assert_eq!(parse_timestamp_to_epoch_us(text, None), None, "{text}");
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
