//! The duration newtype that public signatures use instead of bare numbers.
//!
//! Durations and instants are always whole microseconds. Milliseconds appear only in display text,
//! plan files and JavaScript timers.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};

use serde::{Deserialize, Serialize};

use super::numbers::format_three_significant_digits;

/// A duration, or an instant counted from the start of a clock, in microseconds.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Micros(pub u64);

impl Micros {
    pub const ZERO: Micros = Micros(0);
    /// The latest instant that can be represented.
    pub const MAX: Micros = Micros(u64::MAX);

    /// From milliseconds, the unit of plans and JavaScript timers. Negative values and NaN give
    /// zero.
    pub fn from_millis(ms: f64) -> Micros {
        // `as` saturates: NaN and negative values become 0, infinity becomes the maximum.
        Micros(round_half_up(ms * 1_000.0))
    }

    /// From seconds. Negative values and NaN give zero.
    pub fn from_secs(s: f64) -> Micros {
        Micros(round_half_up(s * 1_000_000.0))
    }

    /// In milliseconds.
    pub fn as_millis(self) -> f64 {
        self.0 as f64 / 1_000.0
    }

    /// In seconds.
    pub fn as_secs(self) -> f64 {
        self.0 as f64 / 1_000_000.0
    }

    /// The time from `earlier` to this instant, or zero if `earlier` is later.
    pub fn since(self, earlier: Micros) -> Micros {
        Micros(self.0.saturating_sub(earlier.0))
    }
}

impl Add for Micros {
    type Output = Micros;
    fn add(self, other: Micros) -> Micros {
        Micros(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Micros {
    fn add_assign(&mut self, other: Micros) {
        *self = *self + other;
    }
}

impl Sub for Micros {
    type Output = Micros;
    /// Saturates at zero: two readings of a coarse clock may come out of order by a tick.
    fn sub(self, other: Micros) -> Micros {
        self.since(other)
    }
}

/// Rounds half up. wasm has no instruction for this, and `f64::round` is a function call.
fn round_half_up(value: f64) -> u64 {
    let below = value as u64;
    below.saturating_add(u64::from(value - below as f64 >= 0.5))
}

/// A planned duration, without decimals that are zero.
pub fn format_planned_duration(t: Micros) -> String {
    t.to_string().replace(".00 ", " ").replace(".0 ", " ")
}

/// Three significant digits in the unit a reader expects: `870 µs`, `12.3 ms`, `1.25 s`, `2 min 5
/// s`.
impl fmt::Display for Micros {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let us = self.0 as f64;
        // Just below a second and a minute, three digits would round up to `1000 ms` and `60.0 s`.
        if self.0 < 1_000 {
            write!(f, "{} µs", self.0)
        } else if us < 999_500.0 {
            write!(f, "{} ms", format_three_significant_digits(us / 1e3))
        } else if us < 59_950_000.0 {
            write!(f, "{} s", format_three_significant_digits(us / 1e6))
        } else {
            let whole = (us / 1e6).round() as u64;
            let hours = whole / 3_600;
            let minutes = whole / 60 % 60;
            let seconds = whole % 60;
            match (hours, minutes, seconds) {
                (0, m, 0) => write!(f, "{m} min"),
                (0, m, s) => write!(f, "{m} min {s} s"),
                (h, 0, _) => write!(f, "{h} h"),
                (h, m, _) => write!(f, "{h} h {m} min"),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_durations_in_readable_units() {
        for (us, text) in [
            (0, "0 µs"),
            (870, "870 µs"),
            (1_000, "1.00 ms"),
            (12_345, "12.3 ms"),
            (999_400, "999 ms"),
            (999_600, "1.00 s"),
            (59_940_000, "59.9 s"),
            (60_000_000, "1 min"),
            (125_000_000, "2 min 5 s"),
            (3_600_000_000, "1 h"),
            (3_720_000_000, "1 h 2 min"),
        ] {
            assert_eq!(Micros(us).to_string(), text);
        }
    }

    #[test]
    fn conversions_never_wrap() {
        assert_eq!(Micros::from_millis(-1.0), Micros::ZERO);
        for us in
            [0.0, 0.499_999_999_999_999_94, 0.5, 1.5, 2.499, 4_503_599_627_370_497.5, 9.1e18, -0.5]
        {
            assert_eq!(Micros::from_millis(us / 1e3).0, (us / 1e3 * 1e3).round() as u64);
        }
        assert_eq!(Micros::from_millis(f64::NAN), Micros::ZERO);
        assert_eq!(Micros::from_secs(f64::INFINITY), Micros::MAX);
        assert_eq!(Micros(3) - Micros(5), Micros::ZERO);
        assert_eq!(Micros::MAX + Micros(1), Micros::MAX);
    }
}
