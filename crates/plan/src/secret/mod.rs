//! Keeps secrets out of what fwit shows and shares: known ones by their text, and those in a plan
//! by the names of their fields.

pub(crate) mod fields;
mod literals;
mod mask;
mod template_literals;

pub use literals::{LiteralSecret, redact_path, redact_plan_secrets, redact_secrets_in_json_text};
pub use literals::{is_literal_secret, is_secret_parameter, redact_header, redact_setting};
pub use mask::{SecretMask, quotable_parts};
pub use template_literals::{AUTH_SCHEMES, has_placeholder};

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
    word.starts_with("authoriz") || word.starts_with("auth") && !word.starts_with("author")
}

/// Whether a field has a secret. Fields such as `auth_type` only describe one.
pub(crate) fn is_credential_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    is_secret_name(name) && !DESCRIBING_NAME_ENDS.iter().any(|end| lower.ends_with(end))
}

/// The words of a name, in lower case: `api` and `key` of `X-Api-Key`, `api_key` and `apiKey`.
pub(crate) fn split_into_lowercase_words(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut before = ' ';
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

/// Whether it names a CSRF token, which is useless without its cookie, and selects no record.
pub fn is_csrf_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["csrf", "xsrf", "authenticity_token", "requestverificationtoken"]
        .iter()
        .any(|part| name.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::{STANDARD, URL_SAFE};
    use proptest::prelude::*;

    #[test]
    fn redacts_key_in_every_encoding() {
        let key = "s3cr/t+key=1 \"x\"";
        let mask = SecretMask::for_api_key(Some(key));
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
            let clean = mask.apply(&text);
            assert!(clean.contains('…'), "{text} -> {clean}");
            assert!(!clean.contains("s3cr") && !clean.contains("key=1"), "{text} -> {clean}");
        }
        assert_eq!(mask.apply("nothing of it"), "nothing of it");
        assert!(!format!("{mask:?}").contains("s3cr"));
    }

    #[test]
    fn leaves_text_unchanged_without_a_key() {
        for key in [None, Some(""), Some("  ")] {
            assert_eq!(SecretMask::for_api_key(key).apply("any text"), "any text");
        }
        assert_eq!(SecretMask::for_api_key(Some("abc")).apply("YWJj abc"), "YWJj …");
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
            let mask = SecretMask::for_api_key(Some(key));
            let text = format!("{before}{key}{after}");
            prop_assert!(!mask.apply(&text).contains(key));
            let encoded = STANDARD.encode(&text);
            let clean = mask.apply(&encoded);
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
            "$skiptoken",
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
        assert!(!redact_plan_secrets(&mut plan).is_empty());
        assert_eq!(plan["cluster"]["custom"], protocol("left out"));
        let text = r#"{"b": 1, "a": {"headers": {"Accept": "a"}}}"#;
        assert_eq!(redact_secrets_in_json_text(text), text);
        for header in ["authorization", "Key", "cookie"] {
            let text = format!(r#"{{"headers": {{"{header}": "me"}}}}"#);
            assert!(!redact_secrets_in_json_text(&text).contains("me"), "{header}");
        }
    }
}
