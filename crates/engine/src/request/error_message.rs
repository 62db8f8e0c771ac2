//! The messages of failed requests: the part of a response that says what went wrong.

use fwit_plan::secret::{ForeignText, Redactor};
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
pub fn protocol_mismatch_message(reply: &TransportResponse, redactor: &Redactor) -> String {
    let start = body_excerpt(reply, MAX_EXAMPLE_CHARS, redactor);
    format!("HTTP {}, but not a valid response for this protocol: {start}", reply.status)
}

/// The message for a response that is an error only because of this rule.
pub fn failing_rule_message(reply: &TransportResponse, rule: &str, redactor: &Redactor) -> String {
    let subject =
        if reply.redirect { "a redirect".into() } else { format!("HTTP {}", reply.status) };
    let message = format!("{subject} matches the rule {}", redactor.redact(&rule.into()));
    match extract_error_message(reply.text.as_ref(), redactor) {
        detail if detail.is_empty() => message,
        detail => format!("{message}: {detail}"),
    }
}

/// The message for a failed request. `Ok(None)` is a timeout.
pub fn failure_message(
    reply: &Result<Option<TransportResponse>, TransportError>,
    redactor: &Redactor,
) -> String {
    match reply {
        Err(error) => redactor.redact(&error.message()),
        Ok(Some(reply)) if reply.redirect => "a redirect".into(),
        Ok(Some(reply)) if reply.too_long => {
            format!(
                "HTTP {}: fwit reads at most {} MiB of a body that it needs",
                reply.status,
                MAX_BODY_BYTES / 1024 / 1024
            )
        }
        Ok(None) => "no response within the timeout".into(),
        Ok(Some(reply)) => match extract_error_message(reply.text.as_ref(), redactor) {
            message if message.is_empty() => format!("HTTP {}", reply.status),
            message => format!("HTTP {}: {message}", reply.status),
        },
    }
}

/// The message of an error in JSON, XML or HTML; otherwise the body's first line.
pub(super) fn extract_error_message(text: Option<&ForeignText>, redactor: &Redactor) -> String {
    let Some(text) = text else { return String::new() };
    let body = text.unmasked().trim();
    if body.starts_with(['{', '['])
        && body.len() <= MAX_PARSED_BYTES
        && let Ok(json) = fwit_plan::json::parse_json(body.as_bytes())
        && let Some(message) = json_error_message(&json)
    {
        return excerpt(&message, MAX_MESSAGE_CHARS, &redactor.clone().with_secrets_in(text));
    }
    let body = redactor.redact_beginning(text);
    let message = if body.starts_with('<') { markup_error_message(&body) } else { None };
    let first_line = body.lines().next().unwrap_or_default();
    truncate_to_one_line(message.as_deref().unwrap_or(first_line), MAX_MESSAGE_CHARS)
}

/// The error in a message of an event stream, if it reports one.
pub fn extract_stream_error(message: &ForeignText, redactor: &Redactor) -> Option<String> {
    let value: Value = fwit_plan::json::parse_json(message.unmasked().as_bytes()).ok()?;
    let kind = value.get("type").and_then(Value::as_str);
    let error = match kind.filter(|kind| kind.eq_ignore_ascii_case("error")) {
        Some(_) => value.get("object").unwrap_or(&value),
        None => value.get("error")?,
    };
    Some(excerpt(
        &json_error_message(error)?,
        MAX_MESSAGE_CHARS,
        &redactor.clone().with_secrets_in(message),
    ))
}

fn json_error_message(value: &Value) -> Option<ForeignText> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text.as_str().into()),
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

/// The beginning of a server's text, in one line.
pub fn excerpt(text: &ForeignText, max_chars: usize, redactor: &Redactor) -> String {
    truncate_to_one_line(&redactor.redact_beginning(text), max_chars)
}

pub fn body_excerpt(reply: &TransportResponse, max_chars: usize, redactor: &Redactor) -> String {
    reply.text.as_ref().map(|body| excerpt(body, max_chars, redactor)).unwrap_or_default()
}

fn truncate_to_one_line(text: &str, max_chars: usize) -> String {
    let pieces = text.split_whitespace().flat_map(|word| [" ", word]).skip(1);
    pieces.flat_map(str::chars).take(max_chars).collect()
}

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
            assert_eq!(extract_error_message(Some(&body.into()), &Redactor::default()), message);
        }
    }

    #[test]
    fn extracts_error_from_stream_message() {
        let expired = r#"{"type":"ERROR","object":{"message":"too old resource version"}}"#;
        assert_eq!(
            extract_stream_error(&expired.into(), &Redactor::default()).as_deref(),
            Some("too old resource version")
        );
        let compacted = r#"{"error":{"message":"required revision has been compacted"}}"#;
        assert!(
            extract_stream_error(&compacted.into(), &Redactor::default())
                .is_some_and(|error| error.ends_with("compacted"))
        );
        assert_eq!(
            extract_stream_error(
                &r#"{"type":"ADDED","object":{"message":"hello"}}"#.into(),
                &Redactor::default()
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
