//! Keeps secrets out of what fwit shows and shares: known ones by their text, and those in a plan
//! by the names of their fields.

mod api_key;
mod commands;
mod copies;
mod foreign;
mod gateway_tokens;
pub(crate) mod literals;
mod mask;
mod mask_style;
mod missing;
mod names;
mod quoted;
mod redactor;

pub use self::api_key::invalid_api_key_message;
pub use self::foreign::{Foreign, ForeignHeaders, ForeignText};
pub use self::gateway_tokens::{GATEWAY_TOKEN_PREFIX, GatewayTokens, without_gateway_tokens};
pub(crate) use self::literals::redact_with_supplied;
pub use self::literals::{
    LiteralSecret, redact_header, redact_path, redact_plan_secrets, redact_secrets_in_json_text,
    redact_setting, without_secrets, without_supplied_secrets,
};
pub use self::mask::{SecretMask, quotable_parts};
pub use self::mask_style::{HEADER_MASK, fingerprint, mask_if_random};
pub(crate) use self::mask_style::{is_marked_mask, is_mask};
pub use self::missing::{
    MissingSecret, describe_missing_secrets, find_missing_secrets, with_secrets,
};
pub(crate) use self::names::is_secret_segment;
pub use self::names::{
    auth_scheme, has_placeholder, is_credential_header, is_credential_name, is_csrf_name,
    is_form_token_name, is_literal_secret, is_secret_header, is_secret_name, is_secret_parameter,
    is_token_header, letters_in_lower_case, mentions_password, split_into_lowercase_words,
    strip_known_scheme,
};
pub use self::quoted::{is_secret_field, list_scalars, looks_like_token};
pub use self::redactor::{Redactor, SECRET_MASK};

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::engine::general_purpose::{STANDARD, URL_SAFE};
    use proptest::prelude::*;

    #[test]
    fn redacts_key_in_every_encoding() {
        let key = "s3cr/t+key=1 \"x\"";
        let redactor = Redactor::for_api_key(Some(key));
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
            let clean = redactor.redact(&text.as_str().into());
            assert!(clean.contains('…'), "{text} -> {clean}");
            assert!(!clean.contains("s3cr") && !clean.contains("key=1"), "{text} -> {clean}");
        }
        assert_eq!(redactor.redact(&"nothing of it".into()), "nothing of it");
        assert!(!format!("{redactor:?}").contains("s3cr"));
    }

    #[test]
    fn leaves_text_unchanged_without_a_key() {
        for key in [None, Some(""), Some("  ")] {
            assert_eq!(Redactor::for_api_key(key).redact(&"any text".into()), "any text");
        }
        assert_eq!(Redactor::for_api_key(Some("abc")).redact(&"YWJj abc".into()), "YWJj …");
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
            let redactor = Redactor::for_api_key(Some(key));
            let text = format!("{before}{key}{after}");
            prop_assert!(!redactor.redact(&text.as_str().into()).contains(key));
            let encoded = STANDARD.encode(&text);
            let clean = redactor.redact(&encoded.as_str().into());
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
