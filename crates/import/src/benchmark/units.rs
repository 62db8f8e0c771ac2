//! Parses numbers, durations and the units of rates in a benchmark's output.

const MINUTE_US: f64 = 6e7;

/// Units of time, in µs.
const TIME_UNITS_US: [(&[&str], f64); 6] = [
    (&["ns", "nsec", "nanoseconds"], 1e-3),
    (&["us", "µs", "μs", "usec", "usecs", "micros", "microsecond", "microseconds"], 1.0),
    (&["ms", "msec", "msecs", "millis", "millisecond", "milliseconds"], 1e3),
    (&["s", "sec", "secs", "second", "seconds"], 1e6),
    (&["min", "mins", "minute", "minutes"], MINUTE_US),
    (&["h", "hr", "hour", "hours"], 60.0 * MINUTE_US),
];

/// Prefixes of rates. Tools choose them by the value, so they may change from period to period.
const RATE_PREFIXES: [(&str, f64); 3] = [("k", 1e3), ("m", 1e6), ("g", 1e9)];

/// What the comma in a number's text means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommaUse {
    /// There is none, or it separates thousands.
    None,
    Decimal,
    /// `1,900` was read as 1900, but may be 1.9.
    Ambiguous,
}

/// Parses a non-negative number with either a point or a comma as the decimal separator.
pub fn parse_number(text: &str) -> Option<(f64, CommaUse)> {
    let text = text.trim();
    let groups: Vec<&str> = text.split(',').collect();
    let (plain, comma) = match groups[..] {
        [_] => (text.to_owned(), CommaUse::None),
        // `1.234,5`
        [whole, _] if whole.contains('.') => {
            (text.replace('.', "").replace(',', "."), CommaUse::Decimal)
        }
        [_, rest] if rest.contains('.') => (text.replace(',', ""), CommaUse::None),
        [whole, rest] if rest.len() == 3 && whole.len() <= 3 && !whole.starts_with('0') => {
            (text.replace(',', ""), CommaUse::Ambiguous)
        }
        [_, _] => (text.replace(',', "."), CommaUse::Decimal),
        _ => (text.replace(',', ""), CommaUse::None),
    };
    let value: f64 = plain.parse().ok()?;
    (value == 0.0 || (1e-50..1e50).contains(&value)).then_some((value.abs(), comma))
}

/// The length of a unit of time, µs.
pub fn time_unit_us(word: &str) -> Option<f64> {
    TIME_UNITS_US.iter().find(|(names, _)| names.contains(&word)).map(|(_, us)| *us)
}

/// The word at the start of a text, after blanks and brackets, and the text after that word.
pub fn split_first_word(text: &str) -> (&str, &str) {
    let text = text.trim_start_matches([' ', '\t', '[', '(']);
    text.split_at(text.find(|c: char| !c.is_alphabetic()).unwrap_or(text.len()))
}

/// The duration that begins with `value`, in µs. `rest` is the text after the value, in lower case:
/// `ms`, or `min 5s` and `m5.2s` for a duration with several parts.
pub fn parse_duration_us(value: f64, rest: &str) -> Option<f64> {
    let (word, rest) = split_first_word(rest);
    let smaller = |limit: f64| {
        let rest = rest.trim_start();
        let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.' && c != ',')?;
        let (value, _) = parse_number(&rest[..end])?;
        parse_duration_us(value, &rest[end..]).filter(|us| *us <= limit)
    };
    match time_unit_us(word) {
        // Only minutes and hours have further parts. This also bounds the recursion.
        Some(unit) if unit >= MINUTE_US && rest.len() < MAX_DURATION_CHARS => {
            Some(value * unit + smaller(unit).unwrap_or_default())
        }
        Some(unit) => Some(value * unit),
        // Alone, `m` is a prefix.
        None if word == "m" && rest.len() < MAX_DURATION_CHARS => {
            Some(value * MINUTE_US + smaller(MINUTE_US)?)
        }
        None => None,
    }
}

/// A longer text after a unit is not searched for further parts of a duration.
const MAX_DURATION_CHARS: usize = 200;

/// `1:05` or `1:02:05.5` in µs. `value` is the first part, and `rest` begins with the colon.
pub fn parse_clock_duration_us(value: f64, rest: &str) -> Option<f64> {
    let parts = rest.strip_prefix(':')?.split_whitespace().next()?.split(':').take(2);
    let mut parts = parts.map(|part| Some(parse_number(part)?.0));
    parts.try_fold(value, |sum, part| Some(sum * 60.0 + part?)).map(|seconds| seconds * 1e6)
}

/// The factor of `k`, `MB`, `GiB` or `Mops`, in lower case; 1 for other words.
pub fn unit_prefix_factor(word: &str) -> f64 {
    let factor =
        RATE_PREFIXES.iter().find_map(|(prefix, factor)| match word.strip_prefix(prefix)? {
            "" | "b" | "ops" | "req" | "bytes" => Some(*factor),
            "ib" => Some(1024_f64.powf(factor.log10() / 3.0)),
            _ => None,
        });
    factor.unwrap_or(1.0)
}

/// The factor that converts a rate to one per second: 1,000 for `ops/ms`. `None` if the text, which
/// is in lower case, names no rate.
pub fn per_second_factor(text: &str) -> Option<f64> {
    let mut divisors = text.split('/').skip(1).chain(text.split("per ").skip(1));
    if let Some(us) = divisors.find_map(|rest| time_unit_us(split_first_word(rest).0)) {
        return Some(1e6 / us);
    }
    let mut tokens = text.split(|c: char| !c.is_alphanumeric());
    tokens.any(|word| ["rps", "qps", "tps", "iops", "throughput"].contains(&word)).then_some(1.0)
}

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
