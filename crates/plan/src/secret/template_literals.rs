//! Finds the literal parts of a secret value that also has placeholders, such as the session in
//! `sid=SECRET; visitor=${uuid}`.

use std::ops::Range;

/// Authentication schemes that precede the key, in `Authorization` and in other headers.
pub const AUTH_SCHEMES: [&str; 6] = ["basic", "bearer", "token", "apikey", "jwt", "key"];
/// A shorter text next to a placeholder, such as `user-`, is no secret.
const MIN_AFFIX_BYTES: usize = 6;
/// Stands for each byte of a placeholder.
const PLACEHOLDER_FILL: &str = "\0";

/// The text with its placeholders blanked out, and its other bytes in their places.
fn blank_placeholders(text: &str) -> String {
    let mut parts = text.split("${");
    let start = parts.next().unwrap_or_default().to_string();
    parts.fold(start, |out, part| match part.split_once('}') {
        // `${$}` is only an escaped dollar sign.
        Some((name, rest)) if name != "$" => {
            out + &PLACEHOLDER_FILL.repeat(name.len() + "${}".len()) + rest
        }
        _ => out + "${" + part,
    })
}

pub fn has_placeholder(text: &str) -> bool {
    blank_placeholders(text) != text
}

/// The parts of `text[range]` between the separators.
fn split_range<'a>(
    text: &'a str,
    range: Range<usize>,
    separators: &'a [char],
) -> impl Iterator<Item = Range<usize>> + 'a {
    let mut start = range.start;
    text[range].split(separators).filter_map(move |part| {
        let found = start..start + part.len();
        start = found.end + 1;
        (!found.is_empty()).then_some(found)
    })
}

fn ranges_in_word(blanked: &str, word: Range<usize>) -> Vec<Range<usize>> {
    let is_literal = !blanked[word.clone()].contains(PLACEHOLDER_FILL);
    let parts = split_range(blanked, word, &['\0']).filter_map(|part| {
        let text = &blanked[part.clone()];
        let punctuation = ['"', '\'', ':', '-', '_', '.'];
        let start = part.end - text.trim_start_matches(punctuation).len();
        let length = text.trim_matches(punctuation).len();
        (length >= if is_literal { 1 } else { MIN_AFFIX_BYTES }).then_some(start..start + length)
    });
    parts.collect()
}

/// The literal parts of a field's value, in order.
pub(super) fn field_literals(value: &str) -> Vec<Range<usize>> {
    ranges_in_word(&blank_placeholders(value), 0..value.len())
}

/// The literal parts of a header's value, in order, without its scheme and the names in
/// `name=value`.
pub(super) fn header_literals(name: &str, value: &str) -> Vec<Range<usize>> {
    let blanked = blank_placeholders(value);
    let scheme = blanked.split_once(' ').map(|(first, _)| first).filter(|first| {
        AUTH_SCHEMES.contains(&first.to_ascii_lowercase().as_str())
            || name.to_ascii_lowercase().ends_with("authorization")
                && first.bytes().all(|byte| byte.is_ascii_alphabetic())
    });
    let after_scheme = scheme.map_or(0, str::len)..value.len();
    let words = split_range(&blanked, after_scheme, &[' ', ';', ',', '&']);
    let values = words.map(|word| match blanked[word.clone()].split_once('=') {
        // Base64 ends with equals signs.
        Some((_, rest)) if !rest.is_empty() && !rest.starts_with('=') => {
            word.end - rest.len()..word.end
        }
        _ => word,
    });
    values.flat_map(|value| ranges_in_word(&blanked, value)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_literals_beside_placeholders() {
        for (name, value, literals) in [
            ("Cookie", "sid=S1; visitor=${uuid}", &["S1"][..]),
            ("Cookie", "n=${int(1, 9)};sid=é${$}1", &["é${$}1"]),
            ("Authorization", r#"OAuth token="S1", nonce="${uuid}""#, &["S1"]),
            ("Authorization", "Splunk ${users.token}", &[]),
            ("Authorization", "Bearer user-${int(1,9)}", &[]),
            ("X-Api-Key", "SECRET1:${now_s}", &["SECRET1"]),
            ("X-Api-Key", "SECRET ${now_s}", &["SECRET"]),
            ("X-Api-Key", "Token U0VDUkVU== ${now_s}", &["U0VDUkVU=="]),
        ] {
            let found = header_literals(name, value).into_iter().map(|range| &value[range]);
            assert_eq!(Vec::from_iter(found), literals, "{value}");
        }
    }

    proptest::proptest! {
        #[test]
        fn literals_are_ordered_parts_of_any_text(text in r#"(\$\{|\}|abcdef|é|\x00|[ ;="$]){0,20}"#) {
            for ranges in [header_literals("Authorization", &text), field_literals(&text)] {
                proptest::prop_assert!(ranges.iter().all(|range| text.get(range.clone()).is_some()));
                proptest::prop_assert!(ranges.is_sorted_by(|a, b| a.end <= b.start));
            }
        }
    }
}
