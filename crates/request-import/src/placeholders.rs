//! Recognizes the placeholders of a protocol in requests, which are text until they are compiled.

use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::protocol::is_request_placeholder;

pub(crate) use fwit_plan::protocol::KEY_PLACEHOLDER_START;

pub(crate) const KEY_PLACEHOLDER: &str = "${key}";
pub(crate) const VERSION_PLACEHOLDER_START: &str = "${version";
pub(crate) const VALUE_PLACEHOLDER: &str = "${value}";
pub(crate) const UUID_PLACEHOLDER: &str = "${uuid}";

/// A text or a request that may have placeholders.
pub(crate) trait Placeholders {
    fn has_text(&self, text: &str) -> bool;

    /// Whether it has any placeholder or marker, and so is no literal.
    fn has_placeholder(&self) -> bool {
        self.has_text("${")
    }

    fn uses_key(&self) -> bool {
        self.has_text(KEY_PLACEHOLDER_START)
    }

    /// Whether it has a reference that is not resolved yet.
    fn has_marker(&self) -> bool {
        self.has_text(MARKER_START)
    }
}

impl Placeholders for str {
    fn has_text(&self, text: &str) -> bool {
        self.contains(text)
    }
}

impl Placeholders for RequestSpec {
    fn has_text(&self, text: &str) -> bool {
        self.contains(text)
    }
}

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

/// Encloses the name in a marker.
pub(crate) const MARKER_SIGN: char = '~';
pub(crate) const MARKER_START: &str = "${~";

/// Temporary placeholders such as `${~response-1~}`, for values whose final names are not known
/// yet.
///
/// A marker is stored without its closing brace, because an encoder such as `|raw` may precede
/// that.
///
/// The placeholder that stands for a reference during the import, without the closing brace.
pub(crate) fn reference_marker(name: &str) -> String {
    format!("{MARKER_START}{name}{MARKER_SIGN}")
}

/// Makes the markers in a text look like ordinary placeholders, for a message.
pub(crate) fn hide_marker_signs(text: &str) -> String {
    text.replace(MARKER_START, "${").replace("~}", "}")
}

/// Replaces a marker or a placeholder in all parts of a request, by way of its JSON. If that makes
/// the JSON invalid, the request stays unchanged.
pub(crate) fn replace_in_request(request: &mut RequestSpec, from: &str, to: &str) {
    let json = fwit_plan::json::to_compact_string(request).replace(from, to);
    if let Ok(replaced) = fwit_plan::json::parse_json(json.as_bytes()) {
        *request = replaced;
    }
}

/// Private-use characters that enclose a variable's name. Input is assumed not to contain them.
pub(crate) const VARIABLE_START: char = '\u{e000}';
pub(crate) const VARIABLE_END: char = '\u{e001}';
pub(crate) const VARIABLE_MARKERS: [char; 2] = [VARIABLE_START, VARIABLE_END];
/// Stands in for the value placeholder until other placeholders are escaped.
pub(crate) const VALUE_MARKER: &str = "\u{e000}\u{e001}";

/// How a variable appears in a text during the import.
pub(crate) fn mark_variable(name: &str) -> String {
    format!("{VARIABLE_START}{name}{VARIABLE_END}")
}

/// Turns variable markers back into `$NAME`, as the user typed it.
pub(crate) fn restore_variable_syntax(text: &str) -> String {
    text.replace(VARIABLE_START, "$").replace(VARIABLE_END, "")
}
