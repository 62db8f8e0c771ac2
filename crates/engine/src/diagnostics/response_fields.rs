//! Lists the values of a trial's response, so that the user can pick an ID or a token. Secrets are
//! masked.

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::{
    Redactor, SECRET_MASK, is_secret_field, is_secret_header, list_scalars, looks_like_token,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::request::error_message::excerpt;

const MAX_FIELDS: usize = 500;
const MAX_VALUE_CHARS: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseField {
    pub place: CaptureSpec,
    pub text: String,
    /// Whether it looks like a token. Its text is masked then.
    pub is_secret: bool,
}

/// The values of a JSON body, or a short body as a whole, and the captured headers. Of
/// a list, only the first item is shown, and its pointer matches all items.
pub(super) fn list_response_fields(
    text: &str,
    headers: &[(String, String)],
    is_login: bool,
    redactor: &Redactor,
) -> Vec<ResponseField> {
    let mut list = FieldList { fields: Vec::new(), is_login, redactor };
    for (name, value) in headers {
        list.add(CaptureSpec::Header(name.clone()), value, is_secret_header(name));
    }
    list.add_json(String::new(), "", &parse_body(text));
    list.fields
}

/// A body that is not JSON counts as a string if it is a single word.
fn parse_body(text: &str) -> Value {
    fwit_plan::json::parse_json(text.as_bytes()).unwrap_or_else(|_| match text.trim() {
        word if word.is_empty() || word.contains(char::is_whitespace) => Value::Null,
        word => word.into(),
    })
}

struct FieldList<'a> {
    fields: Vec<ResponseField>,
    is_login: bool,
    redactor: &'a Redactor,
}

impl FieldList<'_> {
    fn add(&mut self, place: CaptureSpec, text: &str, is_secret: bool) {
        let text = if is_secret {
            SECRET_MASK.into()
        } else {
            excerpt(&text.into(), MAX_VALUE_CHARS, self.redactor)
        };
        self.fields.push(ResponseField { place, text, is_secret });
    }

    /// `name` is that of the innermost member that contains the value. The parser limits the depth.
    fn add_json(&mut self, pointer: String, name: &str, value: &Value) {
        if self.fields.len() >= MAX_FIELDS {
            return;
        }
        match value {
            Value::Object(members) => {
                for (name, member) in members {
                    // RFC 6901.
                    let escaped = name.replace('~', "~0").replace('/', "~1");
                    self.add_json(format!("{pointer}/{escaped}"), name, member);
                }
            }
            Value::Array(items) => {
                if let Some(first) = items.first() {
                    self.add_json(format!("{pointer}/*"), name, first);
                }
            }
            Value::String(text) => {
                let is_secret = self.is_login || is_secret_field(name, value);
                self.add(CaptureSpec::Pointer(pointer), text, is_secret);
            }
            Value::Null if pointer.is_empty() => {}
            Value::Number(_) | Value::Bool(_) | Value::Null => {
                self.add(
                    CaptureSpec::Pointer(pointer),
                    &value.to_string(),
                    is_secret_field(name, value),
                );
            }
        }
    }
}

/// Only the beginning of a body is shown, and no more tokens fit into that.
const MAX_MASKED_TOKENS: usize = 512;

/// The first values of a whole JSON body that look like tokens.
pub(super) fn list_tokens(text: &str) -> Vec<String> {
    let mut json: Value =
        fwit_plan::json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.trim().into());
    let tokens = list_scalars(&mut json).into_iter().filter_map(|(name, value)| {
        value.as_str().filter(|text| looks_like_token(name, text)).map(String::from)
    });
    tokens.take(MAX_MASKED_TOKENS).collect()
}

#[cfg(test)]
mod tests {

    use super::*;

    fn mask_secret_fields(body: &str) -> String {
        Redactor::default().with_secrets(&list_tokens(body)).redact_beginning(&body.into())
    }

    #[test]
    fn tokens_are_masked_in_a_body_of_any_size() {
        for (count, length) in [(1, 20), (20, 5_000), (3_000, 40), (10_000, 40)] {
            let item = |n| format!(r#"{{"token":"secret{n:05}{}"}}"#, "x".repeat(length));
            let body = format!("[{}]", Vec::from_iter((0..count).map(item)).join(","));
            let masked = mask_secret_fields(&body);
            assert!(masked.contains('…') && !masked.contains("secret"), "{count} of {length}");
        }
    }

    #[test]
    fn short_credentials_are_masked_too() {
        let body = r#"{"user": {"name": "me", "password": "abc"}, "client_secret": "x", "password": 1234}"#;
        let fields = list_response_fields(body, &[], false, &Redactor::default());
        let shown = fields.iter().map(|field| &field.text).filter(|text| *text != SECRET_MASK);
        assert_eq!(Vec::from_iter(shown), ["me"]);
        let masked = r#"{"user":{"name":"me","password":"…"},"client_secret":"…","password":"…"}"#;
        assert_eq!(Redactor::redact_json_fields(body.into()).unmasked(), masked);
    }

    #[test]
    fn an_opaque_refresh_token_is_masked() {
        let masked = mask_secret_fields(r#"{"access":"read-only","refresh":"0123456789abcdef"}"#);
        assert_eq!(masked, r#"{"access":"read-only","refresh":"…"}"#);
    }
}
