//! Tells whether a value that is written into a request is a secret.

use super::names::{is_credential_name, is_secret_name};
use super::template_literals::has_placeholder;

/// A shorter value is not taken for an API key because of its characters alone.
const MIN_API_KEY_CHARS: usize = 24;

pub(super) fn is_literal(value: &str) -> bool {
    !["", "true", "false", "null"].contains(&value) && !has_placeholder(value)
}

pub fn is_literal_secret(name: &str, value: &str) -> bool {
    (is_credential_name(name) && is_literal(value)) || is_json_web_token(value)
}

/// Its three parts are Base64, and the first two encode JSON objects.
pub(super) fn is_json_web_token(value: &str) -> bool {
    let is_base64 =
        || value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.=".contains(&byte));
    value.starts_with("eyJ")
        && value.contains(".eyJ")
        && value.matches('.').count() == 2
        && is_base64()
}

/// A parameter `key` is data, but a header `Key` is not.
pub(super) fn is_secret_header(name: &str) -> bool {
    is_secret_name(name) || ["key", "cookie"].iter().any(|other| name.eq_ignore_ascii_case(other))
}

pub fn is_secret_parameter(query: &str, name: &str, value: &str) -> bool {
    // InfluxDB 1 has user and password in `u` and `p`.
    let is_password = name == "p" && query.split('&').any(|pair| pair.starts_with("u="));
    is_literal_secret(name, value)
        || (is_password && is_literal(value))
        || looks_like_api_key(name, value)
}

/// Whether a parameter with an ambiguous name has an API key as its value: a long mix of letters
/// and digits. IDs have letters of only one case.
fn looks_like_api_key(name: &str, value: &str) -> bool {
    let has = |is: fn(&u8) -> bool| value.bytes().any(|b| is(&b));
    let is_random = value.len() >= MIN_API_KEY_CHARS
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
