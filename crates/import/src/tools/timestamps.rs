//! Parses timestamps as logs and spreadsheets write them: epoch numbers, or dates in many national
//! formats.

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

/// How complete and reliable a timestamp is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimestampQuality {
    /// Date, time and zone are known.
    Exact,
    NoTimeZone,
    /// It has no time zone, and nothing shows which part of the date is the day.
    AmbiguousDateOrder,
    /// It has no date.
    TimeOfDay,
    /// It has only minutes and seconds: `25:21.0`, as Excel shows dates with milliseconds.
    MinutesAndSeconds,
    /// It has no seconds.
    NoSeconds,
    /// It shows that day and month were read in the wrong order.
    WrongDateOrder,
    /// A spreadsheet wrote it with too few digits.
    Rounded,
    /// The text is empty.
    Missing,
}

impl TimestampQuality {
    /// The interval after which such timestamps wrap around, or 0 if they do not.
    pub(super) fn wraparound_us(self) -> i64 {
        match self {
            TimestampQuality::TimeOfDay => 24 * 3_600_000_000,
            TimestampQuality::MinutesAndSeconds => 3_600_000_000,
            _ => 0,
        }
    }

    pub(super) fn warning_message(self) -> Option<&'static str> {
        match self {
            TimestampQuality::Exact => None,
            TimestampQuality::NoTimeZone => {
                Some("Its times do not say their zone: they were taken as UTC.")
            }
            TimestampQuality::AmbiguousDateOrder => Some(
                "Its dates were read as month/day/year, and as UTC: no row shows which part is \
                 the day.",
            ),
            TimestampQuality::TimeOfDay => {
                Some("Its times have no date: they were taken as of 1 January 1970.")
            }
            TimestampQuality::MinutesAndSeconds => Some(
                "Its times have no date and no hour: they were taken as of 1 January 1970, after \
                 midnight.",
            ),
            TimestampQuality::WrongDateOrder => Some(
                "Some of its dates show that day and month come in the other order. Their requests \
                 are not in the charts over time: choose that order.",
            ),
            TimestampQuality::NoSeconds => Some(
                "Its times have no seconds, so that the run has no charts over time. Open the file \
                 that the tool wrote.",
            ),
            TimestampQuality::Rounded => Some(
                "A spreadsheet rounded its times, so that the run has no charts over time. Open \
                 the file that the tool wrote.",
            ),
            TimestampQuality::Missing => {
                Some("It does not say when requests began: the run has no charts over time.")
            }
        }
    }
}

/// Which part of `03/04/2026` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DayMonthOrder {
    DayFirst,
    MonthFirst,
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

/// Reads timestamps that are a single number.
fn parse_numeric_timestamp(text: &str) -> Option<ParsedTimestamp> {
    if let Some(us) = parse_epoch_number_to_us(text) {
        return Some(ParsedTimestamp::at(us, TimestampQuality::Exact));
    }
    // A spreadsheet shows a long number with an exponent, and saves only the digits that it shows.
    if text.contains(['E', 'e']) && text.parse::<f64>().is_ok_and(|ms| ms > 1e9) {
        return Some(ParsedTimestamp::without_time(TimestampQuality::Rounded));
    }
    parse_spreadsheet_serial_date(text)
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
fn parse_spreadsheet_serial_date(text: &str) -> Option<ParsedTimestamp> {
    const DAYS_UNTIL_1970: f64 = 25_569.0;
    /// From 1982 to 2119.
    const PLAUSIBLE_DAYS: std::ops::Range<f64> = 30_000.0..80_000.0;
    let (_, fraction) = text.split_once('.')?;
    let days: f64 = text.parse().ok().filter(|days| PLAUSIBLE_DAYS.contains(days))?;
    // Five decimals are needed to resolve a second.
    if fraction.len() < 5 {
        return Some(ParsedTimestamp::without_time(TimestampQuality::Rounded));
    }
    let ms = ((days - DAYS_UNTIL_1970) * 86_400e3).round() as i64;
    Some(ParsedTimestamp::at(ms * 1_000, TimestampQuality::NoTimeZone))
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

/// Makes timestamps that wrap around every hour or day continuous.
#[derive(Debug, Default)]
pub(super) struct TimestampUnwrapper {
    last_us: Option<i64>,
}

impl TimestampUnwrapper {
    /// Shifts a timestamp by whole cycles so that it is nearest to the previous one.
    pub(super) fn make_continuous(&mut self, us: i64, wraparound_us: i64) -> i64 {
        let last = self.last_us.unwrap_or(us);
        let cycles = match wraparound_us {
            0 => 0,
            cycle_us => (last - us + cycle_us / 2).div_euclid(cycle_us),
        };
        let us = us + cycles * wraparound_us;
        self.last_us = Some(us);
        us
    }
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

    #[test]
    fn unwraps_timestamps_across_midnight() {
        let mut clock = TimestampUnwrapper::default();
        let day = TimestampQuality::TimeOfDay.wraparound_us();
        let late = day - 1_000_000;
        let times = [late, 500_000, late + 900_000, 2_000_000];
        let found = times.map(|us| clock.make_continuous(us, day));
        assert_eq!(found, [late, day + 500_000, late + 900_000, day + 2_000_000]);
    }
}
