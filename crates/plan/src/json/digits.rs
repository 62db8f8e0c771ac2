//! Keeps the digits of numbers that a parsed value would change, such as `19.90` or an ID beyond 64
//! bits, by turning them into strings before parsing.

use std::borrow::Cow;

use serde_json::{Number, Value};

use super::positions::end_of_string;

/// The texts around the digits of such a number, inside its string.
#[derive(Clone, Copy)]
struct Affixes {
    prefix: &'static str,
    suffix: &'static str,
}

/// A request's body has such a number as `"${number(19.90)}"`.
const PLACEHOLDER: Affixes = Affixes { prefix: "${number(", suffix: ")}" };
/// Marks such a number in other documents. It is a private-use character.
const MARKER: &str = "\u{e002}";

/// With `member`, only the numbers within members of that name are quoted.
fn quote_inexact_numbers<'a>(
    text: &'a str,
    Affixes { prefix, suffix }: Affixes,
    member: Option<&str>,
) -> Cow<'a, str> {
    let bytes = text.as_bytes();
    let mut out = String::new();
    let mut copied = 0;
    let mut at = 0;
    // The current depth, and that of the object whose `member` is being read.
    let mut depth = 0_usize;
    let mut member_depth = None;
    let mut last_string = "";
    while let Some(byte) = bytes.get(at) {
        let start = at;
        at += 1;
        match byte {
            b'"' => {
                at = end_of_string(bytes, at);
                last_string = text.get(start + 1..at).unwrap_or_default();
                at += 1;
            }
            b':' if Some(last_string) == member => member_depth = member_depth.or(Some(depth)),
            b'{' | b'[' => depth += 1,
            b',' | b'}' | b']' => {
                member_depth = member_depth.filter(|outer| *outer < depth);
                if *byte != b',' {
                    depth = depth.saturating_sub(1);
                }
            }
            b'-' | b'0'..=b'9' => {
                at += bytes[at..].iter().take_while(|b| b"0123456789+-.eE".contains(b)).count();
                let digits = &text[start..at];
                let is_inside = member.is_none() || member_depth.is_some_and(|outer| outer < depth);
                if is_inside && is_inexact(digits) {
                    out.extend([&text[copied..start], "\"", prefix, digits, suffix, "\""]);
                    copied = at;
                }
            }
            _ => {}
        }
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(out + &text[copied..]) }
}

fn is_inexact(digits: &str) -> bool {
    /// Every whole number with this many digits fits into 64 bits.
    const MAX_EXACT_DIGITS: usize = 18;
    (digits.len() > MAX_EXACT_DIGITS || !digits.bytes().all(|byte| byte.is_ascii_digit()))
        && digits.parse::<Number>().is_ok_and(|number| number.to_string() != digits)
}

/// The JSON of a request's body, with placeholders for such numbers.
pub fn keep_digits_of_body(text: &str) -> Cow<'_, str> {
    quote_inexact_numbers(text, PLACEHOLDER, None)
}

/// The same for all bodies in a plan, an experiment or a protocol.
pub(crate) fn keep_digits_in_bodies(text: &str) -> Cow<'_, str> {
    quote_inexact_numbers(text, PLACEHOLDER, Some("body"))
}

/// The number of a string that is such a placeholder.
pub fn digits_of_placeholder(text: &str) -> Option<&str> {
    let digits = text.strip_prefix(PLACEHOLDER.prefix)?.strip_suffix(PLACEHOLDER.suffix)?;
    digits.parse::<Number>().is_ok().then_some(digits)
}

/// Parses a document whose values are then read with [`text_of_value`].
pub fn parse_keeping_digits(text: &str) -> Option<Value> {
    let marked = quote_inexact_numbers(text, Affixes { prefix: MARKER, suffix: "" }, None);
    super::parse_json(marked.as_bytes()).ok()
}

/// The content of a string, or else the JSON text. Also returns whether it is the latter.
pub fn text_of_value(value: &Value) -> (Cow<'_, str>, bool) {
    if let Some(text) = value.as_str().filter(|text| !text.starts_with(MARKER)) {
        return (text.into(), false);
    }
    let json = super::to_compact_string(value);
    let start = format!("\"{MARKER}");
    let mut parts = json.split(&start);
    let first = parts.next().unwrap_or_default().to_string();
    (parts.fold(first, |out, part| out + &part.replacen('"', "", 1)).into(), true)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_numbers_within_bodies_get_placeholders() {
        assert_eq!(
            keep_digits_in_bodies(r#"{"a":1.50,"body":{"b":[1.50,2],"c":"\"1.50"},"d":[1.50]}"#),
            r#"{"a":1.50,"body":{"b":["${number(1.50)}",2],"c":"\"1.50"},"d":[1.50]}"#
        );
    }

    proptest! {
        #[test]
        fn numbers_keep_their_digits(number in r"-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,25})?([eE][-+]?[0-9]{1,2})?") {
            for text in [format!(r#"{{"é\\":[{number},"{number}"]}}"#), number] {
                let parsed = parse_keeping_digits(&text).unwrap();
                prop_assert_eq!(text_of_value(&parsed), (text.as_str().into(), true));
            }
        }

        #[test]
        fn any_text_can_be_scanned(text in r#"["\\é1.0e:,\[\]{}-]{0,20}"#) {
            prop_assert!(keep_digits_of_body(&text).len() >= text.len());
        }
    }
}
