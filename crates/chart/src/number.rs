//! Formats the values of a chart. The kind of value determines its unit.

mod change;
mod decimal;
mod tick_format;
mod time;
mod unit;

pub use change::format_change;
pub use decimal::format_fixed;
pub(crate) use decimal::trim_trailing_zeros;
pub use tick_format::TickFormat;
pub use time::{format_run_time, format_time_range};

use self::decimal::{format_three_digits, round_to_three_digits};
use self::time::format_minutes_and_seconds;
use self::unit::ScaledUnit;
use crate::date;

/// The kind of value on an axis, and the unit of its `f64`s.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AxisQuantity {
    /// A latency in microseconds.
    Micros,
    /// Time since a start in seconds.
    Elapsed,
    /// A date and time: seconds since 1970 in the user's time zone.
    Date,
    /// Events per second.
    PerSecond,
    /// A number of things.
    Count,
    /// A fraction from 0 to 1, shown in percent.
    Fraction,
    /// A relative change, 0 for none, shown in percent with its sign.
    Change,
    /// A percentile rank, 0 to below 1.
    Rank,
    /// A number without a unit.
    Plain,
}

/// A percentile rank in percent, without trailing zeros: 0.999 is `99.9%`.
fn format_percentile_rank(p: f64) -> String {
    let text = format!("{:.6}", p * 100.0);
    format!("{}%", trim_trailing_zeros(&text))
}

impl AxisQuantity {
    /// One value with its unit, in three significant digits: `12.3 ms`, `1.20k/s`, `1:05`, `+4.20
    /// %`.
    pub fn format_value(self, v: f64) -> String {
        if !v.is_finite() {
            return "–".to_owned();
        }
        match self {
            Self::Micros => {
                let ScaledUnit { divisor, symbol } =
                    ScaledUnit::for_latency(round_to_three_digits(v));
                format!("{} {symbol}", format_three_digits(v / divisor))
            }
            // The limits are just below a minute and an hour, because the seconds are rounded.
            Self::Elapsed if v.abs() < 59.95 => {
                let text = format!("{:.2}", v.abs());
                let text = trim_trailing_zeros(&text);
                let sign = if v < 0.0 && text != "0" { "\u{2212}" } else { "" };
                format!("{sign}{text} s")
            }
            Self::Elapsed => format_minutes_and_seconds(v, 0, v.abs() >= 3599.5),
            Self::Date => date::format_date_time(v),
            Self::PerSecond => {
                let ScaledUnit { divisor, symbol } =
                    ScaledUnit::for_count(round_to_three_digits(v));
                format!("{}{symbol}/s", format_three_digits(v / divisor))
            }
            Self::Count => format_fixed(v, if v.fract() == 0.0 { 0 } else { 1 }),
            Self::Fraction => format!("{} %", format_three_digits(v * 100.0)),
            Self::Change if v.abs() < 0.000_5 => "0 %".into(),
            Self::Change if v > 0.0 => format!("+{} %", format_three_digits(v * 100.0)),
            Self::Change => format!("{} %", format_three_digits(v * 100.0)),
            Self::Rank => format_percentile_rank(v),
            Self::Plain => format_three_digits(v),
        }
    }

    /// A value, and its interval if both ends are finite: `12.3 ms (11.9 ms to 12.8 ms)`.
    pub(crate) fn format_with_interval(self, value: f64, interval: Option<[f64; 2]>) -> String {
        let value = self.format_value(value);
        match interval {
            Some([low, high]) if low.is_finite() && high.is_finite() => {
                format!("{value} ({} to {})", self.format_value(low), self.format_value(high))
            }
            _ => value,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_values_with_a_suitable_unit() {
        for (q, v, expected) in [
            (AxisQuantity::Micros, 850.0, "850 µs"),
            (AxisQuantity::Micros, 999.6, "1.00 ms"),
            (AxisQuantity::Micros, 12_345.0, "12.3 ms"),
            (AxisQuantity::Micros, 999_700.0, "1.00 s"),
            (AxisQuantity::Micros, 0.0, "0 µs"),
            (AxisQuantity::PerSecond, 1_234.0, "1.23k/s"),
            (AxisQuantity::PerSecond, 12.0, "12.0/s"),
            (AxisQuantity::Count, 1_234_567.0, "1\u{202f}234\u{202f}567"),
            (AxisQuantity::Elapsed, 12.5, "12.5 s"),
            (AxisQuantity::Elapsed, 65.0, "1:05"),
            (AxisQuantity::Elapsed, 3_725.0, "1:02:05"),
            (AxisQuantity::Change, -0.123, "\u{2212}12.3 %"),
            (AxisQuantity::Change, 0.05, "+5.00 %"),
            (AxisQuantity::Rank, 0.999, "99.9%"),
            (AxisQuantity::Rank, 0.5, "50%"),
            (AxisQuantity::Micros, f64::NAN, "–"),
        ] {
            assert_eq!(q.format_value(v), expected);
        }
    }
}
