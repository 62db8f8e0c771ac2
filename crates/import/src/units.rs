//! Converts the times and durations that tools write to microseconds.
//!
//! Invariant: negative and infinite values, and values above [`MAX_LATENCY_US`], are rejected.

pub use fwit_run_file::timestamp::{format_rfc3339, parse_rfc3339_to_epoch_us};

/// A unit in which a tool writes times.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TimeUnit {
    /// As shown to the user.
    pub name: &'static str,
    pub length_us: f64,
}

pub(crate) const SECONDS: TimeUnit = TimeUnit { name: "s", length_us: 1e6 };
pub(crate) const MILLISECONDS: TimeUnit = TimeUnit { name: "ms", length_us: 1e3 };
pub(crate) const MICROSECONDS: TimeUnit = TimeUnit { name: "µs", length_us: 1.0 };
pub(crate) const NANOSECONDS: TimeUnit = TimeUnit { name: "ns", length_us: 1e-3 };

/// Longest accepted run, s: a year.
pub(crate) const MAX_DURATION_S: f64 = 366.0 * 86_400.0;
/// One week.
pub(crate) const MAX_LATENCY_US: f64 = 7.0 * 86_400.0 * 1e6;

/// Converts a duration to whole µs. `unit_us` is the value's unit in µs. Returns `None` if the
/// value is invalid.
pub(crate) fn to_micros(value: f64, unit_us: f64) -> Option<u64> {
    let us = value * unit_us;
    (us.is_finite() && (0.0..=MAX_LATENCY_US).contains(&us)).then_some(us.round() as u64)
}

pub(crate) fn secs_to_micros(s: f64) -> Option<u64> {
    to_micros(s, 1e6)
}

pub(crate) fn millis_to_micros(ms: f64) -> Option<u64> {
    to_micros(ms, 1e3)
}

pub(crate) fn nanos_to_micros(ns: f64) -> Option<u64> {
    to_micros(ns, 1e-3)
}

/// A duration as Go prints it (`1h2m3.5s`, `535.11µs`, `12ms`), in µs.
pub(crate) fn parse_go_duration_us(text: &str) -> Option<f64> {
    // Text that was normalized has the Greek letter in place of the micro sign.
    let duration = fwit_plan::plan::duration::parse_duration_with_unit(&text.replace('μ', "µ"));
    duration
        .map(|duration| duration.as_nanos() as f64 / 1e3)
        .or((text.trim() == "0").then_some(0.0))
}

/// Converts seconds since 1970 (with a fraction) to µs, if the time is between 1970 and 2200.
pub(crate) fn epoch_secs_to_micros(s: f64) -> Option<i64> {
    (s.is_finite() && (0.0..7.3e9).contains(&s)).then_some((s * 1e6) as i64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_as_go_writes_them() {
        for (text, us) in [
            ("1h2m3.5s", 3_723_500_000.0),
            ("535.11µs", 535.11),
            ("12.48ms", 12_480.0),
            ("1.2s", 1_200_000.0),
            ("800ns", 0.8),
            ("0", 0.0),
            ("0s", 0.0),
        ] {
            let read = parse_go_duration_us(text).unwrap();
            assert!((read - us).abs() < 1e-6, "{text}: {read}");
        }
        for text in ["", "12", "ms", "1x", "-1s", "1..2s", "n/a", "é"] {
            assert_eq!(parse_go_duration_us(text), None, "{text}");
        }
    }

    #[test]
    fn converts_valid_times_and_rejects_invalid_ones() {
        assert_eq!(epoch_secs_to_micros(1_793_613_601.5), Some(1_793_613_601_500_000));
        assert_eq!(
            (
                epoch_secs_to_micros(-1.0),
                epoch_secs_to_micros(f64::NAN),
                epoch_secs_to_micros(1e30)
            ),
            (None, None, None)
        );
        assert_eq!(
            (millis_to_micros(-1.0), secs_to_micros(f64::INFINITY), nanos_to_micros(1_500.0)),
            (None, None, Some(2))
        );
    }
}
