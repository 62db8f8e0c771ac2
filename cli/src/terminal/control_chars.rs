//! Keeps text from files from controlling the terminal.

/// Replaces control characters, including line breaks, by spaces, and removes bidirectional
/// overrides.
pub fn replace_control_chars_with_spaces(text: &str) -> String {
    let is_bidi_control = |c: &char| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.chars()
        .filter(|c| !is_bidi_control(c))
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_control_and_bidi_characters() {
        assert_eq!(
            replace_control_chars_with_spaces("a\x1b[31mb\r\n\u{202e}c\u{9b}"),
            "a [31mb  c "
        );
    }
}
