//! Reads the date part of a timestamp.

use crate::tools::timestamp_quality::TimestampQuality;

/// Which part of `03/04/2026` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::tools) enum DayMonthOrder {
    DayFirst,
    MonthFirst,
}

/// The order of day and month, if a date shows it.
pub(in crate::tools) fn detect_date_order(text: &str) -> Option<DayMonthOrder> {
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
pub(super) fn normalize_date(
    date: &str,
    order: Option<DayMonthOrder>,
) -> Option<(String, TimestampQuality)> {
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
