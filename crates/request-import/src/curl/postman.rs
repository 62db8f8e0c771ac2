//! Recognizes Postman's variables, `{{name}}`, in commands that were copied from it.

use crate::variable_markers::mark_variable;

/// Replaces the double braces of Postman's variables by variable markers.
pub(super) fn mark_postman_variables(text: &str) -> String {
    let is_name = |name: &str| {
        (1..60).contains(&name.len())
            && name.chars().all(|c| c.is_alphanumeric() || "_-.$ ".contains(c))
    };
    let mut parts = text.split("{{");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        match part.split_once("}}").filter(|(name, _)| is_name(name)) {
            Some((name, after)) => {
                let name = name.trim().trim_start_matches('$');
                out.push_str(&mark_variable(name));
                out.push_str(after);
            }
            None => out.extend(["{{", part]),
        }
    }
    out
}
