//! Replaces the variables that have no known value, or that stand for a key, by placeholders.

use super::variables::{ShellVariables, substitute_non_secret_variables};
use crate::escaping::escape_unknown_placeholders;
use crate::id_names::is_key_container_name;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::KEY_PLACEHOLDER;
use crate::reference_markers::reference_marker;
use crate::shell;
use crate::variable_markers::{VARIABLE_END, VARIABLE_START, mark_variable};

/// Resolves the variables of a path. The last one becomes the key placeholder, unless it names a
/// container. Others get their values or, if these are unknown, become references.
pub(super) fn resolve_url_path_variables(
    path: &str,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let last = path.matches(VARIABLE_START).count();
    let mut out = String::new();
    for (i, part) in path.split(VARIABLE_START).enumerate() {
        let Some((name, after)) = part.split_once(VARIABLE_END).filter(|_| i > 0) else {
            out.push_str(&escape_unknown_placeholders(part));
            continue;
        };
        let mark = mark_variable(name);
        let known = Some(substitute_non_secret_variables(&mark, variables))
            .filter(|text| !text.contains(VARIABLE_START));
        let is_key = i == last && !is_key_container_name(name);
        let has_name = !name.is_empty() && name != shell::COMMAND_OUTPUT_NAME;
        match known {
            Some(value) if !is_key || after.contains('/') => {
                out.push_str(&escape_unknown_placeholders(&value));
            }
            _ if is_key || !has_name => {
                notes.extend(
                    name.is_empty().then(|| "A list or range in an address became ${key}.".into()),
                );
                out.push_str(&variables_to_placeholders(&mark, |_| KEY_PLACEHOLDER, notes));
            }
            _ => out.extend([&reference_marker(name), "}"]),
        }
        out.push_str(&escape_unknown_placeholders(after));
    }
    out + &variables_to_placeholders(
        &substitute_non_secret_variables(query, variables),
        |name| if name == "version" { "${version}" } else { KEY_PLACEHOLDER },
        notes,
    )
}

/// Replaces the variables in a text by placeholders, and escapes placeholders that are already in
/// it.
pub(super) fn variables_to_placeholders(
    text: &str,
    placeholder: impl Fn(&str) -> &'static str,
    notes: &mut Notes,
) -> String {
    let mut out = String::new();
    for (i, part) in text.split(VARIABLE_START).enumerate() {
        match part.split_once(VARIABLE_END).filter(|_| i > 0) {
            None => out.push_str(&escape_unknown_placeholders(part)),
            Some((name, after)) => {
                let placeholder = placeholder(name);
                out.push_str(placeholder);
                out.push_str(&escape_unknown_placeholders(after));
                if !placeholder.is_empty()
                    && !name.is_empty()
                    && placeholder != format!("${{{name}}}")
                {
                    notes.push_with_kind(
                        NoteKind::NewPlaceholder(placeholder),
                        match name {
                            shell::COMMAND_OUTPUT_NAME => {
                                format!("What a command writes became {placeholder}.")
                            }
                            name => format!("{name} became {placeholder}."),
                        },
                    );
                }
            }
        }
    }
    out
}
