//! The messages of failed requests: the part of a response that says what went wrong.

use serde_json::Value;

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

/// Messages are taken from this many bytes at the beginning of a text.
const MAX_MASKED_BYTES: usize = 4 * 1024;

/// Removes the secrets from a server's text.
pub type MaskFn<'a> = &'a dyn Fn(&str) -> String;

/// The beginning of a server's text. It is masked first, because a part of a secret would not be
/// recognized.
pub fn masked_excerpt(text: &str, max_chars: usize, mask: MaskFn) -> String {
    truncate_to_one_line(&mask_beginning(text, mask), max_chars)
}

pub fn mask_beginning(text: &str, mask: MaskFn) -> String {
    mask(&text[..text.floor_char_boundary(MAX_MASKED_BYTES)])
}

fn truncate_to_one_line(text: &str, max_chars: usize) -> String {
    let pieces = text.split_whitespace().flat_map(|word| [" ", word]).skip(1);
    pieces.flat_map(str::chars).take(max_chars).collect()
}

// Removes the key from a message, so that the messages of different keys are equal.

/// A key of this length does not occur in a message by chance.
const MIN_DISTINCTIVE_KEY_BYTES: usize = 8;
pub(crate) const KEY_PLACEHOLDER: &str = "${key}";

/// Replaces a request's key in its message, so that errors of different keys form one group.
pub fn replace_item_key_with_placeholder(message: String, key: &str) -> String {
    // A server's ID may be a short number, which must not replace the HTTP status.
    match message.split_once(": ") {
        // The whole key is masked, like any other secret.
        _ if key == "…" => message,
        _ if key.len() >= MIN_DISTINCTIVE_KEY_BYTES => message.replace(key, KEY_PLACEHOLDER),
        Some((status, text)) => {
            format!("{status}: {}", replace_whole_word(text, key, KEY_PLACEHOLDER))
        }
        None => message,
    }
}

/// Replaces a word where no letter or digit is next to it.
fn replace_whole_word(text: &str, word: &str, replacement: &str) -> String {
    let mut out = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices(word).take_while(|_| !word.is_empty()) {
        let end = start + word.len();
        if !text[..start].ends_with(char::is_alphanumeric)
            && !text[end..].starts_with(char::is_alphanumeric)
        {
            out.extend([&text[copied..start], replacement]);
            copied = end;
        }
    }
    out + &text[copied..]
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

    #[test]
    fn errors_of_different_keys_have_one_message() {
        let message = |key: &str| {
            replace_item_key_with_placeholder(format!("HTTP 422: \"{key}\" is invalid"), key)
        };
        assert_eq!(message("stress-key-4"), "HTTP 422: \"${key}\" is invalid");
        assert_eq!(message("stress-key-22"), message("stress-key-4"));
    }
}
