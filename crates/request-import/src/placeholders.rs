//! Recognizes the placeholders of a protocol in requests, which are text until they are compiled.

pub(crate) use fwit_plan::protocol::KEY_PLACEHOLDER_START;
use fwit_plan::protocol::file::RequestSpec;

use crate::reference_markers::MARKER_START;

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
