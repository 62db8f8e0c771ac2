//! Takes the path of a request apart.

use super::template_text::{mentions_any_placeholder, strip_placeholders};
use crate::id_forms::{is_literal_id, is_random_id};
use crate::secret::letters_in_lower_case;

pub fn strip_query(path: &str) -> &str {
    path.split('?').next().unwrap_or_default()
}

/// The text after the first `?`, which may be empty.
pub(super) fn query_of(path: &str) -> &str {
    path.split_once('?').unwrap_or_default().1
}

pub(super) fn last_segment(path: &str) -> &str {
    strip_query(path).trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// `login` for `/login/${name}`.
pub(super) fn last_fixed_segment(path: &str) -> String {
    last_segment(&strip_placeholders(path)).into()
}

/// The segments before the query. An action after a colon, as in `/users/5:ban`, is one of its own.
pub(super) fn segments_with_actions(path: &str) -> Vec<&str> {
    strip_query(path).split(['/', ':']).filter(|segment| !segment.is_empty()).collect()
}

/// The words are compared without their case, `-` and `_`.
pub(super) fn has_word(text: &str, words: &[&str]) -> bool {
    let letters = letters_in_lower_case(text);
    letters.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

pub fn is_login_path(path: &str) -> bool {
    has_word(strip_query(path), &["login", "logon", "signin"])
}

pub(super) fn may_be_id(segment: &str) -> bool {
    mentions_any_placeholder(segment) || is_literal_id(segment) || is_random_id(segment)
}
