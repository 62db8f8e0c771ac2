//! Finds the credentials that are written into a plan's own protocol, and removes them from reports
//! and links.

use std::borrow::Cow;
use std::ops::Range;

use serde_json::Value;

use super::fields::{edit_body_fields, edit_query_fields};
use super::names::is_credential_name;
use super::template_literals::{field_literals, has_placeholder, header_literals};
use super::values::{is_json_web_token, is_literal, is_secret_header, is_secret_parameter};

const REDACTED_HEADER_VALUE: &str = "left out";
/// It is valid in a URL and in any body, so the plan stays valid.
const REDACTED_FIELD_VALUE: &str = "left-out";

/// Bounds the nesting that the path of a variant's change causes.
const MAX_PATH_SEGMENTS: usize = 16;

/// A credential that is written into a header or field.
#[allow(missing_debug_implementations, reason = "holds a secret")]
pub struct LiteralSecret {
    pub name: String,
    pub value: String,
}

#[derive(Default)]
struct Redactor {
    found: Vec<LiteralSecret>,
    /// The headers that the protocols send their API key in, whatever they are called.
    key_headers: Vec<String>,
}

impl Redactor {
    fn replace(&mut self, name: &str, value: &mut String, range: Range<usize>, replacement: &str) {
        let secret = &value[range.clone()];
        if secret != replacement {
            self.found
                .push(LiteralSecret { name: name.into(), value: secret.replace("${$}", "$") });
            value.replace_range(range, replacement);
        }
    }

    /// Redacts a secret header. Its placeholders stay.
    fn redact_header(&mut self, name: &str, value: &mut String) {
        if is_literal(value) {
            self.replace(name, value, 0..value.len(), REDACTED_HEADER_VALUE);
        } else if has_placeholder(value) {
            for range in header_literals(name, value).into_iter().rev() {
                self.replace(name, value, range, REDACTED_FIELD_VALUE);
            }
        }
    }

    /// Redacts a secret field. Its placeholders stay.
    fn redact_field(&mut self, name: &str, value: &mut String) {
        if is_literal(value) {
            self.replace(name, value, 0..value.len(), REDACTED_FIELD_VALUE);
        } else if has_placeholder(value) {
            for range in field_literals(value).into_iter().rev() {
                self.replace(name, value, range, REDACTED_FIELD_VALUE);
            }
        }
    }

    /// `parent` is the name of the member that has this value.
    fn visit(&mut self, parent: &str, json: &mut Value) {
        let key_header = json.pointer("/auth/header").and_then(Value::as_str);
        self.key_headers.extend(key_header.map(String::from));
        let members = match json {
            Value::Object(members) => members,
            Value::Array(items) => {
                return items.iter_mut().for_each(|item| self.visit(parent, item));
            }
            _ => return,
        };
        let is_request = parent == "request"
            || members.get("path").is_some_and(Value::is_string)
            || members.contains_key("send");
        for (member, value) in members {
            match (member.as_str(), value) {
                ("headers", Value::Object(headers)) => {
                    for (name, value) in headers {
                        let is_key_header = |key: &String| key.eq_ignore_ascii_case(name);
                        if let Value::String(value) = value
                            && (is_secret_header(name)
                                || self.key_headers.iter().any(is_key_header))
                        {
                            self.redact_header(name, value);
                        }
                    }
                }
                ("path" | "path_with_key", Value::String(path)) => self.redact_query(path),
                ("body" | "send" | "multipart", body) if is_request => self.redact_body(body),
                (path, value) if path.starts_with("cluster.custom") => {
                    self.visit_change(path, value);
                }
                (_, value) => self.visit(member, value),
            }
        }
    }

    fn redact_body(&mut self, body: &mut Value) {
        edit_body_fields(body, &mut |name, value| {
            if is_credential_name(name) || is_json_web_token(value) {
                self.redact_field(name, value);
            }
        });
    }

    fn redact_query(&mut self, path: &mut String) {
        let Some((resource, query)) = path.split_once('?') else { return };
        let edited = edit_query_fields(query, &mut |name, value| {
            if is_credential_name(name) || is_secret_parameter(query, name, value) {
                self.redact_field(name, value);
            }
        });
        *path = format!("{resource}?{edited}");
    }

    /// Treats the value that a variant or a setting gives to a path as if it were at that path.
    fn visit_change(&mut self, path: &str, value: &mut Value) {
        let segments = Vec::from_iter(path.splitn(MAX_PATH_SEGMENTS, '.'));
        let wrap = |inner, name: &&str| Value::from_iter([(*name, inner)]);
        let mut nested = segments.iter().rev().fold(value.take(), wrap);
        self.visit("", &mut nested);
        *value = segments.iter().fold(nested, |mut outer, name| {
            outer.get_mut(*name).map(Value::take).unwrap_or_default()
        });
    }
}

/// Removes the literal secrets from the requests in the JSON of a plan, run or experiment, and
/// returns them.
pub fn redact_plan_secrets(json: &mut Value) -> Vec<LiteralSecret> {
    let mut redactor = Redactor::default();
    redactor.visit("", json);
    redactor.found
}

/// The value of a secret header, without its literal secrets.
pub fn redact_header(name: &str, value: &str) -> String {
    let mut value = value.to_string();
    Redactor::default().redact_header(name, &mut value);
    value
}

/// The value for a path of a plan, as text or JSON, without its literal secrets.
pub fn redact_setting(path: &str, text: &str) -> String {
    // An address with a password is invalid, but its error names the setting.
    if path.contains("nodes") && text.contains('@') {
        return REDACTED_FIELD_VALUE.into();
    }
    let json = crate::json::parse_json::<Value>(text.as_bytes()).ok();
    let json = json.filter(|json| json.is_object() || json.is_array() || json.is_string());
    let is_json = json.is_some();
    let mut redactor = Redactor::default();
    let mut value = json.unwrap_or_else(|| text.into());
    redactor.visit_change(path, &mut value);
    match value {
        _ if redactor.found.is_empty() => text.into(),
        Value::String(text) if !is_json => text,
        json => crate::json::to_compact_string(&json),
    }
}

/// Like [`redact_plan_secrets`], for JSON text. Text without secrets is returned unchanged.
pub fn redact_secrets_in_json_text(text: &str) -> Cow<'_, str> {
    /// As a tree of values, the seconds of a run would take fifty times the size of their text.
    #[derive(serde::Deserialize)]
    struct WithoutSeries {
        #[serde(rename = "series")]
        _series: serde::de::IgnoredAny,
        #[serde(flatten)]
        others: Value,
    }
    if let Ok(WithoutSeries { mut others, .. }) = crate::json::parse_json(text.as_bytes())
        && redact_plan_secrets(&mut others).is_empty()
    {
        return Cow::Borrowed(text);
    }
    let mut json = crate::json::parse_json(text.as_bytes()).unwrap_or_default();
    match redact_plan_secrets(&mut json).is_empty() {
        true => Cow::Borrowed(text),
        false => Cow::Owned(crate::json::to_pretty_string(&json)),
    }
}

/// A path without the literal secrets in its query.
pub fn redact_path(path: &str) -> String {
    let mut path = path.to_string();
    Redactor::default().redact_query(&mut path);
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_removed_from_every_kind_of_body_and_nothing_else() {
        for body in [
            r#"{"user":{"password":"S3"},"key":"k","token":"${t.token}","auth_type":"basic"}"#,
            r#"{"api_key":["S3"],"list":[{"name":"client_secret","value":"S3"}]}"#,
            r#"{"payload":"{\"password\": \"S3\"}","url":"http://a/b?token=S3&c=d"}"#,
            r#"{"query":"mutation($password: String!) { login(a: \"b\", password: \"S3\") { token } }"}"#,
            "{\"a\":1}\n{\"secret\":\"S3\", \"n\": ${int(1,2)}}",
            "user=a&flag&user%5Bpassword%5D=S3&jwt=S3",
            "<a token='S3'><w:Password Type=\"t\">S3</w:Password><pwd><![CDATA[S3]]></pwd><b>c</b></a>",
            "--b\r\nContent-Disposition: form-data; name=\"password\"\r\n\r\nS3\r\n--b--\r\n",
            "user: a\npassword: S3\napi_key = S3\n",
        ] {
            let request = |secret: &str| {
                let text = body.replace("S3", secret);
                let bodies = [serde_json::from_str(&text).unwrap_or_default(), Value::String(text)];
                let path = format!("/a?key=b&api_key={secret}&token=${{uuid}}");
                Value::from_iter(
                    bodies.map(|body| serde_json::json!({ "path": path, "body": body })),
                )
            };
            let mut json = request("S3");
            assert!(
                redact_plan_secrets(&mut json).iter().all(|found| found.value == "S3"),
                "{body}"
            );
            assert_eq!(json, request(REDACTED_FIELD_VALUE));
        }
    }

    #[test]
    fn a_change_is_redacted_like_the_field_at_its_path() {
        for (path, value) in [
            ("headers.Authorization", r#""Bearer S3""#),
            ("headers", r#"{"Cookie":"a=S3; b=${uuid}"}"#),
            ("operations.0.request.path", r#""/a?api_key=S3S3S3-${uuid}""#),
            ("operations.0.request.body", r#"{"password":"S3"}"#),
            ("operations.0.request.body.user.password", r#""S3""#),
        ] {
            let path = format!("cluster.custom.{path}");
            let change = format!(r#"{{"changes":{{"{path}":{value}}}}}"#);
            let texts = [
                redact_secrets_in_json_text(&change).into_owned(),
                redact_setting(&path, value),
                redact_setting(&path, value.trim_matches('"')),
            ];
            assert!(
                texts.iter().all(|text| text.contains("left") && !text.contains("S3")),
                "{texts:?}"
            );
        }
        assert_eq!(redact_setting("nodes", "http://me:S3@a"), "left-out");
    }
}
