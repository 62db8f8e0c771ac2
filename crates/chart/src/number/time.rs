//! Formats seconds since the start of a run.

use super::decimal::format_fixed;

pub(super) const HOUR_S: f64 = 3600.0;

/// Seconds as `m:ss`, or as `h:mm:ss` if `show_hours` is set. `decimals`: number of decimals of the
/// seconds.
pub(super) fn format_minutes_and_seconds(
    seconds: f64,
    decimals: usize,
    show_hours: bool,
) -> String {
    let unit = 10f64.powi(decimals as i32);
    let total = (seconds.abs() * unit).round();
    let secs = (total / unit).floor();
    let part = remainder(total, unit);
    let sign = if seconds < 0.0 && total > 0.0 { "\u{2212}" } else { "" };
    let h = (secs / HOUR_S).floor();
    let m = (secs / 60.0).floor();
    let s = remainder(secs, 60.0);
    let mut out = if show_hours {
        format!("{sign}{h}:{:02}:{s:02}", remainder(m, 60.0))
    } else {
        format!("{sign}{m}:{s:02}")
    };
    if decimals > 0 {
        out += &format!(".{part:0decimals$}");
    }
    out
}

/// Formats seconds since the start of a run to a hundredth: `3.20 s`, `6:59.05`.
pub fn format_run_time(seconds: f64) -> String {
    // Anything longer would be rounded to 60.00 s.
    if seconds < 59.995 {
        format!("{seconds:.2} s")
    } else {
        format_minutes_and_seconds(seconds, 2, seconds >= HOUR_S)
    }
}

/// A range of seconds: `18–28 s`, `0:50–2:10`, or `−5 to 3 s`.
pub fn format_time_range([from, to]: [f64; 2]) -> String {
    let separator = if from < 0.0 { " to " } else { "–" };
    if to > 120.0 {
        let ends = [from, to].map(|end| format_minutes_and_seconds(end, 0, to >= HOUR_S));
        return ends.join(separator);
    }
    let number = |end: f64| format_fixed(end, if end.fract() == 0.0 { 0 } else { 1 });
    format!("{}{separator}{} s", number(from), number(to))
}

/// The remainder of a division, for non-negative values. Avoids `%` on floats, which needs a
/// 128-bit division.
fn remainder(value: f64, divisor: f64) -> f64 {
    value - divisor * (value / divisor).floor()
}
