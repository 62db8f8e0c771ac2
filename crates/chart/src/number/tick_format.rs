//! Formats the labels of an axis, which all have the same unit and number of decimals.

use super::decimal::{decimals_for_significant_digits, format_fixed, trim_trailing_zeros};
use super::time::{HOUR_S, format_minutes_and_seconds};
use super::unit::ScaledUnit;
use super::{AxisQuantity, format_percentile_rank};
use crate::date;
use crate::scale::ScaleKind;

const DAY_S: f64 = 86_400.0;
/// A date axis that is longer has years in its labels.
const MAX_SPAN_WITHOUT_YEAR_S: f64 = 300.0 * DAY_S;
/// Keeps a tick such as 999.999… from missing the next larger unit through a rounding error.
const ROUNDING_ALLOWANCE: f64 = 1.0 + 1e-9;
/// If an axis reaches this count or rate, its labels have an SI prefix.
const MIN_PREFIXED_COUNT: f64 = 10_000.0;

/// The format of all labels of an axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TickFormat {
    quantity: AxisQuantity,
    divisor: f64,
    decimals: usize,
    suffix: &'static str,
    unit: &'static str,
    style: LabelStyle,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum LabelStyle {
    /// Numbers. The last one is followed by the unit.
    Number,
    /// Minutes and seconds, or with hours.
    Clock { hours: bool },
    /// Days, with the time or the year if needed.
    Date { time: bool, year: bool },
    /// Each label has its own unit: for log axes.
    UnitPerLabel,
}

impl TickFormat {
    /// The format for ticks that are `step` apart (0 if the spacing varies) on an axis from `low`
    /// to `high`.
    pub fn new(quantity: AxisQuantity, kind: ScaleKind, [low, high]: [f64; 2], step: f64) -> Self {
        let max_abs = low.abs().max(high.abs());
        let mut n = Self {
            quantity,
            divisor: 1.0,
            decimals: 0,
            suffix: "",
            unit: "",
            style: LabelStyle::Number,
        };
        if kind != ScaleKind::Linear {
            n.style = LabelStyle::UnitPerLabel;
            return n;
        }
        match quantity {
            AxisQuantity::Micros => {
                ScaledUnit { divisor: n.divisor, symbol: n.unit } =
                    ScaledUnit::for_latency(max_abs);
            }
            AxisQuantity::PerSecond if max_abs < MIN_PREFIXED_COUNT => n.unit = "/s",
            AxisQuantity::PerSecond => {
                n.unit = "/s";
                ScaledUnit { divisor: n.divisor, symbol: n.suffix } =
                    ScaledUnit::for_count(max_abs);
            }
            AxisQuantity::Count if max_abs >= MIN_PREFIXED_COUNT => {
                ScaledUnit { divisor: n.divisor, symbol: n.suffix } =
                    ScaledUnit::for_count(max_abs);
            }
            AxisQuantity::Fraction | AxisQuantity::Change => (n.divisor, n.unit) = (0.01, "%"),
            AxisQuantity::Rank => (n.divisor, n.suffix) = (0.01, "%"),
            AxisQuantity::Elapsed if max_abs > 60.0 => {
                n.style = LabelStyle::Clock { hours: max_abs >= HOUR_S };
            }
            AxisQuantity::Elapsed => n.unit = "s",
            AxisQuantity::Date => {
                n.style = LabelStyle::Date {
                    time: step < DAY_S,
                    year: high - low > MAX_SPAN_WITHOUT_YEAR_S,
                };
            }
            AxisQuantity::Count | AxisQuantity::Plain => {}
        }
        n.decimals = decimals_for_step(step / n.divisor);
        n
    }

    /// The unit for the last label. Empty if the labels have it, or if there is none.
    pub fn unit(&self) -> &'static str {
        self.unit
    }

    /// The label of a tick at `v`.
    pub fn format_tick(&self, v: f64) -> String {
        match self.style {
            LabelStyle::Number if v == 0.0 => "0".to_owned(),
            LabelStyle::Number => {
                let sign = if self.quantity == AxisQuantity::Change && v > 0.0 { "+" } else { "" };
                format!("{sign}{}{}", format_fixed(v / self.divisor, self.decimals), self.suffix)
            }
            LabelStyle::Clock { hours } => format_minutes_and_seconds(v, self.decimals, hours),
            LabelStyle::Date { time, year } => date::format_date_tick(v, time, year),
            LabelStyle::UnitPerLabel => format_with_own_unit(self.quantity, v),
        }
    }
}

/// Number of decimals needed to distinguish ticks that are `step` apart.
fn decimals_for_step(step: f64) -> usize {
    if step <= 0.0 || !step.is_finite() {
        return 0;
    }
    // A step of 2.5 or 0.25 needs one digit more than its magnitude.
    let first = (-step.log10().floor()).clamp(0.0, 9.0) as usize;
    (first..=9)
        .find(|&d| {
            let s = step * 10f64.powi(d as i32);
            (s - s.round()).abs() < 1e-6 * s.abs().max(1.0)
        })
        .unwrap_or(first)
}

/// A round value with its own unit, without trailing zeros: `200 µs`, `1.5 s`, `20k`.
fn format_with_own_unit(quantity: AxisQuantity, v: f64) -> String {
    let short = |v: f64| {
        let d = decimals_for_significant_digits(v, 4);
        let text = format_fixed(v, d);
        if d > 0 { trim_trailing_zeros(&text).to_owned() } else { text }
    };
    match quantity {
        AxisQuantity::Micros => {
            let ScaledUnit { divisor, symbol } = ScaledUnit::for_latency(v * ROUNDING_ALLOWANCE);
            format!("{} {symbol}", short(v / divisor))
        }
        AxisQuantity::PerSecond | AxisQuantity::Count | AxisQuantity::Plain => {
            let ScaledUnit { divisor, symbol } = ScaledUnit::for_count(v * ROUNDING_ALLOWANCE);
            let per = if quantity == AxisQuantity::PerSecond { "/s" } else { "" };
            format!("{}{symbol}{per}", short(v / divisor))
        }
        AxisQuantity::Fraction => format!("{} %", short(v * 100.0)),
        AxisQuantity::Rank => format_percentile_rank(v),
        AxisQuantity::Elapsed if v < 60.0 => format_with_own_unit(AxisQuantity::Micros, v * 1e6),
        AxisQuantity::Change | AxisQuantity::Elapsed | AxisQuantity::Date => {
            quantity.format_value(v)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_axis_has_one_unit_for_all_its_labels() {
        let n = TickFormat::new(AxisQuantity::Micros, ScaleKind::Linear, [0.0, 2_500.0], 500.0);
        assert_eq!(
            (n.format_tick(0.0), n.format_tick(500.0), n.unit()),
            ("0".into(), "0.5".into(), "ms")
        );
        let n =
            TickFormat::new(AxisQuantity::PerSecond, ScaleKind::Linear, [0.0, 40_000.0], 10_000.0);
        assert_eq!((n.format_tick(20_000.0), n.unit()), ("20k".into(), "/s"));
        let n = TickFormat::new(AxisQuantity::Elapsed, ScaleKind::Linear, [0.0, 600.0], 30.0);
        assert_eq!((n.format_tick(90.0), n.unit()), ("1:30".into(), ""));
        let n = TickFormat::new(AxisQuantity::Elapsed, ScaleKind::Linear, [61.0, 62.0], 0.5);
        assert_eq!(n.format_tick(61.5), "1:01.5");
        let n = TickFormat::new(AxisQuantity::Count, ScaleKind::Linear, [0.0, 3.0], 0.25);
        assert_eq!(n.format_tick(0.25), "0.25");
    }

    #[test]
    fn labels_of_a_log_axis_carry_their_own_unit() {
        let n = TickFormat::new(AxisQuantity::Micros, ScaleKind::Log, [10.0, 1e7], 0.0);
        let labels: Vec<_> = [100.0, 1e3, 2e4, 1e6].map(|v| n.format_tick(v)).into();
        assert_eq!(labels, ["100 µs", "1 ms", "20 ms", "1 s"]);
    }
}
