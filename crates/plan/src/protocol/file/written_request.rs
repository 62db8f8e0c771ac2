//! A request as people write it. `form` is only a spelling of a text body, so no other code knows it.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use super::{MultipartSpec, RequestSpec};
use crate::json::digits_of_placeholder;
use crate::protocol::encoding::encode_form_template;
use crate::protocol::http_method::HttpMethod;

pub const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(crate) struct WrittenRequest {
    pub method: HttpMethod,
    /// Path and query.
    pub path: String,
    /// A text, or JSON, which is sent as text.
    pub body: Option<Value>,
    /// The fields of a URL-encoded form, instead of `body`. A list repeats its field.
    pub form: Option<Map<String, Value>>,
    /// Content type of the body.
    #[serde(rename = "type")]
    pub content_type: Option<String>,
    #[serde(default, deserialize_with = "crate::protocol::headers::deserialize_headers")]
    pub headers: BTreeMap<String, String>,
    /// The parts of a multipart body, instead of `body`.
    #[serde(default)]
    pub multipart: Vec<MultipartSpec>,
}

impl TryFrom<WrittenRequest> for RequestSpec {
    type Error = String;

    fn try_from(written: WrittenRequest) -> Result<RequestSpec, String> {
        let WrittenRequest { method, path, mut body, form, mut content_type, headers, multipart } =
            written;
        if let Some(form) = form {
            if body.is_some() || !multipart.is_empty() {
                return Err("has “form” and another body: choose one".into());
            }
            body = Some(encode_form(&form)?.into());
            if !headers.keys().any(|name| name.eq_ignore_ascii_case("content-type")) {
                content_type.get_or_insert(FORM_CONTENT_TYPE.into());
            }
        }
        Ok(RequestSpec { method, path, body, content_type, headers, multipart })
    }
}

fn encode_form(form: &Map<String, Value>) -> Result<String, String> {
    let mut pairs = Vec::new();
    for (name, value) in form {
        for value in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
            let text = match value {
                Value::String(text) => digits_of_placeholder(text).unwrap_or(text).into(),
                Value::Null => String::new(),
                Value::Bool(_) | Value::Number(_) => value.to_string(),
                Value::Array(_) | Value::Object(_) => {
                    return Err(format!(
                        "a form has no nested values: write a field such as “{name}[a]” for each"
                    ));
                }
            };
            pairs.push(format!("{}={}", encode_form_template(name), encode_form_template(&text)));
        }
    }
    Ok(pairs.join("&"))
}

/// The `form` that has exactly this body, if there is one.
pub fn decode_form(body: &str) -> Option<Map<String, Value>> {
    let pairs = form_urlencoded::parse(body.as_bytes());
    let form = pairs.map(|(name, value)| (name.into(), value.into())).collect();
    (encode_form(&form).ok()? == body).then_some(form)
}
