//! Tells the bytes of ANSI escape sequences from those of the text.

/// Starts an ANSI escape sequence.
pub(super) const ESCAPE: u8 = 0x1b;
const BELL: u8 = 0x07;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum AnsiScanState {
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
    pub(super) fn advance(&mut self, byte: u8) -> bool {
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
