//! Takes the path of a request apart.

use super::template_text::strip_placeholders;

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
