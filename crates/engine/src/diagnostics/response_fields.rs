//! Lists the values of a trial's response, so that the user can pick an ID or a token. Secrets are
//! masked.

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::secret_fields::{MASK, looks_like_token};
use crate::request::excerpt::{MaskFn, masked_excerpt};

const MAX_FIELDS: usize = 60;
const MAX_VALUE_CHARS: usize = 80;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseField {
    pub place: CaptureSpec,
    pub text: String,
    /// Whether it looks like a token. Its text is masked then.
    pub is_secret: bool,
}

/// The strings and numbers of a JSON body, or a short body as a whole, and the captured headers. Of
/// a list, only the first item is shown, and its pointer matches all items.
pub(super) fn list_response_fields(
    text: &str,
    headers: &[(String, String)],
    is_login: bool,
    mask: MaskFn,
) -> Vec<ResponseField> {
    let mut list = FieldList { fields: Vec::new(), is_login, mask };
    for (name, value) in headers {
        list.add(CaptureSpec::Header(name.clone()), value, is_secret_name(name));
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
    mask: MaskFn<'a>,
}

impl FieldList<'_> {
    fn add(&mut self, place: CaptureSpec, text: &str, is_secret: bool) {
        let text =
            if is_secret { MASK.into() } else { masked_excerpt(text, MAX_VALUE_CHARS, self.mask) };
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
                let is_secret = self.is_login || looks_like_token(name, text);
                self.add(CaptureSpec::Pointer(pointer), text, is_secret);
            }
            Value::Number(number) => {
                self.add(CaptureSpec::Pointer(pointer), &number.to_string(), false);
            }
            Value::Null | Value::Bool(_) => {}
        }
    }
}
