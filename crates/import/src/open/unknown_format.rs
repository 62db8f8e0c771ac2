//! Chooses the error for a file that no importer recognizes.

use super::starts_with_json_object;
use crate::error::ImportError;
use crate::input::HEAD_BYTES;
use crate::unsupported_formats::unsupported_format_error;

/// The error to report if none of a file's JSON documents is a result.
pub(super) fn explain_missing_json_results(name: &str, head: &[u8]) -> ImportError {
    let unknown = unsupported_format_error(head);
    let is_whole_file = head.len() < HEAD_BYTES;
    // The scripts of a report begin with a comment, and have objects.
    let is_script = file_extension(name) == "js";
    if is_whole_file && !is_script { prefer_json_syntax_error(unknown, head) } else { unknown }
}

/// If an unrecognized text is meant to be JSON, its syntax error is the likely reason.
pub(super) fn prefer_json_syntax_error(
    unknown_format_error: ImportError,
    text: &[u8],
) -> ImportError {
    let is_unknown = matches!(unknown_format_error, ImportError::UnknownFormat { .. });
    if !is_unknown || !is_meant_as_json(text) {
        return unknown_format_error;
    }
    let Err(error) = fwit_plan::json::parse_json::<serde::de::IgnoredAny>(text) else {
        return unknown_format_error;
    };
    let reason = format!("{}. JSON allows no comments and no trailing commas", error.message);
    ImportError::malformed("JSON", error.location, reason)
}

fn file_extension(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}

/// Whether a text begins like JSON, or like JSON below a comment.
fn is_meant_as_json(text: &[u8]) -> bool {
    let mut lines = text.trim_ascii_start().split(|byte| *byte == b'\n');
    let is_below_comment =
        lines.next().is_some_and(|line| line.starts_with(b"//") || line.starts_with(b"/*"))
            && lines.any(starts_with_json_object)
            && lines.next().is_some_and(|line| line.trim_ascii_start().starts_with(b"\""));
    starts_with_json_object(text) || text.trim_ascii_start().starts_with(b"[{") || is_below_comment
}
