//! Predicts what simple commands such as `echo` print, without running them.

use crate::shell::ShellCommand;
use crate::shell::generators::generator_for_command;

/// A command's output, if its arguments determine it.
pub(super) fn predict_command_output(command: &ShellCommand) -> Option<String> {
    let args: Vec<&str> = command.args.iter().map(String::as_str).collect();
    match args.as_slice() {
        _ if let Some(placeholder) = generator_for_command(&args) => Some(placeholder.into()),
        ["cat"] | ["cat", "-"] => command.stdin.clone(),
        ["echo", "-n", rest @ ..] => Some(rest.join(" ")),
        ["echo", "-e", rest @ ..] | ["echo", rest @ ..] => Some(rest.join(" ") + "\n"),
        ["printf", "%s", text] => Some((*text).to_string()),
        ["printf", "%s\\n", text] => Some(format!("{text}\n")),
        ["printf", text] if !text.contains(['%', '\\']) => Some((*text).to_string()),
        _ => None,
    }
}
