//! Replaces variables by their values.

use fwit_plan::secret::is_secret_name;

use super::ShellVariables;
use crate::shell;
use crate::shell::generators::is_generator;
use crate::variable_markers::{VARIABLE_END, VARIABLE_START, mark_variable};

/// Maximum length of a text after variable substitution.
const MAX_EXPANDED_BYTES: usize = 1 << 20;
/// A variable's value may contain another variable, up to this depth.
pub(in crate::curl) const MAX_VARIABLE_DEPTH: usize = 4;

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
pub(in crate::curl) fn substitute_non_secret_variables(
    text: &str,
    variables: &ShellVariables,
) -> String {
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
