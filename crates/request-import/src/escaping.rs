//! Escapes the `${` in a source that a protocol would mistake for a placeholder.

use fwit_plan::protocol::is_request_placeholder;

use crate::placeholders::{KEY_PLACEHOLDER, VALUE_PLACEHOLDER};
use crate::reference_markers::MARKER_SIGN;

/// Escapes `${` so that it is not read as a placeholder. `${key}` and `${value}` are kept, because
/// users write them on purpose.
pub(crate) fn escape_unintended_placeholders(text: &str) -> String {
    let escaped = text.replace("${", "${$}{");
    escaped.replace("${$}{key}", KEY_PLACEHOLDER).replace("${$}{value}", VALUE_PLACEHOLDER)
}

/// Escapes each `${` that begins no known placeholder. It is for commands:
/// users may write any placeholder in them.
pub fn escape_unknown_placeholders(text: &str) -> String {
    let mut parts = text.split("${");
    let start = parts.next().unwrap_or_default().to_string();
    parts.fold(start, |out, part| match part.split_once('}') {
        Some((name, _)) if is_known_placeholder(name) => out + "${" + part,
        _ => out + "${$}{" + part,
    })
}

/// Whether `${name}` is a marker, or a placeholder that a request may have.
pub(crate) fn is_known_placeholder(name: &str) -> bool {
    name.starts_with(MARKER_SIGN) || is_request_placeholder(name)
}
