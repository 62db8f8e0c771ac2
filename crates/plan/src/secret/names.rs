//! Recognizes secrets by the name of their header or field, or by the form of their value.

use std::ops::Range;

use crate::id_forms::{is_literal_id, is_random_id, is_random_in_mixed_case};
use crate::protocol::percent_decode;
use crate::url_parts::{UrlParts, has_scheme};

/// Words that, before `key` or `token`, indicate data rather than a secret.
const NON_SECRET_QUALIFIERS: [&str; 30] = [
    "cache",
    "continuation",
    "end",
    "first",
    "foreign",
    "from",
    "group",
    "hash",
    "idempotency",
    "item",
    "last",
    "max",
    "message",
    "min",
    "next",
    "object",
    "order",
    "page",
    "partition",
    "prev",
    "primary",
    "public",
    "range",
    "routing",
    "row",
    "sort",
    "start",
    "surrogate",
    "sync",
    "to",
];

const SECRET_WORD_STARTS: [&str; 4] = ["credential", "secret", "signature", "password"];

/// For names whose words are not separated, such as `PHPSESSID` and `accesstoken`.
const SECRET_WORD_ENDS: [&str; 9] = [
    "sessid",
    "sessionid",
    "apikey",
    "accesskey",
    "authkey",
    "secretkey",
    "token",
    "secret",
    "password",
];

/// A field whose name ends like this only describes a secret.
const DESCRIBING_NAME_ENDS: [&str; 7] = ["type", "method", "flow", "mode", "name", "url", "ttl"];

/// Whether a header or a parameter with this name contains a secret.
pub fn is_secret_name(name: &str) -> bool {
    let words = split_into_lowercase_words(name);
    let before = |i: usize| i.checked_sub(1).and_then(|i| words.get(i)).map(String::as_str);
    words.iter().enumerate().any(|(i, word)| match word.as_str() {
        // A parameter `key` is usually the key in a key-value store.
        "key" => before(i).is_some_and(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        "assertion" => before(i).is_none_or(|before| before == "client"),
        "token" => before(i).is_none_or(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        // Paging cursors of OData.
        "skiptoken" | "deltatoken" => false,
        "jwt" | "pass" | "passphrase" | "pwd" | "passwd" | "sig" | "session" => true,
        word => {
            is_auth_word(word)
                || SECRET_WORD_STARTS.iter().any(|start| word.starts_with(start))
                || SECRET_WORD_ENDS.iter().any(|end| word.ends_with(end))
        }
    })
}

/// `auth` and `authorization` are, but `author` and `authority` are not.
fn is_auth_word(word: &str) -> bool {
    word.starts_with("authoriz") || (word.starts_with("auth") && !word.starts_with("author"))
}

/// Whether a field has a secret. Fields such as `auth_type` only describe one.
pub fn is_credential_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    is_secret_name(name) && !DESCRIBING_NAME_ENDS.iter().any(|end| lower.ends_with(end))
}

/// Whether it names a CSRF token, which is useless without its cookie, and selects no record.
pub fn is_csrf_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["csrf", "xsrf", "authenticity_token", "requestverificationtoken"]
        .iter()
        .any(|part| name.contains(part))
}

/// Whether it names a CSRF token, or a nonce, which is such a token for one action.
pub fn is_form_token_name(name: &str) -> bool {
    /// Those of Laravel, Moodle and DokuWiki.
    const OTHER_NAMES: [&str; 3] = ["_token", "sesskey", "sectok"];
    is_csrf_name(name)
        || OTHER_NAMES.contains(&name)
        || split_into_lowercase_words(name).iter().any(|word| word.ends_with("nonce"))
}

/// Whether a text has a name such as `password2` or `user_pwd`.
pub fn mentions_password(text: &str) -> bool {
    const STEMS: [&str; 4] = ["passw", "passphrase", "passcode", "pwd"];
    split_into_lowercase_words(text).iter().any(|word| {
        let word = word.trim_end_matches(|c: char| c.is_ascii_digit());
        word.ends_with("pass")
            || word.ends_with("passe")
            || STEMS.iter().any(|stem| word.contains(stem))
    })
}

/// `apikey` for `api_key`, `Api-Key` and `apiKey`.
pub fn letters_in_lower_case(text: &str) -> String {
    text.to_ascii_lowercase().replace(['_', '-'], "")
}

/// The words of a name, in lower case: `api` and `key` of `X-Api-Key`, `api_key` and `apiKey`.
pub fn split_into_lowercase_words(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut before = ' ';
    for c in name.chars() {
        let is_camel_case_start = c.is_uppercase() && before.is_lowercase();
        if !c.is_alphanumeric() || is_camel_case_start {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut().filter(|_| c.is_alphanumeric()) {
            word.extend(c.to_lowercase());
        }
        before = c;
    }
    words.retain(|word| !word.is_empty());
    words
}

/// A shorter value is not taken for an API key because of its characters alone.
const MIN_API_KEY_CHARS: usize = 24;

pub(super) fn is_literal(value: &str) -> bool {
    !["", "true", "false", "null"].contains(&value) && !has_placeholder(value)
}

pub fn is_literal_secret(name: &str, value: &str) -> bool {
    (is_credential_name(name) && is_literal(value)) || is_json_web_token(value)
}

/// Its three parts are Base64, and the first two encode JSON objects.
pub(super) fn is_json_web_token(value: &str) -> bool {
    let is_base64 =
        || value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.=".contains(&byte));
    value.starts_with("eyJ")
        && value.contains(".eyJ")
        && value.matches('.').count() == 2
        && is_base64()
}

/// Whether a header has one key or token. A parameter `key` is data, but a header `Key` is not.
pub fn is_token_header(name: &str) -> bool {
    is_secret_name(name) || name.eq_ignore_ascii_case("key")
}

/// Whether a header's token identifies its sender, which a CSRF token does not.
pub fn is_credential_header(name: &str) -> bool {
    is_token_header(name) && !is_csrf_name(name)
}

pub fn is_secret_header(name: &str) -> bool {
    is_token_header(name) || name.eq_ignore_ascii_case("cookie")
}

pub fn is_secret_parameter(query: &str, name: &str, value: &str) -> bool {
    is_literal_secret(name, value)
        || (is_password_parameter(query, name) && is_literal(value))
        || looks_like_api_key(name, value)
}

/// InfluxDB 1 has user and password in `u` and `p`.
pub(super) fn is_password_parameter(query: &str, name: &str) -> bool {
    name == "p" && query.split('&').any(|pair| pair.starts_with("u="))
}

/// Whether a literal in a query is long and random enough to be a key, whatever its name is.
pub(super) fn is_random_literal(value: &str) -> bool {
    const MIN_MIXED_CHARS: usize = 12;
    /// A shorter one may be a number, a date or a word.
    const MIN_HEX_CHARS: usize = 20;
    /// Twelve bytes.
    const MIN_BASE64_CHARS: usize = 16;
    let value = value.trim_end_matches('=');
    let is_base64 = value.len() >= MIN_BASE64_CHARS
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/-_".contains(&byte))
        && is_random_in_mixed_case(value);
    let has = |is: fn(&u8) -> bool| value.as_bytes().iter().any(is);
    let is_hex = value.len() >= MIN_HEX_CHARS && is_literal_id(value);
    let is_mixed = value.len() >= MIN_MIXED_CHARS
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        && (value.split(['-', '_', '.']).any(is_random_id));
    is_base64 || has(u8::is_ascii_digit) && has(u8::is_ascii_alphabetic) && (is_hex || is_mixed)
}

/// Whether a segment of a path has a random key, as that of a webhook does. A
/// host name or a file's extension is judged by its parts.
pub(crate) fn is_secret_segment(segment: &str) -> bool {
    const MIN_KEY_CHARS: usize = 20;
    let is_key = |part: &str| {
        part.len() >= MIN_KEY_CHARS && !is_literal_id(part) && is_random_in_mixed_case(part)
    };
    segment.len() >= MIN_KEY_CHARS && percent_decode(segment).split('.').any(is_key)
}

/// The literal parts of a path's segments, in order. `path` has no query, and may be a whole URL.
pub(super) fn segment_literals(path: &str) -> Vec<Range<usize>> {
    let origin = if has_scheme(path) { UrlParts::new(path).before_path } else { "" };
    split_range(&blank_placeholders(path), origin.len()..path.len(), &['/', '\0']).collect()
}

/// Whether a parameter with an ambiguous name has an API key as its value: a long mix of letters
/// and digits. IDs have letters of only one case.
pub(super) fn looks_like_api_key(name: &str, value: &str) -> bool {
    let has = |is: fn(&u8) -> bool| value.bytes().any(|b| is(&b));
    let is_random = value.len() >= MIN_API_KEY_CHARS
        && value.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
        && has(u8::is_ascii_digit)
        && has(u8::is_ascii_lowercase);
    is_random
        && match name.to_ascii_lowercase().as_str() {
            "key" => has(u8::is_ascii_uppercase),
            "appid" | "app_id" => true,
            _ => false,
        }
}

/// Authentication schemes that precede the key, in `Authorization` and in other headers.
const AUTH_SCHEMES: [&str; 6] = ["basic", "bearer", "token", "apikey", "jwt", "key"];

pub(super) fn is_known_scheme(word: &str) -> bool {
    AUTH_SCHEMES.iter().any(|scheme| word.eq_ignore_ascii_case(scheme))
}

/// A credential without a first word such as `Bearer`.
pub fn strip_known_scheme(value: &str) -> &str {
    match value.split_once(' ') {
        Some((scheme, token)) if is_known_scheme(scheme) => token,
        _ => value,
    }
}

/// The first word of a header's value, if that is a scheme and not the start of a key.
pub fn auth_scheme<'a>(header: &str, value: &'a str) -> Option<&'a str> {
    const MAX_SCHEME_BYTES: usize = 19;
    let (first, rest) = value.split_once([' ', '\t']).unwrap_or((value, ""));
    let is_custom = header.to_ascii_lowercase().ends_with("authorization")
        && !rest.is_empty()
        && first.len() <= MAX_SCHEME_BYTES
        && first.bytes().all(|byte| byte.is_ascii_alphabetic());
    (is_known_scheme(first) || is_custom).then_some(first)
}

/// A shorter text next to a placeholder, such as `user-`, is no secret.
const MIN_AFFIX_BYTES: usize = 6;
/// Stands for each byte of a placeholder.
const PLACEHOLDER_FILL: &str = "\0";

/// The text with its placeholders blanked out, and its other bytes in their places.
pub(super) fn blank_placeholders(text: &str) -> String {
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
pub(super) fn split_range<'a>(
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
    let scheme = auth_scheme(name, &blanked).filter(|scheme| scheme.len() < value.len());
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

/// The options of each `${choice(…)}` in a text, in order.
pub(super) fn choice_options(text: &str) -> Vec<Range<usize>> {
    let lists = text.match_indices("${").filter_map(|(at, _)| {
        let options = text[at + "${".len()..].trim_start().strip_prefix("choice(")?;
        let start = text.len() - options.len();
        Some(start..start + options.split('}').next()?.rfind(')')?)
    });
    let mut end = 0;
    // In a text that is no valid template, one list may contain the start of another.
    let separate = lists.filter(|list| list.start >= std::mem::replace(&mut end, list.end));
    separate.flat_map(|list| split_range(text, list, &[','])).collect()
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

    #[test]
    fn keys_in_paths_and_queries_differ_from_names_and_ids() {
        for key in [
            "Zk3vQ9xL2mN8pR4tW7yB",
            "bot12:AAH-dqTcvCH1vGWJxfSeofSAs0K5",
            "Zk3vQ9xL2mN8pR4tW7yB.png",
        ] {
            assert!(is_secret_segment(key), "{key}");
        }
        for other in [
            "Zk3vQ9xL2mN8pR4tW7y",
            "550e8400-e29b-41d4-A716-446655440000",
            "4143d3a9f0e1d2c3b4a5968778695a4b3c2d1e0f",
            "01ARZ3NDEKTSV4RRFFQ69G5FAV",
            "Ec2-3-91-200-15.Compute-1.example.com",
            "getOrdersByUserIdAndDate",
            "iPhone-15-Pro-Max-256GB-Blue",
            "Windows10_x64_22H2_en-US.iso",
        ] {
            assert!(!is_secret_segment(other), "{other}");
        }
        assert!(["q7/Zk3v+Q9xL/2mN8p+R4tW==", "Zk3vQ9xL2mN8="].into_iter().all(is_random_literal));
        assert!(
            !["Samsung+Galaxy+S24+Ultra+5G", "docs/v2/ReadMe2024"]
                .into_iter()
                .any(is_random_literal)
        );
    }

    #[test]
    fn a_passenger_is_no_password() {
        assert!(
            ["pass1", "user[password]", "userPwd", "mot_de_passe"]
                .into_iter()
                .all(mentions_password)
        );
        assert!(!["passenger", "passport_number", "passed"].into_iter().any(mentions_password));
    }
}
