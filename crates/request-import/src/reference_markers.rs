//! Temporary placeholders such as `${~response-1~}`, for values whose final names are not known
//! yet.
//!
//! A marker is stored without its closing brace, because an encoder such as `|raw` may precede
//! that.

use fwit_plan::protocol::file::RequestSpec;

/// Encloses the name in a marker.
pub(crate) const MARKER_SIGN: char = '~';
pub(crate) const MARKER_START: &str = "${~";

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
