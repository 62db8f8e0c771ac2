//! Parses the values of fields as the known programs print them.

use super::units::{parse_duration_us, parse_number};

/// These programs never print thousands separators, so a comma is a decimal separator.
pub(super) fn parse_decimal(text: &str) -> Option<f64> {
    Some(parse_number(&text.replace(',', "."))?.0).filter(|value| *value < 1e15)
}

/// The first word of a text, as in `600/600` or `0 (0.000%)`.
pub(super) fn first_number(text: &str) -> Option<f64> {
    parse_decimal(text.split([' ', '/', '%']).next()?)
}

/// The time at the start of a text, µs. A bare number has `default_unit`.
pub(super) fn parse_time_us(text: &str, default_unit: &str) -> Option<f64> {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || ".,".contains(c));
    let value = parse_decimal(&text[..text.len() - unit.len()])?;
    match unit.trim_start() {
        "" => parse_duration_us(value, default_unit),
        // oha has the units `10 sec` and `10 min`.
        unit if let Some(unit) = unit.strip_prefix("10 ") => parse_duration_us(10.0 * value, unit),
        unit => parse_duration_us(value, unit),
    }
}
