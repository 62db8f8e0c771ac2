//! Parses durations and rates, wherever a plan, a flag or the form has one.

use std::time::Duration;

use fwit_quantities::units::parse_decimal;
use jiff::fmt::friendly::SpanParser;

/// `30s`, `2m`, `1m30s`, or a number of seconds.
pub fn parse_duration_to_seconds(text: &str) -> Option<f64> {
    let seconds =
        parse_decimal(text).or_else(|| Some(parse_duration_with_unit(text)?.as_secs_f64()));
    seconds.filter(|seconds| (0.0..=1e9).contains(seconds))
}

/// `1h2m3.5s`, `535.11µs` or `2 min`.
pub fn parse_duration_with_unit(text: &str) -> Option<Duration> {
    SpanParser::new().parse_duration(text.trim()).ok()?.try_into().ok()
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
