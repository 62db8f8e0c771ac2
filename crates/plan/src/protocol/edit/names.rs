//! Names an operation after its source, or after its request.

use std::collections::BTreeSet;

use crate::protocol::file::RequestSpec;
use crate::protocol::id_syntax::is_literal_id;
use crate::protocol::template_text::mentions_any_placeholder;

/// Leaves room in an operation's name for a prefix and a number.
const MAX_NAME_STEM_CHARS: usize = 50;

/// An unused name for an operation: that in the source, or one made from method and path.
pub fn unique_operation_name(
    source_name: &str,
    request: &RequestSpec,
    used_names: &mut BTreeSet<String>,
) -> String {
    let path = request.path.split(['?', '#']).next().unwrap_or_default();
    let last = path
        .rsplit('/')
        .find(|part| !part.is_empty() && !mentions_any_placeholder(part) && !is_literal_id(part));
    let base = if source_name.trim().is_empty() {
        format!("{}_{}", request.method.name(), last.unwrap_or("root"))
    } else {
        source_name.to_string()
    };
    let name: String = to_snake_case(&base).chars().take(MAX_NAME_STEM_CHARS).collect();
    let name = if name.starts_with(|c: char| c.is_ascii_lowercase()) {
        name
    } else {
        format!("op_{name}")
    };
    let numbered = (2..).map(|i| format!("{name}_{i}"));
    let free = std::iter::once(name.clone()).chain(numbered).find(|n| !used_names.contains(n));
    let free = free.unwrap_or(name);
    used_names.insert(free.clone());
    free
}

/// Keeps ASCII letters and digits, with one `_` between words.
fn to_snake_case(text: &str) -> String {
    let mut name = String::new();
    let mut before = ' ';
    for c in text.chars() {
        // `listPets` becomes `list_pets`.
        if c.is_ascii_uppercase() && before.is_ascii_lowercase() {
            name.push('_');
        }
        before = c;
        match c.to_ascii_lowercase() {
            c if c.is_ascii_alphanumeric() => name.push(c),
            _ if !name.is_empty() && !name.ends_with('_') => name.push('_'),
            _ => {}
        }
    }
    name.trim_matches('_').to_string()
}
