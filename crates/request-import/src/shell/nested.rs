//! Finds the commands within other commands.

use super::curl_program::is_curl_program;
use super::{MAX_NESTING_DEPTH, ShellCommand, posix};

/// Appends commands to a list, each after its substitutions. An argument or a here-document may
/// contain commands for another shell: `ssh web 'curl …'`.
pub(super) fn flatten_nested_commands(
    found: Vec<ShellCommand>,
    depth: u32,
    all: &mut Vec<ShellCommand>,
) {
    for mut command in found {
        flatten_nested_commands(std::mem::take(&mut command.substitutions), depth, all);
        let is_curl_command = command.args.iter().any(|word| is_curl_program(word));
        let input = command.stdin.as_ref().filter(|_| !command.piped);
        let script = command.args.iter().chain(input).find(|text| {
            text.contains(char::is_whitespace) && text.split_whitespace().any(is_curl_program)
        });
        // In a sentence, a full stop may follow the quotes.
        let script = script.map(|text| text.trim_end_matches(['.', ',', ':']));
        if let Some(script) = script.filter(|_| !is_curl_command && depth < MAX_NESTING_DEPTH)
            && let Ok(inner) = posix::parse_posix_commands(script, depth + 1)
        {
            flatten_nested_commands(inner, depth + 1, all);
        } else {
            all.push(command);
        }
    }
}
