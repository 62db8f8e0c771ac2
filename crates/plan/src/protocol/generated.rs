//! Generated values of templates: `${uuid}`, `${int(1,100)}`, `${now(+1h)}` and others.

use fwit_quantities::units::parse_decimal;

/// A text of this length is too random to occur in an existing record.
const MIN_UNIQUE_TEXT_CHARS: i64 = 12;
/// The length of a UUID. Integers, times and most floats are shorter.
const UUID_CHARS: u64 = 36;
const TEXT_ALPHABET: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/// 64 random bits fill the longest one.
const UNIQUE_CHARS: std::ops::RangeInclusive<usize> = 10..=12;
const UNIQUE_RADIX: u32 = 36;
/// Maximum length of a generated text.
const MAX_TEXT_CHARS: i64 = 16 * 1024 * 1024;
/// Maximum offset of a time: 1,000 years, in milliseconds.
const MAX_OFFSET_MS: f64 = 3.2e13;
/// An `f64` has no more significant digits.
const MAX_DECIMALS: usize = 17;

/// A value that is generated for each request. Ranges include both ends.
#[derive(Clone, Debug, PartialEq)]
pub enum GeneratedValue {
    /// A random UUID of version 4.
    Uuid,
    /// Lower-case letters and digits. Like a UUID, it differs between runs with the same seed.
    Unique {
        chars: usize,
    },
    Integer {
        min: i64,
        max: i64,
    },
    Float {
        min: f64,
        max: f64,
        decimals: Option<usize>,
    },
    Choice(Vec<String>),
    /// Random letters and digits.
    Text {
        min_chars: i64,
        max_chars: i64,
    },
    Now {
        offset_ms: i64,
        format: TimeFormat,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeFormat {
    Rfc3339,
    UnixSeconds,
    UnixMilliseconds,
}

impl GeneratedValue {
    /// Whether it is too random to occur in an existing record.
    pub fn is_unique(&self) -> bool {
        matches!(
            self,
            GeneratedValue::Uuid
                | GeneratedValue::Unique { .. }
                | GeneratedValue::Text { min_chars: MIN_UNIQUE_TEXT_CHARS.., .. }
        )
    }

    pub fn is_new_in_each_run(&self) -> bool {
        matches!(self, GeneratedValue::Uuid | GeneratedValue::Unique { .. })
    }

    /// Whether JSON has it as a number.
    pub(super) fn is_number(&self) -> bool {
        match self {
            GeneratedValue::Integer { .. } | GeneratedValue::Float { .. } => true,
            GeneratedValue::Now { format, .. } => *format != TimeFormat::Rfc3339,
            _ => false,
        }
    }

    /// An upper bound of its usual length, bytes.
    pub(super) fn max_length(&self) -> u64 {
        match self {
            GeneratedValue::Text { max_chars, .. } => max_chars.unsigned_abs(),
            GeneratedValue::Choice(options) => {
                options.iter().map(String::len).max().unwrap_or_default() as u64
            }
            GeneratedValue::Float { min, max, .. } => {
                (min.abs().max(max.abs()).to_string().len() as u64).max(UUID_CHARS)
            }
            _ => UUID_CHARS,
        }
    }

    /// `random_bits` returns 64 random bits per call.
    pub fn generate(&self, random_bits: &dyn Fn() -> u64, unix_time_ms: i64) -> String {
        let between = |min: i64, max: i64| {
            let count = u128::from(max.abs_diff(min)) + 1;
            min.wrapping_add_unsigned(((u128::from(random_bits()) * count) >> 64) as u64)
        };
        match self {
            GeneratedValue::Uuid => {
                // RFC 9562: four bits are the version, and two the variant.
                let high = random_bits() & !0xf000 | 0x4000;
                let low = random_bits() >> 2 | 1 << 63;
                let mut text = format!("{high:016x}{low:016x}");
                [20, 16, 12, 8].into_iter().for_each(|at| text.insert(at, '-'));
                text
            }
            GeneratedValue::Unique { chars } => {
                let radix = u64::from(UNIQUE_RADIX);
                let rests = std::iter::successors(Some(random_bits()), |rest| Some(rest / radix));
                rests
                    .take(*chars)
                    .filter_map(|rest| char::from_digit((rest % radix) as u32, UNIQUE_RADIX))
                    .collect()
            }
            GeneratedValue::Integer { min, max } => between(*min, *max).to_string(),
            GeneratedValue::Float { min, max, decimals } => {
                // Uniform from 0 to 1, with the 53 bits that an `f64` has.
                let unit = (random_bits() >> 11) as f64 / (1_u64 << 53) as f64;
                let value = min + unit * (max - min);
                decimals.map_or_else(|| value.to_string(), |decimals| format!("{value:.decimals$}"))
            }
            GeneratedValue::Choice(options) => {
                let index = between(0, options.len() as i64 - 1) as usize;
                options.get(index).cloned().unwrap_or_default()
            }
            GeneratedValue::Text { min_chars, max_chars } => {
                let length = between(*min_chars, *max_chars);
                let last = TEXT_ALPHABET.len() as i64 - 1;
                (0..length).map(|_| char::from(TEXT_ALPHABET[between(0, last) as usize])).collect()
            }
            GeneratedValue::Now { offset_ms, format } => {
                let ms = unix_time_ms.saturating_add(*offset_ms);
                match format {
                    TimeFormat::Rfc3339 => {
                        format!("{:.3}", jiff::Timestamp::from_millisecond(ms).unwrap_or_default())
                    }
                    TimeFormat::UnixSeconds => ms.div_euclid(1000).to_string(),
                    TimeFormat::UnixMilliseconds => ms.to_string(),
                }
            }
        }
    }

    /// Parses a placeholder's text, such as `int(1,100)`. `None` if it names no generator.
    pub(super) fn parse(text: &str) -> Option<Result<GeneratedValue, String>> {
        let call = text.strip_suffix(')').and_then(|text| text.split_once('('));
        let (name, list) = call.unwrap_or((text, ""));
        let arguments: Vec<&str> = if list.trim().is_empty() {
            Vec::new()
        } else {
            list.split(',').map(str::trim).collect()
        };
        let time = |format| {
            (
                parse_time(&arguments, format),
                "${now}, or with an offset in s, m, h or d: ${now(-30m)}",
            )
        };
        let (parsed, usage) = match name.trim() {
            "uuid" => (arguments.is_empty().then_some(GeneratedValue::Uuid), "${uuid}"),
            // Without parentheses, it may be the name of a captured value.
            "unique" if call.is_some() => {
                let chars = list.trim().parse().ok().filter(|chars| UNIQUE_CHARS.contains(chars));
                (
                    chars.map(|chars| GeneratedValue::Unique { chars }),
                    "a length from 10 to 12: ${unique(10)}",
                )
            }
            "int" => (parse_integer(&arguments), "the lowest and the highest value: ${int(1,100)}"),
            "float" => (
                parse_float(&arguments),
                "the lowest and the highest value, and optionally the decimals: ${float(0,1,2)}",
            ),
            "choice" => {
                let options = arguments.iter().map(ToString::to_string).collect();
                (
                    (!arguments.is_empty()).then_some(GeneratedValue::Choice(options)),
                    "the options: ${choice(red,green)}",
                )
            }
            "text" => {
                (parse_text(&arguments), "a length of up to 16,777,216, or a range: ${text(5,20)}")
            }
            "now" => time(TimeFormat::Rfc3339),
            "now_s" => time(TimeFormat::UnixSeconds),
            "now_ms" => time(TimeFormat::UnixMilliseconds),
            _ => return None,
        };
        Some(parsed.ok_or_else(|| format!("“${{{text}}}” has invalid arguments: write {usage}")))
    }
}

fn parse_integer(arguments: &[&str]) -> Option<GeneratedValue> {
    let [min, max] = arguments else { return None };
    let min = min.parse().ok()?;
    let max = max.parse().ok()?;
    (min <= max).then_some(GeneratedValue::Integer { min, max })
}

fn parse_float(arguments: &[&str]) -> Option<GeneratedValue> {
    let (min, max, decimals) = match arguments {
        [min, max] => (min, max, None),
        [min, max, decimals] => {
            (min, max, Some(decimals.parse().ok().filter(|n| *n <= MAX_DECIMALS)?))
        }
        _ => return None,
    };
    let min = parse_decimal(min)?;
    let max = parse_decimal(max)?;
    (min <= max && (max - min).is_finite()).then_some(GeneratedValue::Float { min, max, decimals })
}

fn parse_text(arguments: &[&str]) -> Option<GeneratedValue> {
    let ([min @ max] | [min, max]) = arguments else { return None };
    let min_chars = min.parse().ok()?;
    let max_chars = max.parse().ok()?;
    (0 <= min_chars && min_chars <= max_chars && max_chars <= MAX_TEXT_CHARS)
        .then_some(GeneratedValue::Text { min_chars, max_chars })
}

fn parse_time(arguments: &[&str], format: TimeFormat) -> Option<GeneratedValue> {
    let offset_ms = match arguments {
        [] => 0.0,
        [offset] => {
            let units = [("ms", 1.0), ("s", 1e3), ("m", 6e4), ("h", 3.6e6), ("d", 8.64e7)];
            let (number, factor) = units
                .iter()
                .find_map(|(unit, factor)| Some((offset.strip_suffix(unit)?, factor)))?;
            parse_decimal(number.trim_start_matches('+'))? * factor
        }
        _ => return None,
    };
    (offset_ms.abs() <= MAX_OFFSET_MS)
        .then_some(GeneratedValue::Now { offset_ms: offset_ms as i64, format })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn generate(text: &str, bits: u64) -> String {
        GeneratedValue::parse(text).unwrap().unwrap().generate(&|| bits, 1_700_000_000_123)
    }

    #[test]
    fn values_reach_both_ends_of_their_range() {
        for (text, lowest, highest) in [
            ("int(-3, 7)", "-3", "7"),
            (
                "int(-9223372036854775808,9223372036854775807)",
                "-9223372036854775808",
                "9223372036854775807",
            ),
            ("float(-1,2.5,2)", "-1.00", "2.50"),
            ("choice(red, dark green)", "red", "dark green"),
            ("text(2,4)", "AA", "9999"),
            ("text(3)", "AAA", "999"),
            (
                "uuid",
                "00000000-0000-4000-8000-000000000000",
                "ffffffff-ffff-4fff-bfff-ffffffffffff",
            ),
        ] {
            assert_eq!([generate(text, 0), generate(text, u64::MAX)], [lowest, highest], "{text}");
        }
    }

    #[test]
    fn times_have_an_offset_and_a_format() {
        assert_eq!(generate("now", 0), "2023-11-14T22:13:20.123Z");
        assert_eq!(generate("now(+1.5d)", 0), "2023-11-16T10:13:20.123Z");
        assert_eq!(generate("now_s(-1m)", 0), "1699999940");
        assert_eq!(generate("now_ms(2ms)", 0), "1700000000125");
    }

    #[test]
    fn invalid_arguments_show_an_example() {
        for text in [
            "int",
            "int(5,1)",
            "int(a,b)",
            "float(0)",
            "float(0,1,99)",
            "choice()",
            "text(-1)",
            "text(99999999)",
            "now(1)",
            "now(9999999d)",
            "uuid(4)",
        ] {
            let error = GeneratedValue::parse(text).unwrap().unwrap_err();
            assert!(error.contains(text) && error.contains("write"), "{error}");
        }
        assert_eq!(GeneratedValue::parse("lease"), None);
    }
}
