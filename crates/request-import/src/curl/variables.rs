//! The values that a script assigns to its variables.

use std::collections::BTreeMap;

use fwit_plan::secret::is_secret_name;

use crate::shell;
use crate::shell::curl_program::is_curl_program;
use crate::shell::generators::is_generator;
use crate::variable_markers::{VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START, mark_variable};

/// Variables that are set in the text, and their values.
pub(super) type ShellVariables = BTreeMap<String, String>;

/// Prefix for the names of loop variables. Their values are only substituted in hosts.
pub(super) const LOOP_VARIABLE_PREFIX: char = '@';

/// Records the variables that a command sets: `NAME=value`, or with a `$` in PowerShell.
pub(super) fn record_variable_assignments(args: &[String], variables: &mut ShellVariables) {
    let name = |text: &str| {
        let name = text.trim_matches(VARIABLE_MARKERS).to_string();
        let is_name = |c: char| c.is_alphanumeric() || "_:".contains(c);
        Some(name).filter(|name| !name.is_empty() && name.chars().all(is_name))
    };
    if let [variable, sign, value] = args
        && sign == "="
    {
        variables.extend(name(variable).map(|name| (name, value.clone())));
        return;
    }
    // A loop's values are stored in list syntax: `{a,b}`.
    if let [first, variable, within, values @ ..] = args
        && (first.as_str(), within.as_str()) == ("for", "in")
    {
        let list = format!("{{{}}}", values.join(","));
        // The values of an array are not known.
        let known = name(variable).filter(|_| !list.contains(VARIABLE_START));
        variables.extend(known.map(|name| (format!("{LOOP_VARIABLE_PREFIX}{name}"), list)));
        return;
    }
    for word in args.iter().take_while(|word| !is_curl_program(word)) {
        if let Some((variable, value)) = word.split_once('=') {
            variables.extend(name(variable).map(|name| (name, value.to_string())));
        }
    }
}

/// Maximum length of a text after variable substitution.
const MAX_EXPANDED_BYTES: usize = 1 << 20;
/// A variable's value may contain another variable, up to this depth.
pub(super) const MAX_VARIABLE_DEPTH: usize = 4;

/// Whether a value consists of words such as `shelf/top`, so that it is no secret.
fn is_plain_path(value: &str) -> bool {
    let is_word = |word: &str| {
        word.len() <= 16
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
