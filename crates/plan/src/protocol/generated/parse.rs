//! Parses the call of a generator in a placeholder.

use fwit_quantities::units::parse_decimal;

use super::{GeneratedValue, TimeFormat};

/// Maximum length of a generated text.
const MAX_TEXT_CHARS: i64 = 16 * 1024 * 1024;
/// Maximum offset of a time: 1,000 years, in milliseconds.
const MAX_OFFSET_MS: f64 = 3.2e13;
/// An `f64` has no more significant digits.
const MAX_DECIMALS: usize = 17;

impl GeneratedValue {
    /// Parses a placeholder's text, such as `int(1,100)`. `None` if it names no generator.
    pub fn parse(text: &str) -> Option<Result<GeneratedValue, String>> {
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
