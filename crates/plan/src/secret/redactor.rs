//! Turns foreign text into text that can be shown or saved.

use std::ops::Range;
use std::sync::Arc;

use serde_json::Value;

use super::commands::{find_as_value, find_named_secrets};
use super::foreign::ForeignText;
use super::literals::redact_header;
use super::mask::SecretMask;
use super::quoted::{find_quoted_secrets, is_secret_field, list_scalars};
use crate::json::{parse_json, to_compact_string};

const REPLACEMENT: &str = "…";
/// Stands for a secret in a field or in commands. Commands that have it are imported like the
/// original, without credentials.
pub const SECRET_MASK: &str = "••••••";
/// Excerpts are taken from this many bytes at the beginning of a text.
const MAX_EXCERPT_BYTES: usize = 4 * 1024;

/// Replaces the secrets that were registered with it, and those that a text itself reveals.
#[derive(Clone, Debug, Default)]
pub struct Redactor {
    masks: Vec<Arc<SecretMask>>,
    public_texts: Arc<[String]>,
}

impl Redactor {
    pub fn for_api_key(key: Option<&str>) -> Redactor {
        Redactor::default().with_mask(SecretMask::for_api_key(key))
    }

    #[must_use]
    pub fn with_mask(mut self, mask: impl Into<Arc<SecretMask>>) -> Redactor {
        self.masks.push(mask.into());
        self
    }

    #[must_use]
    pub fn with_secrets(self, secrets: &[String]) -> Redactor {
        if secrets.is_empty() {
            return self;
        }
        self.with_mask(SecretMask::new(secrets.iter().map(String::as_str)))
    }

    /// For showing a part of `whole`, which may repeat a secret without its field's name.
    #[must_use]
    pub fn with_secrets_in(self, whole: &ForeignText) -> Redactor {
        self.with_secrets(&find_quoted_secrets(beginning(whole)))
    }

    /// A secret is not replaced within these texts, which results show anyway. Replacing it there
    /// would garble them and reveal the secret.
    #[must_use]
    pub fn with_public_texts(self, public_texts: Arc<[String]>) -> Redactor {
        Redactor { public_texts, ..self }
    }

    pub fn redact(&self, text: &ForeignText) -> String {
        self.replace_secrets(text.unmasked())
    }

    /// Whether the text has a secret that was registered. This is much faster than masking it.
    pub fn has_known_secret(&self, text: &str) -> bool {
        self.masks.iter().any(|mask| mask.is_found_in(text.as_bytes()))
    }

    /// Takes bounded time. Shorten a text only after this, because a part of a secret would not be
    /// recognized.
    pub fn redact_beginning(&self, text: &ForeignText) -> String {
        self.replace_secrets(beginning(text))
    }

    /// In one pass: one mask after the other could cut a secret that begins like another, and miss
    /// its rest.
    fn replace_secrets(&self, text: &str) -> String {
        let detected = SecretMask::new(find_quoted_secrets(text).iter().map(String::as_str));
        let masks = self.masks.iter().map(Arc::as_ref).chain([&detected]);
        let mut ranges = Vec::from_iter(masks.flat_map(|mask| mask.find_in(text.as_bytes())));
        for (start, public) in
            self.public_texts.iter().flat_map(|public| text.match_indices(public))
        {
            ranges.retain(|range| range.start < start || range.end > start + public.len());
        }
        replace_ranges(text, ranges, REPLACEMENT)
    }

    /// Replaces the secrets in commands by [`SECRET_MASK`], and keeps all else as it was typed. `key`
    /// is the credential that was found in them. Values for which `is_data` holds stay.
    pub fn redact_commands(
        text: &str,
        key: Option<&str>,
        is_data: &dyn Fn(&str) -> bool,
    ) -> String {
        let mut ranges = find_named_secrets(text);
        ranges.retain(|range| !is_data(&text[range.clone()]));
        // Of `user:password`, only the password is secret.
        let secret = key.map(|key| key.split_once(':').map_or(key, |(_, password)| password));
        ranges.extend(secret.into_iter().flat_map(|secret| find_as_value(text, secret)));
        replace_ranges(text, ranges, SECRET_MASK)
    }

    /// Replaces the values of the secret fields in a JSON body. A short password is masked only in
    /// its own place, because the same text elsewhere is probably something else.
    pub fn redact_json_fields(body: ForeignText) -> ForeignText {
        let Ok(mut json) = parse_json::<Value>(body.unmasked().as_bytes()) else { return body };
        let mut secrets = list_scalars(&mut json);
        secrets.retain(|(name, value)| is_secret_field(name, value));
        if secrets.is_empty() {
            return body;
        }
        for (_, value) in secrets {
            *value = REPLACEMENT.into();
        }
        json.to_string().as_str().into()
    }

    /// Replaces the credentials of these headers in the JSON of a plan. Their placeholders stay.
    pub fn redact_headers_in_plan(json: &str, headers: &[(String, String)]) -> String {
        headers.iter().fold(json.into(), |json, (name, value)| {
            json.replace(&to_compact_string(value), &to_compact_string(&redact_header(name, value)))
        })
    }
}

/// Ranges that overlap get one replacement.
fn replace_ranges(text: &str, mut ranges: Vec<Range<usize>>, replacement: &str) -> String {
    ranges.sort_unstable_by_key(|range| range.start);
    let mut masked = String::new();
    let mut copied = 0;
    for range in ranges {
        if let Some(before) = text.get(copied..text.floor_char_boundary(range.start)) {
            masked.extend([before, replacement]);
        }
        copied = copied.max(text.ceil_char_boundary(range.end));
    }
    masked + &text[copied..]
}

fn beginning(text: &ForeignText) -> &str {
    let text = text.unmasked().trim_start();
    &text[..text.floor_char_boundary(MAX_EXCERPT_BYTES)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_reveals_its_own_secrets() {
        for (text, expected) in [
            (
                r#"Get "http://a/b?page=2&api_key=hunter2": why? EOF"#,
                r#"Get "http://a/b?page=2&api_key=…": why? EOF"#,
            ),
            ("from http://a/ to pg://me:abc@b/", "from http://a/ to pg://me:…@b/"),
            ("-H Authorization: Bearer abcd1234 failed", "-H Authorization: Bearer … failed"),
            (
                "Authorization: Basic bWUcHcKa, X-Api-Key: abcd1234",
                "Authorization: Basic …, X-Api-Key: …",
            ),
            ("{'Cookie': 'theme=dark; s=abcd1234'}", "{'Cookie': 'theme=dark; s=…'}"),
            ("GET /d;jsessionid=abcd1234?a=b", "GET /d;jsessionid=…?a=b"),
            ("expired: eyJhbGc.eyJzdWI.c2ln.", "expired: …."),
        ] {
            assert_eq!(Redactor::default().redact(&text.into()), expected);
        }
        for text in [
            "Bearer authentication is required",
            "/a?token=[token]",
            "/v/1?session=1",
            "Auth: Step1Login",
            "Authorization: LoginPage",
        ] {
            assert_eq!(Redactor::default().redact(&text.into()), text);
        }
    }

    #[test]
    fn only_secrets_that_lie_wholly_within_the_public_text_are_kept() {
        let secrets = ["1".into(), "http://10.0.0.1/reset/abc".into()];
        let redactor = Redactor::default()
            .with_secrets(&secrets)
            .with_public_texts(Arc::new(["http://10.0.0.1".into()]));
        let text = "http://10.0.0.1: item 1 or http://10.0.0.1/reset/abc";
        assert_eq!(redactor.redact(&text.into()), "http://10.0.0.1: item … or …");
    }

    #[test]
    fn debug_output_has_no_foreign_text() {
        assert!(!format!("{:?}", ForeignText::from("hunter2")).contains("hunter2"));
    }
}
