//! Detects the secrets that a foreign text reveals by their fields' names, or by their form.

use super::literals::edit_quoted_fields;
use super::mask::MIN_KEY_PART_BYTES;
use super::names::{AUTH_SCHEMES, is_json_web_token, is_secret_name, is_secret_parameter};
use crate::url_parts::UrlParts;

/// Shorter values are not taken for tokens.
const MIN_TOKEN_BYTES: usize = 8;
/// Some servers leave out “token” in these names. With a short value, they are ordinary fields.
const SHORT_TOKEN_NAMES: [&str; 2] = ["access", "refresh"];
const MIN_BYTES_FOR_SHORT_NAME: usize = 16;

/// A JSON Web Token begins with `eyJ`.
pub fn looks_like_token(name: &str, text: &str) -> bool {
    let has_short_name =
        SHORT_TOKEN_NAMES.contains(&name) && text.len() >= MIN_BYTES_FOR_SHORT_NAME;
    text.len() >= MIN_TOKEN_BYTES
        && (has_short_name || is_secret_name(name) || text.starts_with("eyJ") && text.contains('.'))
}

/// The tokens in JSON, XML, a form, a URL or prose. The text may be cut off.
pub(super) fn find_quoted_secrets(text: &str) -> Vec<String> {
    let mut found = find_in_words(text);
    if !text.contains(['"', '\'', '=', '<', '@']) {
        return found;
    }
    let mut inspect = |name: &str, value: &mut String| {
        let value = value.trim_end_matches('"');
        let token = match value.split_once(' ') {
            Some((scheme, token))
                if AUTH_SCHEMES.contains(&scheme.to_ascii_lowercase().as_str()) =>
            {
                token
            }
            _ => value,
        };
        // A sentence is the message about a field, as in `{"password": ["This field is required."]}`.
        if looks_like_token(name, token) && !token.contains(' ') {
            found.push(token.to_owned());
        }
    };
    // The quote ends a string that was cut off.
    edit_quoted_fields(&mut format!("{text}\""), &mut inspect);
    found
}

fn find_in_words(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut previous = "";
    for word in text.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '<' | '>')) {
        let word = word.trim_end_matches(['.', ',', ':', ';', ')', '\\']);
        let is_bearer_token = previous.eq_ignore_ascii_case("bearer")
            && word.len() >= MIN_TOKEN_BYTES
            && word.contains(|c: char| c.is_ascii_digit());
        if is_bearer_token || is_json_web_token(word) {
            found.push(word.to_owned());
        } else if word.contains(['?', '@']) {
            found.extend(find_in_url(word).map(String::from));
        }
        previous = word;
    }
    found
}

fn find_in_url(url: &str) -> impl Iterator<Item = &str> {
    let parts = UrlParts::new(url);
    let password =
        parts.scheme.and(parts.credentials).and_then(|pair| Some(pair.split_once(':')?.1));
    let query = url.split_once('?').unwrap_or_default().1;
    let parameters = query.split('&').filter_map(|pair| pair.split_once('='));
    let secrets = parameters
        .filter(|(name, value)| is_secret_parameter(query, name, value))
        .map(|(_, value)| value);
    // Other tools name their requests with placeholders such as `[token]`.
    secrets.chain(password).filter(|value| {
        value.len() >= MIN_KEY_PART_BYTES && !value.starts_with(['[', '{', '(', '…'])
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_tokens_but_no_messages() {
        for text in [
            r#"{"a":{"refresh_token":"abc\/12345"}}"#,
            r#"{"ok":false,"token":"Bearer abc/12345"#,
            "access_token=abc%2F12345&scope=all",
            "/next?a=1&token=abc/12345",
            "<SessionToken>abc/12345</SessionToken>",
        ] {
            assert_eq!(find_quoted_secrets(text), ["abc/12345"], "{text}");
        }
        for text in [
            r#"{"password":["This field is required."]}"#,
            r#"{"access":"read-only"}"#,
            "auth: unauthenticated",
        ] {
            assert!(find_quoted_secrets(text).is_empty(), "{text}");
        }
    }
}
