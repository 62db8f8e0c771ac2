//! A line of a program's output, and what became of it.

use std::cell::Cell;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LineUse {
    Ignored,
    Read,
    Repeated,
    Unreadable,
}

#[derive(Debug)]
pub(super) struct Line {
    /// With single spaces, because copying changes them.
    pub text: String,
    /// From 1.
    pub number: u64,
    pub usage: Cell<LineUse>,
    /// Whether `fwit ab --load` compares its value.
    pub is_compared: Cell<bool>,
}

impl Line {
    /// The text before its value.
    pub fn label(&self) -> &str {
        self.text.split(|c: char| c.is_ascii_digit() || c == ':').next().unwrap_or_default()
    }

    /// The words after the program's name, if it is a command that calls this program with an option
    /// or a URL.
    pub fn arguments_of(&self, program: &str) -> Option<impl Iterator<Item = &str>> {
        let mut words = self.text.split(' ').map(|word| word.trim_matches('`'));
        words.find(|word| word.rsplit('/').next() == Some(program))?;
        words.clone().any(|word| word.starts_with('-') || word.contains("://")).then_some(words)
    }

    /// Why its value is missing from the result.
    pub fn describe_loss(&self) -> Option<String> {
        const MAX_QUOTED_CHARS: usize = 40;
        let reason = match self.usage.get() {
            LineUse::Ignored | LineUse::Read => return None,
            LineUse::Repeated => "it repeats an earlier line of that run",
            LineUse::Unreadable => "its value or unit can't be read",
        };
        // What follows a colon may be a URL with secrets.
        let start = self.text.chars().take_while(|c| *c != ':').take(MAX_QUOTED_CHARS);
        let start = String::from_iter(start);
        Some(format!(
            "Line {} (“{}”) was left out: {reason}.",
            self.number,
            start.trim_end_matches('.')
        ))
    }
}

/// The lines that are not empty.
pub(super) fn split_lines(text: &str) -> Vec<Line> {
    let line = |(line, number): (&str, u64)| Line {
        text: Vec::from_iter(line.split_whitespace()).join(" "),
        number,
        usage: Cell::new(LineUse::Ignored),
        is_compared: Cell::new(false),
    };
    text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()).map(line).collect()
}
