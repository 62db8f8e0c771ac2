//! Searches the source text of templates for placeholders.
//!
//! Edits and the analysis of records work on protocols that are not compiled yet, and may be
//! invalid, so text is all that they have. A search for a name also finds the longer names that
//! begin with it.

use super::file::RequestSpec;
use super::generated::GeneratedValue;
use super::placeholder::RUN_PLACEHOLDER;

pub(super) const PLACEHOLDER_START: &str = "${";
/// How a placeholder for the key begins, whatever its encoder is.
pub const KEY_PLACEHOLDER_START: &str = "${key";
pub(super) const KEY_PLACEHOLDER: &str = "${key}";
pub(super) const KEY_NUMBER_PLACEHOLDER: &str = "${key|number}";

pub(super) fn mentions_any_placeholder(text: &str) -> bool {
    text.contains(PLACEHOLDER_START)
}

pub(super) fn mentions(text: &str, name: &str) -> bool {
    text.contains(&format!("${{{name}"))
}

/// Like [`mentions`], but a longer name does not count.
pub(super) fn mentions_exactly(text: &str, name: &str) -> bool {
    text.contains(&format!("${{{name}}}")) || text.contains(&format!("${{{name}|"))
}

/// Whether it has a generated value that no other run has.
pub(super) fn mentions_new_value(text: &str) -> bool {
    placeholder_names(text)
        .filter_map(GeneratedValue::parse)
        .flatten()
        .any(|value| value.is_new_in_each_run())
}

/// Whether it has the run's ID or a unique value, so that no existing record has this name.
pub(super) fn has_new_name(text: &str) -> bool {
    let mut generated = placeholder_names(text).filter_map(GeneratedValue::parse).flatten();
    mentions_exactly(text, RUN_PLACEHOLDER) || generated.any(|value| value.is_unique())
}

pub(super) fn mentions_key(text: &str) -> bool {
    text.contains(KEY_PLACEHOLDER_START)
}

pub(super) fn mentions_value(text: &str) -> bool {
    mentions(text, "value")
}

/// The names of a text's placeholders, without their encoders.
pub fn placeholder_names(text: &str) -> impl Iterator<Item = &str> {
    text.split(PLACEHOLDER_START)
        .skip(1)
        .filter_map(|rest| rest.split(['}', '|']).next())
        .map(str::trim)
}

impl RequestSpec {
    /// Whether its path, its headers or its body have the placeholder with this name.
    pub fn mentions(&self, name: &str) -> bool {
        self.contains(&format!("${{{name}"))
    }

    pub fn mentions_key(&self) -> bool {
        self.contains(KEY_PLACEHOLDER_START)
    }

    pub(super) fn mentions_key_number(&self) -> bool {
        self.mentions("key|number")
    }
}

/// Whether a text begins with `${file(…)}`, and ends like it.
pub(super) fn is_whole_file(text: &str) -> bool {
    text.starts_with("${file(") && text.ends_with(")}")
}

pub(super) fn strip_placeholders(text: &str) -> String {
    replace_placeholders(text, |_| Some(String::new()))
}

/// Replaces the placeholders for whose name `replace` returns a text.
pub(super) fn replace_placeholders(text: &str, replace: impl Fn(&str) -> Option<String>) -> String {
    let mut parts = text.split(PLACEHOLDER_START);
    let mut replaced = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        match replace(placeholder.split('|').next().unwrap_or_default().trim()) {
            Some(text) => replaced.extend([text.as_str(), rest]),
            None => replaced.extend([PLACEHOLDER_START, part]),
        }
    }
    replaced
}
