//! Removes a terminal's escape sequences from a program's output.

use std::borrow::Cow;

/// Starts an ANSI escape sequence.
pub(crate) const ESCAPE: u8 = 0x1b;

const BELL: u8 = 0x07;

/// Tells the bytes of ANSI escape sequences from those of the text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum AnsiScanState {
    #[default]
    Text,
    /// After the escape byte.
    Escape,
    /// Inside a control sequence, which ends with a letter or a symbol such as `~`.
    Code,
    /// Inside a window title, which shell prompts set. It ends with BEL or another escape sequence.
    Title,
}

impl AnsiScanState {
    /// Reads the next byte. Returns whether it is text.
    pub(crate) fn advance(&mut self, byte: u8) -> bool {
        *self = match (*self, byte) {
            (AnsiScanState::Text, ESCAPE) => AnsiScanState::Escape,
            (AnsiScanState::Text, _) => AnsiScanState::Text,
            (AnsiScanState::Escape, b'[') => AnsiScanState::Code,
            (AnsiScanState::Escape, b']') => AnsiScanState::Title,
            (AnsiScanState::Code, b) if !(b'@'..=b'~').contains(&b) => AnsiScanState::Code,
            (AnsiScanState::Title, ESCAPE) => AnsiScanState::Escape,
            (AnsiScanState::Title, b) if b != BELL => AnsiScanState::Title,
            // The last byte of a code.
            (AnsiScanState::Escape | AnsiScanState::Code | AnsiScanState::Title, _) => {
                *self = AnsiScanState::Text;
                return false;
            }
        };
        *self == AnsiScanState::Text
    }
}

/// Removes the escape sequences. One that is not finished ends with its line.
pub(crate) fn strip_ansi_codes(text: &str) -> Cow<'_, str> {
    if !text.as_bytes().contains(&ESCAPE) {
        return Cow::Borrowed(text);
    }
    let mut state = AnsiScanState::Text;
    let is_text = |character: &char| {
        if *character == '\n' {
            state = AnsiScanState::Text;
        }
        // No character beyond ASCII has a meaning in a sequence.
        state.advance(u8::try_from(*character).unwrap_or(u8::MAX))
    };
    text.chars().filter(is_text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removes_colours_and_titles_but_no_line() {
        assert_eq!(strip_ansi_codes("\x1b]0;größe\x07\x1b[1;32m12 µs\x1b[0m ✓"), "12 µs ✓");
        assert_eq!(strip_ansi_codes("a\x1b]0;cut\nb\x1b[3\nc"), "a\nb\nc");
    }
}
