//! Removes a terminal's control codes from a program's output.

use anstream::adapter::strip_str;

/// The text as a terminal shows it: without colours, and without progress that was overwritten.
pub fn strip_terminal_codes(text: &str) -> String {
    // A sequence that is not finished ends with its line.
    let plain = Vec::from_iter(text.split('\n').map(|line| strip_str(line).to_string())).join("\n");
    let plain = if plain.contains('\n') { plain } else { plain.replace('\r', "\n") };
    let visible = plain.lines().map(|line| line.rsplit('\r').find(|part| !part.trim().is_empty()));
    Vec::from_iter(visible.map(Option::unwrap_or_default)).join("\n")
}
