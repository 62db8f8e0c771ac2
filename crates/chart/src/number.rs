//! Formats the values of a chart. The kind of value determines its unit.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

use crate::scale::ScaleKind;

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
            Self::Date => format_date_time(v),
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

/// A multiple of a quantity's base unit.
#[derive(Clone, Copy)]
struct ScaledUnit {
    /// Its size in base units.
    divisor: f64,
    symbol: &'static str,
}

impl ScaledUnit {
    fn for_latency(micros: f64) -> Self {
        match micros.abs() {
            ..1e3 => Self { divisor: 1.0, symbol: "µs" },
            1e3..1e6 => Self { divisor: 1e3, symbol: "ms" },
            _ => Self { divisor: 1e6, symbol: "s" },
        }
    }

    /// The symbol is only an SI prefix, and empty for small values.
    fn for_count(value: f64) -> Self {
        match value.abs() {
            ..1e3 => Self { divisor: 1.0, symbol: "" },
            1e3..1e6 => Self { divisor: 1e3, symbol: "k" },
            1e6..1e9 => Self { divisor: 1e6, symbol: "M" },
            _ => Self { divisor: 1e9, symbol: "G" },
        }
    }
}

const DAY_S: f64 = 86_400.0;
/// A date axis that is longer has years in its labels.
const MAX_SPAN_WITHOUT_YEAR_S: f64 = 300.0 * DAY_S;
/// Keeps a tick such as 999.999… from missing the next larger unit through a rounding error.
const ROUNDING_ALLOWANCE: f64 = 1.0 + 1e-9;
/// If an axis reaches this count or rate, its labels have an SI prefix.
const MIN_PREFIXED_COUNT: f64 = 10_000.0;

/// The format of all labels of an axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct TickFormat {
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
            LabelStyle::Date { time, year } => format_date_tick(v, time, year),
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

const HOUR_S: f64 = 3600.0;

/// Seconds as `m:ss`, or as `h:mm:ss` if `show_hours` is set. `decimals`: number of decimals of the
/// seconds.
fn format_minutes_and_seconds(seconds: f64, decimals: usize, show_hours: bool) -> String {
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

const MONTH_ABBREVIATIONS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Converts seconds since 1970 in the user's time zone. The functions below format it themselves,
/// because `strftime` would enlarge the page's download.
fn to_date_time(epoch_s: f64) -> DateTime {
    Offset::UTC.to_datetime(Timestamp::from_second(epoch_s.floor() as i64).unwrap_or_default())
}

/// Date and time to the minute: `2026-12-18 14:03`.
fn format_date_time(epoch_s: f64) -> String {
    let at = to_date_time(epoch_s);
    format!("{}-{:02}-{:02} {:02}:{:02}", at.year(), at.month(), at.day(), at.hour(), at.minute())
}

/// The label of a tick: `18 Dec`. It has the year if the axis is long, and the time if ticks are
/// less than a day apart.
fn format_date_tick(epoch_s: f64, with_time: bool, with_year: bool) -> String {
    let at = to_date_time(epoch_s);
    let mut label = format!("{} {}", at.day(), MONTH_ABBREVIATIONS[at.month() as usize - 1]);
    if with_year {
        label += &format!(" {}", at.year());
    }
    if with_time {
        label += &format!(" {}:{:02}", at.hour(), at.minute());
    }
    label
}

/// The change from one value to another: `−85 %`, or `12×` from three times on.
pub fn format_change(before: f64, after: f64) -> String {
    let ratio = if before == after { 1.0 } else { after / before };
    let percent = (100.0 * (ratio - 1.0)).round();
    match ratio {
        _ if !ratio.is_finite() => "–".into(),
        10.0.. => format!("{}×", format_fixed(ratio, 0)),
        3.0.. => format!("{}×", format_fixed(ratio, 1)),
        _ if percent > 0.0 => format!("+{percent} %"),
        _ => format!("{} %", format_fixed(percent, 0)),
    }
}

const MINUS: char = '\u{2212}';

/// Formats `v` with this number of decimals and a Unicode minus sign, never as "−0". From five
/// digits on, thousands are separated by a narrow space, as in tables.
pub fn format_fixed(v: f64, decimals: usize) -> String {
    if !v.is_finite() {
        return "–".to_owned();
    }
    let digits = format!("{:.decimals$}", v.abs());
    let (whole, part) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let mut out = String::with_capacity(digits.len() + 4);
    if v < 0.0 && digits.bytes().any(|b| (b'1'..=b'9').contains(&b)) {
        out.push(MINUS);
    }
    for (i, c) in whole.chars().enumerate() {
        if i > 0 && whole.len() > 4 && (whole.len() - i).is_multiple_of(3) {
            out.push('\u{202f}');
        }
        out.push(c);
    }
    out + part
}

/// Number of decimals that show `v` with this number of significant digits, at most 6.
fn decimals_for_significant_digits(v: f64, digits: i32) -> usize {
    if v == 0.0 || !v.is_finite() {
        return 0;
    }
    (digits - 1 - v.abs().log10().floor() as i32).clamp(0, 6) as usize
}

/// `v` rounded to three significant digits, so that 999.6 becomes 1000 before a unit is chosen.
fn round_to_three_digits(v: f64) -> f64 {
    if v == 0.0 || !v.is_finite() {
        return v;
    }
    let p = 10f64.powi(2 - v.abs().log10().floor() as i32);
    if p.is_finite() && p > 0.0 { (v * p).round() / p } else { v }
}

fn format_three_digits(v: f64) -> String {
    let v = round_to_three_digits(v);
    format_fixed(v, decimals_for_significant_digits(v, 3))
}

/// `number` must have a decimal point: `1.500` becomes `1.5`, and `2.00` becomes `2`.
pub(crate) fn trim_trailing_zeros(number: &str) -> &str {
    number.trim_end_matches('0').trim_end_matches('.')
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

    #[test]
    fn formats_timestamps_as_calendar_dates() {
        for (seconds, expected) in [
            (0.0, "1970-01-01 00:00"),
            (951_782_399.0, "2000-02-28 23:59"),
            (951_782_400.0, "2000-02-29 00:00"),
            (1_797_602_580.0, "2026-12-18 14:03"),
            (-60.0, "1969-12-31 23:59"),
        ] {
            assert_eq!(format_date_time(seconds), expected);
        }
        assert_eq!(format_date_tick(1_797_602_580.0, true, false), "18 Dec 14:03");
        assert_eq!(format_date_tick(1_797_552_000.0, false, true), "18 Dec 2026");
    }

    #[test]
    fn fixed_format_uses_unicode_minus_and_no_negative_zero() {
        assert_eq!(format_fixed(-0.001, 2), "0.00");
        assert_eq!(format_fixed(-1_234.5, 1), "\u{2212}1234.5");
        assert_eq!(format_fixed(999.0, 0), "999");
    }
}
