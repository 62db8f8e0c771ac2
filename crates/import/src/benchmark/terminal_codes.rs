//! Removes a terminal's control codes from a program's output.

/// The text as a terminal shows it: without colours, and without progress that was overwritten.
pub fn strip_terminal_codes(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let start = parts.next().unwrap_or_default().to_string();
    let plain = parts.fold(start, |out, part| {
        let end = part.trim_start_matches(|c: char| c.is_ascii_digit() || ";?".contains(c));
        out + end.strip_prefix(|c: char| c.is_ascii_alphabetic()).unwrap_or(end)
    });
    let plain = if plain.contains('\n') { plain } else { plain.replace('\r', "\n") };
    let visible = plain.lines().map(|line| line.rsplit('\r').find(|part| !part.trim().is_empty()));
    Vec::from_iter(visible.map(Option::unwrap_or_default)).join("\n")
}
