//! Detects the secrets that a server's text has in fields with a credential's name.

use super::literals::edit_quoted_fields;
use super::names::{AUTH_SCHEMES, is_secret_name};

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

/// The tokens in JSON, XML, a form or a URL, without their escapes. The text may be cut off.
pub fn find_quoted_secrets(text: &str) -> Vec<String> {
    let mut found = Vec::new();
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
