//! Validates API keys, and redacts secrets from plans and from text that nodes or the browser
//! return.

mod mask;

use std::borrow::Cow;
use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::Value;

pub use mask::SecretMask;

/// Replaces the key.
const REDACTED_KEY: &str = "…";
/// Shorter keys are only searched for verbatim, because their encoded forms would match by chance.
const MIN_KEY_BYTES_FOR_ENCODED_MATCH: usize = 6;

/// Replaces the value of a header.
const REDACTED_HEADER_VALUE: &str = "left out";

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

/// Whether a header or a parameter with this name contains a secret.
pub fn is_secret_name(name: &str) -> bool {
    let words = split_into_lowercase_words(name);
    let before = |i: usize| i.checked_sub(1).and_then(|i| words.get(i)).map(String::as_str);
    words.iter().enumerate().any(|(i, word)| match word.as_str() {
        // A parameter `key` is usually the key in a key-value store.
        "key" => before(i).is_some_and(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        "token" => before(i).is_none_or(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        "pass" | "passphrase" | "pwd" | "passwd" | "sig" | "session" => true,
        word => {
            word.starts_with("auth")
                && (!word.starts_with("author") || word.starts_with("authoriz"))
                || ["credential", "secret", "signature", "password"]
                    .iter()
                    .any(|start| word.starts_with(start))
                || [
                    "sessid",
                    "sessionid",
                    "apikey",
                    "accesskey",
                    "authkey",
                    "secretkey",
                    "token",
                    "secret",
                    "password",
                ]
                .iter()
                .any(|end| word.ends_with(end))
        }
    })
}

/// The words of a name, in lower case: `api` and `key` of `X-Api-Key`, `api_key` and `apiKey`.
fn split_into_lowercase_words(name: &str) -> Vec<String> {
    let (mut words, mut before) = (vec![String::new()], ' ');
    for c in name.chars() {
        if !c.is_alphanumeric() || c.is_uppercase() && before.is_lowercase() {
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

/// Redacts the values of secret headers in the JSON of a plan or run. Only custom protocols can
/// have such values. Values with placeholders (`${…}`) are kept. Returns whether there were any
/// secrets.
pub fn redact_secret_headers(json: &mut Value) -> bool {
    match json {
        Value::Array(list) => {
            list.iter_mut().fold(false, |any, value| redact_secret_headers(value) | any)
        }
        Value::Object(fields) => fields.iter_mut().fold(false, |any, (name, value)| {
            let found = match value {
                Value::Object(headers) if name == "headers" => headers
                    .iter_mut()
                    .fold(false, |any, header| redact_header_if_secret(header) | any),
                value => redact_secret_headers(value),
            };
            found | any
        }),
        _ => false,
    }
}

/// Like [`redact_secret_headers`], for JSON text. Text without secrets is returned unchanged.
pub fn redact_headers_in_json_text(text: &str) -> Cow<'_, str> {
    let json = crate::json::parse_json::<Value>(text.as_bytes()).ok();
    let clean = json.and_then(|mut json| redact_secret_headers(&mut json).then_some(json));
    clean.map_or(Cow::Borrowed(text), |json| Cow::Owned(crate::json::to_pretty_string(&json)))
}

fn redact_header_if_secret((header, value): (&String, &mut Value)) -> bool {
    // A parameter `key` is data, but a header `Key` is not.
    let is_named =
        is_secret_name(header) || ["key", "cookie"].iter().any(|n| header.eq_ignore_ascii_case(n));
    let is_secret = is_named && value.as_str().is_some_and(|text| !text.contains("${"));
    if is_secret {
        *value = REDACTED_HEADER_VALUE.into();
    }
    is_secret
}

/// Why an API key can't be sent in a header; `None` if it can.
pub fn invalid_api_key_message(key: &str) -> Option<String> {
    let invalid_char = key.chars().find(|c| c.is_control() || u32::from(*c) > 0xff)?;
    let description = match invalid_char {
        '\n' | '\r' => "a line break".to_string(),
        c if c.is_control() => format!("a control character (U+{:04X})", u32::from(c)),
        c => format!("“{c}” (U+{:04X})", u32::from(c)),
    };
    Some(format!(
        "contains {description}, which is not allowed in an HTTP header. Check that it \
         was copied whole"
    ))
}

/// Removes an API key from texts.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct ApiKeyRedactor {
    /// The key in all forms except percent-encoded, longest first.
    forms: Vec<String>,
    /// The key, if percent-encoded forms are searched for too.
    key: Option<String>,
}

impl fmt::Debug for ApiKeyRedactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The forms contain the key, so they are not printed.
        f.debug_struct("Redactor").field("forms", &self.forms.len()).finish()
    }
}

impl ApiKeyRedactor {
    /// `key`: the key to remove, if there is one.
    pub fn new(key: Option<&str>) -> ApiKeyRedactor {
        let Some(key) = key.map(str::trim).filter(|key| !key.is_empty()) else {
            return ApiKeyRedactor::default();
        };
        let mut forms = vec![key.to_string()];
        if key.len() >= MIN_KEY_BYTES_FOR_ENCODED_MATCH {
            // The key as written within a JSON string.
            let json = crate::json::to_compact_string(key);
            forms.push(json.trim_matches('"').to_string());
            forms.extend(base64_variants(key));
        }
        forms.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
        forms.dedup();
        ApiKeyRedactor {
            forms,
            key: (key.len() >= MIN_KEY_BYTES_FOR_ENCODED_MATCH).then(|| key.to_string()),
        }
    }

    /// The text without the key.
    pub fn redact<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let mut out = Cow::Borrowed(text);
        for form in &self.forms {
            if out.contains(form.as_str()) {
                out = Cow::Owned(out.replace(form.as_str(), REDACTED_KEY));
            }
        }
        while let Some((from, to)) = self
            .key
            .as_ref()
            .filter(|_| out.contains('%'))
            .and_then(|key| find_percent_encoded_key(&out, key))
        {
            out.to_mut().replace_range(from..to, REDACTED_KEY);
        }
        out
    }

    /// Like [`ApiKeyRedactor::redact`], for an owned text.
    pub fn redact_owned(&self, text: String) -> String {
        match self.redact(&text) {
            Cow::Owned(clean) => clean,
            Cow::Borrowed(_) => text,
        }
    }
}

/// Start and end of the percent-encoded key in a text. Any of its characters may be encoded,
/// because programs differ in which ones they encode, and in the case of the digits.
fn find_percent_encoded_key(text: &str, key: &str) -> Option<(usize, usize)> {
    let bytes = text.as_bytes();
    let after_byte = |at: usize, expected: u8| match bytes.get(at..) {
        Some([b, ..]) if *b == expected => Some(at + 1),
        Some([b'+', ..]) if expected == b' ' => Some(at + 1),
        Some([b'%', high, low, ..]) => {
            let digit = |b: u8| char::from(b).to_digit(16);
            let value = digit(*high)? * 16 + digit(*low)?;
            (value == u32::from(expected)).then_some(at + 3)
        }
        _ => None,
    };
    let whole = |from: usize| key.bytes().try_fold(from, after_byte);
    (0..bytes.len()).find_map(|from| whole(from).map(|to| (from, to)))
}

/// The key in Base64, plain and URL-safe, at any offset in the encoded text (`user:key`): only the
/// characters that depend on nothing but the key.
fn base64_variants(key: &str) -> Vec<String> {
    let mut forms = Vec::new();
    for before in 0..3 {
        let bytes = [vec![0; before], key.as_bytes().to_vec()].concat();
        for text in [STANDARD_NO_PAD.encode(&bytes), URL_SAFE_NO_PAD.encode(&bytes)] {
            // A character encodes six bits, so the first and the last ones may depend on the text
            // around the key.
            let from = (before * 8).div_ceil(6);
            let to = bytes.len() * 8 / 6;
            forms.extend(text.get(from..to).map(ToString::to_string));
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::engine::general_purpose::{STANDARD, URL_SAFE};
    use proptest::prelude::*;

    #[test]
    fn redacts_key_in_every_encoding() {
        let key = "s3cr/t+key=1 \"x\"";
        let redactor = ApiKeyRedactor::new(Some(key));
        let forms = [
            key.to_string(),
            format!("bad key: Bearer {key}!"),
            serde_json::to_string(&format!("the key {key}")).unwrap(),
            "/db?api_key=s3cr%2Ft%2Bkey%3D1%20%22x%22&a=1".into(),
            "/db?api_key=s3cr%2ft%2bkey%3d1%20%22x%22".into(),
            "/db?api_key=%73%33cr%2Ft%2bkey%3D1+%22x%22".into(),
            STANDARD.encode(key),
            URL_SAFE.encode(key),
            format!("Basic {}", STANDARD.encode(format!("user:{key}"))),
            format!("Basic {}", STANDARD.encode(format!("ab:{key}@host"))),
            format!("Basic {}", STANDARD.encode(format!("a:{key}"))),
        ];
        for text in forms {
            let clean = redactor.redact(&text);
            assert!(clean.contains('…'), "{text} -> {clean}");
            assert!(!clean.contains("s3cr") && !clean.contains("key=1"), "{text} -> {clean}");
        }
        assert_eq!(redactor.redact("nothing of it"), "nothing of it");
        assert!(!format!("{redactor:?}").contains("s3cr"));
    }

    #[test]
    fn leaves_text_unchanged_without_a_key() {
        for key in [None, Some(""), Some("  ")] {
            assert_eq!(ApiKeyRedactor::new(key).redact("any text"), "any text");
        }
        assert_eq!(ApiKeyRedactor::new(Some("abc")).redact("YWJj abc"), "YWJj …");
    }

    #[test]
    fn reports_characters_invalid_in_headers() {
        assert_eq!(invalid_api_key_message("sk-1234 abc:é"), None);
        assert!(invalid_api_key_message("ключ").unwrap().contains("“к”"));
        assert!(invalid_api_key_message("bad\nkey").unwrap().contains("a line break"));
        assert!(invalid_api_key_message("\0x").unwrap().contains("U+0000"));
    }

    proptest! {
        #[test]
        fn redacts_key_in_any_surrounding_text(
            key in "[ -~]{6,40}", before in "[ -~]{0,9}", after in "[ -~]{0,9}",
        ) {
            let key = key.trim();
            prop_assume!(key.len() >= 6);
            let redactor = ApiKeyRedactor::new(Some(key));
            let text = format!("{before}{key}{after}");
            prop_assert!(!redactor.redact(&text).contains(key));
            let encoded = STANDARD.encode(&text);
            let clean = redactor.redact_owned(encoded.clone());
            prop_assert!(clean.len() < encoded.len() - key.len() / 2, "{} {}", encoded, clean);
        }
    }

    #[test]
    fn secret_names_match_whole_words() {
        for name in [
            "Authorization",
            "X-Api-Key",
            "api_key",
            "apiKey",
            "apikey",
            "sessid",
            "sessionid",
            "access_token",
            "X-Auth",
            "accessToken",
            "X-Vault-Token",
            "Ocp-Apim-Subscription-Key",
            "PHPSESSIONID",
            "token",
            "client_secret",
            "password",
            "X-Amz-Signature",
            "X-CSRF-Token",
            "sessionid",
            "X-AuthToken",
        ] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in [
            "keyword",
            "author",
            "authority",
            "key",
            "Idempotency-Key",
            "page_token",
            "pageToken",
            "monkey",
            "sort_key",
            "startkey",
            "obsession",
            "design",
            "sessions",
            "X-Trace",
            "",
        ] {
            assert!(!is_secret_name(name), "{name}");
        }
    }

    #[test]
    fn redacts_only_secret_protocol_headers() {
        let protocol = |token: &str| {
            serde_json::json!({
                "headers": { "X-Consul-Token": token, "Accept": "a/b" },
                "operations": [{ "request": { "headers": { "Idempotency-Key": "${value}" } } }],
                "keys": { "headers": 5 },
            })
        };
        let mut plan = serde_json::json!({ "cluster": { "custom": protocol("abc") } });
        assert!(redact_secret_headers(&mut plan));
        assert_eq!(plan["cluster"]["custom"], protocol(REDACTED_HEADER_VALUE));
        let text = r#"{"b": 1, "a": {"headers": {"Accept": "a"}}}"#;
        assert_eq!(redact_headers_in_json_text(text), text);
        for header in ["authorization", "Key", "cookie"] {
            let text = format!(r#"{{"headers": {{"{header}": "me"}}}}"#);
            assert!(!redact_headers_in_json_text(&text).contains("me"), "{header}");
        }
    }
}
