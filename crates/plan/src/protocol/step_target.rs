//! Finds the values of a pass by which a step addresses its record.

use super::file::RequestSpec;
use super::pass_values::{KnownValues, Origin};
use super::path_parts::strip_query;
use super::template_text::placeholder_names;
use crate::json::to_compact_string;
use crate::secret::{is_csrf_name, is_secret_name, split_into_lowercase_words};

/// Words in the names of values that accompany an ID without selecting a record.
const VERSION_WORDS: [&str; 5] = ["etag", "nonce", "rev", "revision", "version"];

/// The values of the pass that a request has in these two places.
pub(super) struct Target {
    /// Before the query, in their order.
    pub in_path: Vec<String>,
    /// The latest last, and without CSRF tokens.
    pub elsewhere: Vec<String>,
}

impl Target {
    pub fn of(request: &RequestSpec, known: &KnownValues) -> Target {
        let path = strip_query(&request.path);
        let in_path = placeholder_names(path)
            .filter(|name| *name == "key" || known.origin_of(name).is_some());
        let in_path = Vec::from_iter(in_path.map(String::from));
        let mut rest = RequestSpec { path: request.path[path.len()..].into(), ..request.clone() };
        // Beside an ID in the path, credentials select no record, whatever their value is called.
        rest.headers.retain(|name, _| in_path.is_empty() || !is_secret_name(name));
        let rest = to_compact_string(&rest);
        let is_in_rest = |name: &&String| {
            !is_csrf_name(name) && placeholder_names(&rest).any(|used| used == *name)
        };
        Target { in_path, elsewhere: known.names().filter(is_in_rest).cloned().collect() }
    }

    /// The last one is the record's ID.
    pub fn identifying_names(&self) -> &[String] {
        if self.in_path.is_empty() { &self.elsewhere } else { &self.in_path }
    }

    pub fn has_listed_id(&self, known: &KnownValues) -> bool {
        let accompanies_id = |name: &String| {
            let is_version = split_into_lowercase_words(name)
                .iter()
                .any(|word| VERSION_WORDS.contains(&word.as_str()));
            !self.in_path.is_empty() && (is_version || is_secret_name(name))
        };
        let others = self.elsewhere.iter().filter(|name| !accompanies_id(name));
        self.in_path
            .last()
            .into_iter()
            .chain(others)
            .any(|name| matches!(known.origin_of(name), Some(Origin::Read)))
    }
}
