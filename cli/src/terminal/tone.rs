//! Colours that carry a meaning.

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_text_has_no_style() {
        assert_eq!(TerminalTone::Bad.paint("no"), "\x1b[1m\x1b[31mno\x1b[0m");
        assert_eq!(TerminalTone::Plain.paint("yes"), "yes");
    }
}
