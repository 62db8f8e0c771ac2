//! Makes the texts of a file fit for a run or a message: short, and without secrets.

use fwit_plan::secret::{ForeignText, Redactor};

const MAX_LINE_CHARS: usize = 200;

/// One short line, without a trailing full stop.
pub fn quote_line(text: &str) -> String {
    quote_foreign_line(&text.into())
}

pub fn quote_foreign_line(text: &ForeignText) -> String {
    let text = Redactor::default().redact_beginning(text);
    let line: String =
        text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(MAX_LINE_CHARS).collect();
    line.trim().trim_end_matches('.').to_string()
}

/// Truncates a text that may be used as a name, to bound memory.
pub fn truncate_name(text: &str) -> &str {
    const MAX_CHARS: usize = 2_000;
    text.char_indices().nth(MAX_CHARS).and_then(|(end, _)| text.get(..end)).unwrap_or(text)
}
