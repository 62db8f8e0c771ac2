//! Finds the credentials that are written into a plan's own protocol, and removes them from reports
//! and links.

use std::borrow::Cow;

use serde_json::Value;

use super::fields::{edit_body_fields, edit_query_fields};
use super::{is_credential_name, is_secret_name};

const REDACTED_HEADER_VALUE: &str = "left out";
/// It is valid in a URL and in any body, so the plan stays valid.
const REDACTED_FIELD_VALUE: &str = "left-out";

/// A header or field that has a credential instead of a placeholder.
#[allow(missing_debug_implementations, reason = "holds a secret")]
pub struct LiteralSecret {
    pub name: String,
    pub value: String,
}

/// Removes the literal secrets from the requests in the JSON of a plan, run or experiment, and
/// returns them.
pub fn redact_plan_secrets(json: &mut Value) -> Vec<LiteralSecret> {
    let (mut found, mut pending) = (Vec::new(), vec![json]);
    let mut redact = |name: &str, value: &mut String, replacement: &str| {
        if value != replacement {
            found.push(LiteralSecret {
                name: name.into(),
                value: std::mem::replace(value, replacement.into()),
            });
        }
    };
    while let Some(json) = pending.pop() {
        let members = match json {
            Value::Object(members) => members,
            other => {
                pending.extend(other.as_array_mut().into_iter().flatten());
                continue;
            }
        };
        let is_request =
            members.get("path").is_some_and(Value::is_string) || members.contains_key("send");
        for (member, value) in members {
            match (member.as_str(), value) {
                ("headers", Value::Object(headers)) => {
                    for (name, value) in headers {
                        if let Value::String(value) = value
                            && is_secret_header(name, value)
                        {
                            redact(name, value, REDACTED_HEADER_VALUE);
                        }
                    }
                }
                ("path" | "path_with_key", Value::String(path)) => {
                    edit_secret_parameters(path, &mut |name, value| {
                        redact(name, value, REDACTED_FIELD_VALUE);
                    });
                }
                ("body" | "send" | "multipart", body) if is_request => {
                    edit_body_fields(body, &mut |name, value| {
                        if is_literal_secret(name, value) {
                            redact(name, value, REDACTED_FIELD_VALUE);
                        }
                    });
                }
                (_, value) => pending.push(value),
            }
        }
    }
    found
}

/// Like [`redact_plan_secrets`], for JSON text. Text without secrets is returned unchanged.
pub fn redact_secrets_in_json_text(text: &str) -> Cow<'_, str> {
    let mut json = crate::json::parse_json(text.as_bytes()).unwrap_or_default();
    match redact_plan_secrets(&mut json).is_empty() {
        true => Cow::Borrowed(text),
        false => Cow::Owned(crate::json::to_pretty_string(&json)),
    }
}

/// A path without the literal secrets in its query.
pub fn redact_path(path: &str) -> String {
    let mut path = path.to_string();
    edit_secret_parameters(&mut path, &mut |_, value| *value = REDACTED_FIELD_VALUE.into());
    path
}

fn edit_secret_parameters(path: &mut String, edit: &mut dyn FnMut(&str, &mut String)) {
    let Some((resource, query)) = path.split_once('?') else { return };
    let edited = edit_query_fields(query, &mut |name, value| {
        if is_secret_parameter(query, name, value) {
            edit(name, value);
        }
    });
    *path = format!("{resource}?{edited}");
}

/// `${$}` is only an escaped dollar sign.
fn is_literal(value: &str) -> bool {
    !["", "true", "false", "null"].contains(&value) && !value.replace("${$}", "").contains("${")
}

pub fn is_literal_secret(name: &str, value: &str) -> bool {
    is_credential_name(name) && is_literal(value)
}

/// A parameter `key` is data, but a header `Key` is not.
fn is_secret_header(name: &str, value: &str) -> bool {
    (is_secret_name(name) || ["key", "cookie"].iter().any(|other| name.eq_ignore_ascii_case(other)))
        && is_literal(value)
}

pub fn is_secret_parameter(query: &str, name: &str, value: &str) -> bool {
    // InfluxDB 1 has user and password in `u` and `p`.
    let is_password = name == "p" && query.split('&').any(|pair| pair.starts_with("u="));
    is_literal_secret(name, value)
        || is_password && is_literal(value)
        || looks_like_api_key(name, value)
}

/// Whether a parameter with an ambiguous name has an API key as its value: a long mix of letters
/// and digits. IDs have letters of only one case.
fn looks_like_api_key(name: &str, value: &str) -> bool {
    let has = |is: fn(&u8) -> bool| value.bytes().any(|b| is(&b));
    let is_random = value.len() >= 24
        && value.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
        && has(u8::is_ascii_digit)
        && has(u8::is_ascii_lowercase);
    is_random
        && match name.to_ascii_lowercase().as_str() {
            "key" => has(u8::is_ascii_uppercase),
            "appid" | "app_id" => true,
            _ => false,
        }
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
}
