//! Parses commands of the Windows command prompt.

use super::ShellCommand;
use super::windows::split_arguments;
use crate::variable_markers::mark_variable;

/// Parses commands of Windows' command prompt. `^` escapes a character.
pub(super) fn parse_cmd_commands(text: &str) -> Vec<ShellCommand> {
    let mut lines = vec![String::new()];
    let mut quoted = false;
    let text = text.replace('\r', "");
    let mut rest = text.as_str();
    while let Some(c) = rest.chars().next() {
        let Some(line) = lines.last_mut() else { break };
        if let Some(name) = leading_cmd_variable(rest) {
            line.push_str(&mark_variable(name));
            rest = rest.get(name.len() + 2..).unwrap_or_default();
            continue;
        }
        rest = rest.get(c.len_utf8()..).unwrap_or_default();
        match c {
            '^' if !quoted => {
                let mut chars = rest.chars();
                match chars.next() {
                    // The command continues. An empty line after that is a line break in a text.
                    Some('\n') => {
                        if chars.as_str().starts_with('\n') {
                            line.extend(chars.next());
                        }
                    }
                    other => line.extend(other),
                }
                rest = chars.as_str();
            }
            '\n' => {
                quoted = false;
                lines.push(String::new());
            }
            '&' | '|' if !quoted => lines.push(String::new()),
            c => {
                quoted ^= c == '"';
                line.push(c);
            }
        }
    }
    lines
        .iter()
        .map(|line| ShellCommand { args: split_arguments(line), ..ShellCommand::default() })
        .collect()
}

/// The name of the variable with which a text begins: `%NAME%`. Not a part of an encoded address:
/// `%C3%`, `%BCber%20`.
pub(super) fn leading_cmd_variable(text: &str) -> Option<&str> {
    let name = text.strip_prefix('%')?;
    let end = name.bytes().take(64).position(|b| !b.is_ascii_alphanumeric() && b != b'_')?;
    let (name, after) = name.split_at(end);
    let after = after.strip_prefix('%')?;
    let is_code =
        |text: &str| text.len() > 1 && text.bytes().take(2).all(|b| b.is_ascii_hexdigit());
    let is_encoded = is_code(name) && (name.len() == 2 || is_code(after));
    let is_name = name.len() > 1 && !name.starts_with(|c: char| c.is_ascii_digit());
    (is_name && !is_encoded).then_some(name)
}
