//! The values that a script assigns to its variables.

use std::collections::BTreeMap;

use fwit_plan::secret::is_secret_name;

use crate::id_names::is_key_container_name;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    KEY_PLACEHOLDER, VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START, escape_unknown_placeholders,
    mark_variable, reference_marker,
};
use crate::shell::{self, is_curl_program, is_generator};

/// No variable's name can have this sign, so it gives the variables of loops keys of their own.
const LOOP_KEY_PREFIX: char = '@';

/// The variables that are set in a script. Those of loops are only substituted in hosts, so
/// [`ShellVariables::get`] does not find them by their names.
#[derive(Default)]
pub(super) struct ShellVariables {
    by_key: BTreeMap<String, String>,
}

impl ShellVariables {
    fn set(&mut self, name: &str, value: &str) {
        self.by_key.insert(name.into(), value.into());
    }

    fn set_loop(&mut self, name: &str, values: &[String]) {
        self.by_key.insert(format!("{LOOP_KEY_PREFIX}{name}"), format!("{{{}}}", values.join(",")));
    }

    pub fn get(&self, name: &str) -> Option<&String> {
        self.by_key.get(name)
    }

    /// The name of each loop's variable, with its values in curl's list syntax: `{a,b}`.
    pub fn loops(&self) -> impl Iterator<Item = (&str, &str)> {
        self.iter()
            .filter_map(|(key, list)| Some((key.strip_prefix(LOOP_KEY_PREFIX)?, list.as_str())))
    }

    /// The keys and values of all variables. Except for a loop, the key is the name.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &String)> {
        self.by_key.iter()
    }

    /// `keep` gets the same keys and values as [`ShellVariables::iter`] yields.
    pub fn retain(&mut self, keep: impl Fn(&String, &String) -> bool) {
        self.by_key.retain(|key, value| keep(key, value));
    }
}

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

/// Maximum length of a text after variable substitution.
const MAX_EXPANDED_BYTES: usize = 1 << 20;
/// A variable's value may contain another variable, up to this depth.
pub(super) const MAX_VARIABLE_DEPTH: usize = 4;

/// Whether a value consists of words such as `shelf/top`, so that it is no secret.
fn is_plain_path(value: &str) -> bool {
    const MAX_WORD_BYTES: usize = 16;
    let is_word = |word: &str| {
        word.len() <= MAX_WORD_BYTES
            && word.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_".contains(&byte))
    };
    value.contains('/') && value.split('/').all(is_word)
}

/// Replaces the variables that are set in the text by their values, except secrets.
pub(super) fn substitute_non_secret_variables(text: &str, variables: &ShellVariables) -> String {
    let mut text = text.to_string();
    for _ in 0..MAX_VARIABLE_DEPTH {
        let mut out = String::new();
        for (i, part) in text.split(VARIABLE_START).enumerate() {
            match part.split_once(VARIABLE_END).filter(|_| i > 0) {
                None => out.push_str(part),
                Some((name, after)) => {
                    let value = variables.get(name).filter(|value| {
                        !is_secret_name(name) || is_generator(value) || is_plain_path(value)
                    });
                    // Without the output of a command, the value is not known.
                    match value.filter(|value| !value.contains(shell::COMMAND_OUTPUT_NAME)) {
                        Some(value) => out.push_str(value),
                        None => out.push_str(&mark_variable(name)),
                    }
                    out.push_str(after);
                }
            }
        }
        if out == text || out.len() > MAX_EXPANDED_BYTES {
            break;
        }
        text = out;
    }
    text
}

/// Records the variables that a command sets: `NAME=value`, or with a `$` in PowerShell.
pub(super) fn record_variable_assignments(args: &[String], variables: &mut ShellVariables) {
    match args {
        [variable, sign, value] if sign == "=" => record_assignment(variable, value, variables),
        [first, variable, within, values @ ..] if first == "for" && within == "in" => {
            record_loop(variable, values, variables);
        }
        _ => {
            let words = args.iter().take_while(|word| !is_curl_program(word));
            for (variable, value) in words.filter_map(|word| word.split_once('=')) {
                record_assignment(variable, value, variables);
            }
        }
    }
}

fn record_assignment(variable: &str, value: &str, variables: &mut ShellVariables) {
    if let Some(name) = variable_name(variable) {
        variables.set(name, value);
    }
}

fn record_loop(variable: &str, values: &[String], variables: &mut ShellVariables) {
    // The values of an array are not known.
    let are_known = !values.iter().any(|value| value.contains(VARIABLE_START));
    if are_known && let Some(name) = variable_name(variable) {
        variables.set_loop(name, values);
    }
}

fn variable_name(word: &str) -> Option<&str> {
    let name = word.trim_matches(VARIABLE_MARKERS);
    let is_name_char = |c: char| c.is_alphanumeric() || "_:".contains(c);
    (!name.is_empty() && name.chars().all(is_name_char)).then_some(name)
}
