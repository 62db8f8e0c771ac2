//! Finds the secrets in the text of commands by what precedes them. The text is not parsed, because
//! everything else in it must stay as it was typed.

use std::ops::Range;

use super::names::{is_secret_name, is_token_header, strip_known_scheme};

/// The options of curl whose argument is a secret, or `user:password`.
const SECRET_OPTIONS: [&str; 3] = [" -u", " --user", " --oauth2-bearer"];
const COOKIE_OPTIONS: [&str; 2] = [" -b", " --cookie"];

/// The values after secret names and options, and the passwords in URLs.
pub(super) fn find_named_secrets(text: &str) -> Vec<Range<usize>> {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    let mut ranges = Vec::new();
    for (at, separator) in text.match_indices([':', '=']) {
        let before = text[..at].trim_end_matches(['"', '\'', '\\']);
        let (rest, name) = before.split_at(before.trim_end_matches(is_in_name).len());
        let is_host_or_path = rest.ends_with(['/', '.', '@']);
        // A quote before the colon ends the name of a JSON field.
        let is_header = separator == ":" && before.len() == at;
        let is_secret = if is_header { is_token_header(name) } else { is_secret_name(name) };
        if name.eq_ignore_ascii_case("cookie") {
            ranges.push(value_at(text, at + 1, "'\"\\\n"));
        } else if is_secret && !is_host_or_path {
            ranges.push(value_at(text, at + 1, " '\"\\\n&,;})"));
        }
    }
    for (at, option) in SECRET_OPTIONS.iter().flat_map(|option| text.match_indices(option)) {
        if text[at + option.len()..].starts_with([' ', '=']) {
            let value = value_at(text, at + option.len() + 1, " '\"\n");
            let user_length = text[value.clone()].find(':').map_or(0, |colon| colon + 1);
            ranges.push(value.start + user_length..value.end);
        }
    }
    for (at, option) in COOKIE_OPTIONS.iter().flat_map(|option| text.match_indices(option)) {
        if let Some(argument) = text[at + option.len()..].strip_prefix([' ', '=']) {
            let quote = argument.trim_start().get(..1).filter(|first| "'\"".contains(first));
            ranges.push(value_at(text, at + option.len() + 1, quote.unwrap_or(" \n")));
        }
    }
    for (at, _) in text.match_indices("://") {
        let authority = value_at(text, at + 3, " '\"\n/");
        let user_info = text[authority.clone()].rsplit_once('@').unwrap_or_default().0;
        let password = user_info.find(':').map(|colon| colon + 1..user_info.len());
        ranges
            .extend(password.map(|part| authority.start + part.start..authority.start + part.end));
    }
    ranges.retain(|range| !range.is_empty() && !text[range.clone()].starts_with(['$', '`', '{']));
    ranges
}

/// From `start` to the first of `ends`, without an opening quote and a scheme such as `Bearer`.
fn value_at(text: &str, start: usize, ends: &str) -> Range<usize> {
    let value = text[start..].trim_start_matches([' ', '\\']);
    let value = value.strip_prefix(['"', '\'']).unwrap_or(value);
    let value = strip_known_scheme(value);
    let start = text.len() - value.len();
    start..start + value.find(|c| ends.contains(c)).unwrap_or(value.len())
}

/// Where a known secret is a whole value.
pub(super) fn find_as_value(text: &str, secret: &str) -> Vec<Range<usize>> {
    let found = text.match_indices(secret).map(|(start, _)| start..start + secret.len());
    let is_value = |range: &Range<usize>| {
        text[..range.start].ends_with([':', '=', ' ', '"', '\''])
            && !text[range.end..].starts_with(char::is_alphanumeric)
    };
    found.filter(|range| !range.is_empty()).filter(is_value).collect()
}
