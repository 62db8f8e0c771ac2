//! Semantic colours, and removal of terminal control characters from text.

use anstyle::{AnsiColor, Style};

/// The meaning of a colour. The text always conveys the same meaning without it.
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
    /// Wraps text in this tone's ANSI style.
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
        assert_eq!(TerminalTone::Bad.paint("no"), "\x1b[1m\x1b[31mno\x1b[0m");
        assert_eq!(TerminalTone::Plain.paint("yes"), "yes");
    }
}
