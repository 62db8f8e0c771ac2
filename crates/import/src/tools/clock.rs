//! Reads times as logs and spreadsheets write them: ms since 1970, or dates in the notation of many
//! countries.

use crate::units::rfc3339;

/// Which part of `03/04/2026` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    Day,
    Month,
}

/// How complete a time is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clock {
    /// Date, time and zone are known.
    Exact,
    /// It has no time zone.
    Date,
    /// It has no time zone, and nothing shows which part of the date is the day.
    Unsure,
    /// It has no date.
    TimeOfDay,
    /// It has only minutes and seconds: `25:21.0`, as Excel shows dates with milliseconds.
    Minutes,
    /// It has no seconds.
    NoSeconds,
    /// It shows that day and month were read in the wrong order.
    OtherOrder,
    /// A spreadsheet wrote it with too few digits.
    Rounded,
    /// The text is empty.
    Missing,
}

impl Clock {
    /// After how many µs such times repeat; 0 if they do not.
    pub(super) fn repeats_us(self) -> i64 {
        match self {
            Clock::TimeOfDay => 24 * 3_600_000_000,
            Clock::Minutes => 3_600_000_000,
            _ => 0,
        }
    }

    pub(super) fn warning(self) -> Option<&'static str> {
        match self {
            Clock::Exact => None,
            Clock::Date => Some("Its times do not say their zone: they were taken as UTC."),
            Clock::Unsure => Some(
                "Its dates were read as month/day/year, and as UTC: no row shows which part is \
                 the day.",
            ),
            Clock::TimeOfDay => {
                Some("Its times have no date: they were taken as of 1 January 1970.")
            }
            Clock::Minutes => Some(
                "Its times have no date and no hour: they were taken as of 1 January 1970, after \
                 midnight.",
            ),
            Clock::OtherOrder => Some(
                "Some of its dates show that day and month come in the other order. Their requests \
                 are not in the charts over time: choose that order.",
            ),
            Clock::NoSeconds => Some(
                "Its times have no seconds, so that the run has no charts over time. Open the file \
                 that the tool wrote.",
            ),
            Clock::Rounded => Some(
                "A spreadsheet rounded its times, so that the run has no charts over time. Open \
                 the file that the tool wrote.",
            ),
            Clock::Missing => {
                Some("It does not say when requests began: the run has no charts over time.")
            }
        }
    }
}

/// A time in µs since 1970, if the text has a date. `None` if the text is not a time.
pub(super) fn read(text: &str, order: Option<Order>) -> Option<(Option<i64>, Clock)> {
    if text.is_empty() {
        return Some((None, Clock::Missing));
    }
    if let Some(us) = number(text) {
        return Some((Some(us), Clock::Exact));
    }
    if text.contains(['E', 'e']) && text.parse::<f64>().is_ok_and(|ms| ms > 1e9) {
        return Some((None, Clock::Rounded));
    }
    if let Some(found) = serial(text) {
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
    let (time, zone) = split_zone(time);
    let minutes = date.is_empty() && time.matches(':').count() == 1 && time.contains(['.', ',']);
    let (date, kind) = match date {
        "" if minutes => ("1970-01-01".to_string(), Clock::Minutes),
        "" => ("1970-01-01".to_string(), Clock::TimeOfDay),
        date => day(date, order)?,
    };
    let kind = if zone.is_some() && kind == Clock::Date { Clock::Exact } else { kind };
    let seconds = minutes || time.matches(':').count() > 1;
    let time = if minutes { clock(&format!("0:{time}"))? } else { clock(time)? };
    let us = rfc3339(&format!("{date}T{time}{}", zone.as_deref().unwrap_or("Z")))?;
    Some(if seconds { (Some(us), kind) } else { (None, Clock::NoSeconds) })
}

/// Converts a number to µs since 1970. Its size shows the unit: JMeter writes ms, scripts also s,
/// µs and ns. Between 1973 and 2200, the ranges do not overlap.
fn number(text: &str) -> Option<i64> {
    let value: f64 = text.parse().ok().filter(|_| !text.contains(['E', 'e']))?;
    let unit_us = match value {
        1e8..7.3e9 => 1e6,
        // `1.2` is no number of ms.
        0.0..1e8 if value.fract() != 0.0 => return None,
        0.0..7.3e12 => 1e3,
        1e14..7.3e15 => 1.0,
        1e17..7.3e18 => 1e-3,
        _ => return None,
    };
    Some((value * unit_us).round() as i64)
}

/// A spreadsheet's date: days since 30 December 1899, local time.
fn serial(text: &str) -> Option<(Option<i64>, Clock)> {
    const DAYS_UNTIL_1970: f64 = 25_569.0;
    let (_, fraction) = text.split_once('.')?;
    let days: f64 = text.parse().ok().filter(|days| (30_000.0..80_000.0).contains(days))?;
    // Five digits are a second.
    if fraction.len() < 5 {
        return Some((None, Clock::Rounded));
    }
    let ms = ((days - DAYS_UNTIL_1970) * 86_400e3).round() as i64;
    Some((Some(ms * 1_000), Clock::Date))
}

/// Follows times that repeat each hour or day.
#[derive(Debug, Default)]
pub(super) struct Cycle {
    last_us: Option<i64>,
}

impl Cycle {
    /// The time that is nearest to the last one.
    pub(super) fn follow(&mut self, us: i64, repeats_us: i64) -> i64 {
        let last = self.last_us.unwrap_or(us);
        let cycles = match repeats_us {
            0 => 0,
            cycle_us => (last - us + cycle_us / 2).div_euclid(cycle_us),
        };
        let us = us + cycles * repeats_us;
        self.last_us = Some(us);
        us
    }
}

/// The order of day and month, if a date shows it.
pub(super) fn order(text: &str) -> Option<Order> {
    let [first, second, _] = parts(text.split([' ', 'T']).next()?)?;
    match (first, second) {
        (13..=31, _) => Some(Order::Day),
        (1..=12, 13..=31) => Some(Order::Month),
        _ => None,
    }
}

/// The numbers of a date. A month may have its English name.
fn parts(date: &str) -> Option<[u32; 3]> {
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
fn day(date: &str, order: Option<Order>) -> Option<(String, Clock)> {
    let [first, second, third] = parts(date)?;
    let (year, month, day, kind) = match order {
        _ if first > 31 => (first, second, third, Clock::Date),
        // In dates with points or names, the day always comes first.
        _ if date.contains(|c: char| c == '.' || c.is_alphabetic()) => {
            (third, second, first, Clock::Date)
        }
        Some(Order::Day) => (third, second, first, Clock::Date),
        Some(Order::Month) => (third, first, second, Clock::Date),
        None => (third, first, second, Clock::Unsure),
    };
    let year = if year < 100 { year + 2000 } else { year };
    Some((format!("{year:04}-{month:02}-{day:02}"), kind))
}

/// Splits a time from its zone, which becomes `+01:00`.
fn split_zone(text: &str) -> (&str, Option<String>) {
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
fn clock(text: &str) -> Option<String> {
    let (time, half) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    // Also `p. m.`
    let half: String = half.chars().filter(char::is_ascii_alphabetic).collect();
    let noon = match half.to_ascii_uppercase().as_str() {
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
    fn dates_are_read_in_every_order() {
        let us = Some(1_795_814_721_500_000);
        for (text, order, kind) in [
            ("1795814721500", None, Clock::Exact),
            ("2026/11/27 21:25:21.500", None, Clock::Date),
            ("2026-11-27T21:25:21,500", None, Clock::Date),
            ("2026-11-27T22:25:21.500+0100", None, Clock::Exact),
            ("27.11.2026 21:25:21.5", None, Clock::Date),
            ("27-Nov-26 9:25:21.5\u{202f}p. m.", None, Clock::Date),
            ("2026.11.27. 21:25:21.5", None, Clock::Date),
            ("2026-11-27 21:25:21.5 UTC", None, Clock::Exact),
            ("46353.892609954", None, Clock::Date),
            ("1795814721.5", None, Clock::Exact),
            ("1795814721500000", None, Clock::Exact),
            ("1795814721500000000", None, Clock::Exact),
            ("27/11/26 21:25:21.500", Some(Order::Day), Clock::Date),
            ("11/27/26 9:25:21.500 PM", Some(Order::Month), Clock::Date),
        ] {
            assert_eq!(read(text, order), Some((us, kind)), "{text}");
        }
        let ten = Some(36_001_250_000);
        assert_eq!(read("10:00:01.250", None), Some((ten, Clock::TimeOfDay)));
        assert_eq!(read("1.79581E+12", None), Some((None, Clock::Rounded)));
        assert_eq!(read("46353.89", None), Some((None, Clock::Rounded)));
        assert_eq!(read("25:21.0", None), Some((Some(1_521_000_000), Clock::Minutes)));
        for text in ["27.11.2026 21:25", "2026-11-27T21:25+01:00", "21:25", "2026-11-27"] {
            assert_eq!(read(text, None), Some((None, Clock::NoSeconds)), "{text}");
        }
        assert_eq!(read("", None), Some((None, Clock::Missing)));
        for text in ["-5", "soon", "1.2", "1/2", "99:99", "40/40/2026"] {
            assert_eq!(read(text, None), None, "{text}");
        }
    }

    #[test]
    fn times_that_repeat_go_on() {
        let mut clock = Cycle::default();
        let day = Clock::TimeOfDay.repeats_us();
        let late = day - 1_000_000;
        let times = [late, 500_000, late + 900_000, 2_000_000];
        let found = times.map(|us| clock.follow(us, day));
        assert_eq!(found, [late, day + 500_000, late + 900_000, day + 2_000_000]);
    }

    #[test]
    fn a_day_above_twelve_decides() {
        assert_eq!(order("20/11/2026 10:00"), Some(Order::Day));
        assert_eq!(order("11/20/26"), Some(Order::Month));
        assert_eq!((order("03/04/2026"), order("2026-11-20"), order("x")), (None, None, None));
    }
}
