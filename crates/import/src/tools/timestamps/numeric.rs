//! Reads timestamps that are a single number.

use super::ParsedTimestamp;
use crate::tools::timestamp_quality::TimestampQuality;

pub(super) fn parse_numeric_timestamp(text: &str) -> Option<ParsedTimestamp> {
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
