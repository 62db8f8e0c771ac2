//! Tells IDs and tokens from values that may be equal by chance.

use fwit_plan::protocol::edit::is_literal_id;

use crate::placeholders::Placeholders;

/// A shorter value may be in a response by chance.
pub(super) const MIN_DISTINCTIVE_CHARS: usize = 8;

pub(super) fn is_distinctive(value: &str) -> bool {
    value.chars().count() >= MIN_DISTINCTIVE_CHARS
        && value.contains(|c: char| c.is_ascii_digit())
        && !value.contains(char::is_whitespace)
}

pub(super) fn looks_like_id(segment: &str) -> bool {
    is_literal_id(segment) || (is_distinctive(segment) && !segment.has_placeholder())
}
