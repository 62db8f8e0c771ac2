//! Detects the secrets that a foreign text reveals by their fields' names, or by their form.

use serde_json::Value;

use super::literals::edit_quoted_fields;
use super::mask::MIN_KEY_PART_BYTES;
use super::names::{
    is_credential_name, is_json_web_token, is_known_scheme, is_secret_name, is_secret_parameter,
    mentions_password, strip_known_scheme,
};
use crate::protocol::percent_decode;
use crate::url_parts::{UrlParts, without_query};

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

/// Whether a member of a JSON object has a credential or a token.
pub fn is_secret_field(name: &str, value: &Value) -> bool {
    match value {
        Value::String(text) => is_credential_name(name) || looks_like_token(name, text),
        Value::Number(_) => is_credential_name(name) && mentions_password(name),
        _ => false,
    }
}

/// In the document's order, each with the name of the innermost member that contains it.
pub fn list_scalars(json: &mut Value) -> Vec<(&str, &mut Value)> {
    let mut scalars = Vec::new();
    let mut pending = vec![("", json)];
    while let Some((name, value)) = pending.pop() {
        match value {
            Value::Object(members) => {
                pending
                    .extend(members.iter_mut().rev().map(|(name, value)| (name.as_str(), value)));
            }
            Value::Array(items) => pending.extend(items.iter_mut().rev().map(|item| (name, item))),
            _ => scalars.push((name, value)),
        }
    }
    scalars
}

/// The tokens in JSON, XML, a form, a URL or prose. The text may be cut off.
pub(super) fn find_quoted_secrets(text: &str) -> Vec<String> {
    let mut found = find_in_words(text);
    if !text.contains(['"', '\'', '=', '<', '@']) {
        return found;
    }
    let mut inspect = |name: &str, value: &mut String| {
        let token = strip_known_scheme(value.trim_end_matches('"'));
        // A sentence is the message about a field, as in `{"password": ["This field is required."]}`.
        if looks_like_token(name, token) && !token.contains(' ') {
            found.push(token.to_owned());
        }
    };
    // The quote ends a string that was cut off.
    edit_quoted_fields(&mut format!("{text}\""), &mut inspect);
    found.dedup();
    found
}

/// Finds the tokens of headers and URLs, as messages and command lines quote them.
fn find_in_words(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut context = WordContext::Prose;
    for piece in text.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '<' | '>')) {
        let word = piece.trim_end_matches(['.', ',', ':', ';', ')', '\\']);
        if word.is_empty() {
            continue;
        }
        if context.is_token(word) || is_json_web_token(word) {
            found.push(word);
        }
        if word.contains(['?', '@']) {
            found.extend(find_in_url(word));
        }
        for (name, value) in
            without_query(word).split([';', '&']).filter_map(|pair| pair.split_once('='))
        {
            let is_cookie = context == WordContext::Cookies && value.len() >= MIN_TOKEN_BYTES;
            let is_token = !name.contains('/') && looks_like_token(name, value);
            found.extend(((is_cookie || is_token) && !is_placeholder(value)).then_some(value));
        }
        context = context.after(word, piece.ends_with(':'));
    }
    // A mask finds all encodings of a decoded secret, unless decoding has lost bytes.
    let decode = |secret: &str| {
        Some(percent_decode(secret)).filter(|text| !text.contains(char::REPLACEMENT_CHARACTER))
    };
    found.into_iter().map(|secret| decode(secret).unwrap_or_else(|| secret.into())).collect()
}

/// What the words so far say about the next one.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WordContext {
    Prose,
    /// After a name such as `X-Api-Key:`.
    Credential,
    /// After a scheme such as `Bearer`.
    Token,
    Cookies,
}

impl WordContext {
    /// A request may have a name such as `Authorization: LoginPage`.
    fn is_token(self, word: &str) -> bool {
        let has = |is: fn(&u8) -> bool| word.as_bytes().iter().skip(1).any(is);
        word.len() >= MIN_TOKEN_BYTES
            && match self {
                WordContext::Credential => has(u8::is_ascii_digit),
                WordContext::Token => has(u8::is_ascii_digit) || has(u8::is_ascii_uppercase),
                WordContext::Prose | WordContext::Cookies => false,
            }
    }

    fn after(self, word: &str, has_colon: bool) -> WordContext {
        let is_one_of = |names: &[&str]| names.iter().any(|name| word.eq_ignore_ascii_case(name));
        let is_name = || {
            word.chars().all(|c| c.is_ascii_alphabetic() || "-_".contains(c))
                && (word.contains(['-', '_']) || is_one_of(&["authorization", "password", "token"]))
        };
        match self {
            WordContext::Credential if is_known_scheme(word) => WordContext::Token,
            WordContext::Cookies if word.contains('=') => self,
            _ if is_one_of(&["cookie", "set-cookie"]) => WordContext::Cookies,
            _ if is_one_of(&["bearer"]) => WordContext::Token,
            _ if has_colon && is_name() && is_secret_name(word) => WordContext::Credential,
            _ => WordContext::Prose,
        }
    }
}

/// Other tools name their requests with placeholders such as `[token]`.
fn is_placeholder(value: &str) -> bool {
    value.starts_with(['[', '{', '(', '…']) || value.starts_with("${")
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
    secrets
        .chain(password)
        .filter(|value| value.len() >= MIN_KEY_PART_BYTES && !is_placeholder(value))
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
