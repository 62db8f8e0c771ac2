//! Parses durations and rates, wherever a plan, a flag or the form has one.

use fwit_quantities::units::parse_decimal;

/// `30s`, `2m`, `1m30s`, or a number of seconds.
pub fn parse_duration_to_seconds(text: &str) -> Option<f64> {
    let units = [("ms", 1e-3), ("min", 60.0), ("s", 1.0), ("m", 60.0), ("h", 3_600.0), ("", 1.0)];
    let parse_part = |text: &str| {
        let (number, factor) =
            units.iter().find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, factor)))?;
        parse_decimal(number).filter(|n| (0.0..=1e9).contains(n)).map(|n| n * factor)
    };
    parse_part(text).or_else(|| {
        let parts =
            text.strip_suffix(['h', 'm', 's']).map(|_| text.split_inclusive(['h', 'm', 's']))?;
        parts.map(parse_part).sum()
    })
}

/// `500`, `500/s`, `60/m` or `90/30s`, per second.
pub fn parse_rate_per_second(text: &str) -> Option<f64> {
    let (count, per) = text.split_once('/').unwrap_or((text, "s"));
    let per = per.trim();
    let seconds =
        parse_duration_to_seconds(per).or_else(|| parse_duration_to_seconds(&format!("1{per}")));
    Some(parse_decimal(count)? / seconds.filter(|s| *s > 0.0)?)
}

/// A duration with its unit, rounded to µs.
pub(crate) fn parse_duration_to_millis(text: &str) -> Option<f64> {
    let seconds = parse_duration_to_seconds(text)
        .filter(|s| *s == 0.0 || text.ends_with(char::is_alphabetic))?;
    Some((seconds * 1e6).round() / 1e3)
}
