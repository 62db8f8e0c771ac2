//! Colours by their meaning, and texts without characters that control a terminal.

use anstyle::{AnsiColor, Style};

/// The meaning of a colour. The words next to it say the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TerminalTone {
    #[default]
    Plain,
    /// For headings.
    Strong,
    /// For less important text.
    Faint,
    Good,
    Warn,
    Bad,
}

impl TerminalTone {
    /// A text in its colour.
    pub fn paint(self, text: &str) -> String {
        let style = match self {
            TerminalTone::Plain => return text.to_string(),
            TerminalTone::Strong => Style::new().bold(),
            TerminalTone::Faint => Style::new().dimmed(),
            TerminalTone::Good => AnsiColor::Green.on_default(),
            TerminalTone::Warn => AnsiColor::Yellow.on_default(),
            TerminalTone::Bad => AnsiColor::Red.on_default().bold(),
        };
        format!("{style}{text}{style:#}")
    }
}

/// A text on one line, without control characters and without characters that change the writing
/// direction.
pub fn strip_control_chars(text: &str) -> String {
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
        assert_eq!(strip_control_chars("a\x1b[31mb\r\n\u{202e}c\u{9b}"), "a [31mb  c ");
        assert_eq!(TerminalTone::Bad.paint("no"), "\x1b[1m\x1b[31mno\x1b[0m");
        assert_eq!(TerminalTone::Plain.paint("yes"), "yes");
    }
}
