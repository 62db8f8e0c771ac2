//! Removes a terminal's control codes from a program's output.

use crate::ansi::strip_ansi_codes;

/// The text as a terminal shows it: without colours, and without progress that was overwritten.
pub fn strip_terminal_codes(text: &str) -> String {
    let plain = strip_ansi_codes(text);
    let plain = if plain.contains('\n') { plain } else { plain.replace('\r', "\n").into() };
    let visible = plain.lines().map(|line| line.rsplit('\r').find(|part| !part.trim().is_empty()));
    Vec::from_iter(visible.map(Option::unwrap_or_default)).join("\n")
}
