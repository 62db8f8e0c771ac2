//! Shortens texts from a file before they are kept, because their length is unbounded.

const MAX_LINE_CHARS: usize = 200;

/// Shortens a text to one short line, without a trailing full stop.
pub fn truncate_to_line(text: &str) -> String {
    let line: String =
        text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(MAX_LINE_CHARS).collect();
    line.trim().trim_end_matches('.').to_string()
}

/// Truncates a text that may be used as a name, to bound memory.
pub fn truncate_name(text: &str) -> &str {
    const MAX_CHARS: usize = 2_000;
    text.char_indices().nth(MAX_CHARS).and_then(|(end, _)| text.get(..end)).unwrap_or(text)
}
