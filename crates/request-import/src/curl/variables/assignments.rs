//! Reads the assignments in a command.

use super::ShellVariables;
use crate::shell::curl_program::is_curl_program;
use crate::variable_markers::{VARIABLE_MARKERS, VARIABLE_START};

/// Records the variables that a command sets: `NAME=value`, or with a `$` in PowerShell.
pub(in crate::curl) fn record_variable_assignments(
    args: &[String],
    variables: &mut ShellVariables,
) {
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
