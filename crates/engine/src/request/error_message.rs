//! The messages of failed requests: the part of a response that says what went wrong.

use serde_json::Value;

use super::excerpt::{MaskFn, mask_beginning, masked_excerpt, truncate_to_one_line};
use crate::environment::{MAX_BODY_BYTES, TransportError, TransportResponse};

/// Maximum number of characters quoted from a response that does not fit the protocol.
const MAX_EXAMPLE_CHARS: usize = 100;
/// Maximum number of characters of any other message.
const MAX_MESSAGE_CHARS: usize = 1_000;
/// Longer bodies are not parsed, bytes.
const MAX_PARSED_BYTES: usize = 16 * 1024;
/// The fields of a JSON error that may have its message, the most specific first.
const MESSAGE_FIELDS: [&str; 8] =
    ["message", "reason", "detail", "error_description", "error", "errors", "msg", "title"];

/// The message for a response that does not fit the protocol, with its beginning.
pub fn protocol_mismatch_message(reply: &TransportResponse, mask: MaskFn) -> String {
    let start = masked_excerpt(reply.text.as_deref().unwrap_or_default(), MAX_EXAMPLE_CHARS, mask);
    format!("HTTP {}, but not a valid response for this protocol: {start}", reply.status)
}

/// The message for a response that is an error only because of this rule.
pub fn failing_rule_message(reply: &TransportResponse, rule: &str, mask: MaskFn) -> String {
    let subject =
        if reply.redirect { "a redirect".into() } else { format!("HTTP {}", reply.status) };
    let message = format!("{subject} matches the rule {}", mask(rule));
    match extract_error_message(reply.text.as_deref().unwrap_or_default(), mask) {
        detail if detail.is_empty() => message,
        detail => format!("{message}: {detail}"),
    }
}

/// The message for a failed request. `Ok(None)` is a timeout.
pub fn failure_message(
    reply: &Result<Option<TransportResponse>, TransportError>,
    mask: MaskFn,
) -> String {
    match reply {
        Err(error) => mask(&error.to_string()),
        Ok(Some(reply)) if reply.redirect => "a redirect".into(),
        Ok(Some(reply)) if reply.too_long => {
            format!(
                "HTTP {}: fwit reads at most {} MiB of a body that it needs",
                reply.status,
                MAX_BODY_BYTES / 1024 / 1024
            )
        }
        Ok(None) => "no response within the timeout".into(),
        Ok(Some(reply)) => {
            match extract_error_message(reply.text.as_deref().unwrap_or_default(), mask) {
                message if message.is_empty() => format!("HTTP {}", reply.status),
                message => format!("HTTP {}: {message}", reply.status),
            }
        }
    }
}

/// The message of an error in JSON, XML or HTML; otherwise the body's first line.
fn extract_error_message(body: &str, mask: MaskFn) -> String {
    let body = body.trim();
    if body.starts_with('{')
        && body.len() <= MAX_PARSED_BYTES
        && let Ok(json) = fwit_plan::json::parse_json(body.as_bytes())
        && let Some(message) = json_error_message(&json)
    {
        return masked_excerpt(&message, MAX_MESSAGE_CHARS, mask);
    }
    let body = mask_beginning(body, mask);
    let message = if body.starts_with('<') { markup_error_message(&body) } else { None };
    let first_line = body.lines().next().unwrap_or_default();
    truncate_to_one_line(message.as_deref().unwrap_or(first_line), MAX_MESSAGE_CHARS)
}

/// The error in a message of an event stream, if it reports one.
pub fn extract_stream_error(message: &str, mask: MaskFn) -> Option<String> {
    let value: Value = fwit_plan::json::parse_json(message.as_bytes()).ok()?;
    let kind = value.get("type").and_then(Value::as_str);
    let error = match kind.filter(|kind| kind.eq_ignore_ascii_case("error")) {
        Some(_) => value.get("object").unwrap_or(&value),
        None => value.get("error")?,
    };
    Some(masked_excerpt(&json_error_message(error)?, MAX_MESSAGE_CHARS, mask))
}

fn json_error_message(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Array(list) => list.iter().find_map(json_error_message),
        Value::Object(fields) => {
            MESSAGE_FIELDS.iter().find_map(|name| json_error_message(fields.get(*name)?))
        }
        _ => None,
    }
}

/// `Code: Message` of an S3 error, or the title of an HTML page.
fn markup_error_message(body: &str) -> Option<String> {
    let element = |name: &str| {
        let (_, rest) = body.split_once(&format!("<{name}>"))?;
        Some(rest.split('<').next()?.trim())
    };
    let parts: Vec<&str> = ["Code", "Message", "title"].into_iter().filter_map(element).collect();
    (!parts.is_empty()).then(|| parts.join(": "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_is_found_in_json_xml_and_html() {
        let s3 = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>AccessDenied</Code>\
                  <Message>Access Denied.</Message><Key>k</Key></Error>";
        let kubernetes = "{\n  \"kind\": \"Status\",\n  \"metadata\": {},\n  \"message\": \
                          \"configmaps is forbidden\",\n  \"reason\": \"Forbidden\"\n}";
        for (body, message) in [
            (s3, "AccessDenied: Access Denied."),
            (kubernetes, "configmaps is forbidden"),
            (r#"{"errors":["permission denied"]}"#, "permission denied"),
            (r#"{"error":{"type":"x","reason":"no such index"}}"#, "no such index"),
            ("<html>\n<head><title>502 Bad Gateway</title></head>", "502 Bad Gateway"),
            (r#"{"code":7}"#, r#"{"code":7}"#),
            ("disk full\nat line 3", "disk full"),
            ("", ""),
        ] {
            assert_eq!(extract_error_message(body, &str::to_owned), message);
        }
    }

    #[test]
    fn extracts_error_from_stream_message() {
        let expired = r#"{"type":"ERROR","object":{"message":"too old resource version"}}"#;
        assert_eq!(
            extract_stream_error(expired, &str::to_owned).as_deref(),
            Some("too old resource version")
        );
        let compacted = r#"{"error":{"message":"required revision has been compacted"}}"#;
        assert!(
            extract_stream_error(compacted, &str::to_owned)
                .is_some_and(|error| error.ends_with("compacted"))
        );
        assert_eq!(
            extract_stream_error(
                r#"{"type":"ADDED","object":{"message":"hello"}}"#,
                &str::to_owned
            ),
            None
        );
    }
}
