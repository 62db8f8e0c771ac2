//! The lines of a program's output, and which of them were used.

use std::cell::Cell;

use regex_lite::Regex;

use super::units::parse_number;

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

#[derive(Debug)]
pub(super) struct Line {
    /// With single spaces, because copying changes them.
    pub text: String,
    pub indent: usize,
    pub is_used: Cell<bool>,
}

/// The lines that are not empty.
pub(super) fn split_lines(text: &str) -> Vec<Line> {
    let line = |line: &str| Line {
        text: Vec::from_iter(line.split_whitespace()).join(" "),
        indent: line.chars().take_while(|c| c.is_whitespace()).count(),
        is_used: Cell::new(false),
    };
    text.lines().filter(|line| !line.trim().is_empty()).map(line).collect()
}

/// A regular expression for the beginning of a line. An empty one matches nothing.
pub(super) struct Pattern(Option<Regex>);

impl Pattern {
    pub fn new(pattern: &str) -> Pattern {
        // The patterns are constants and the tests cover them, so they compile.
        Pattern(Regex::new(&format!("^(?:{pattern})")).ok().filter(|_| !pattern.is_empty()))
    }

    pub fn matches(&self, line: &Line) -> bool {
        self.0.as_ref().is_some_and(|regex| regex.is_match(&line.text))
    }

    /// The capture groups, without the whole match. One that did not match is empty.
    pub fn groups<'a>(&self, line: &'a Line) -> Option<Vec<&'a str>> {
        // Finding the groups is much slower than matching.
        let found = self.0.as_ref().filter(|_| self.matches(line))?.captures(&line.text)?;
        Some(found.iter().skip(1).map(|group| group.map_or("", |group| group.as_str())).collect())
    }
}

/// These programs never print thousands separators, so a comma is a decimal separator.
pub(super) fn parse_decimal(text: &str) -> Option<f64> {
    Some(parse_number(&text.replace(',', "."))?.0).filter(|value| *value < 1e15)
}

/// Consecutive lines. `find` only reads them, and `take` also marks them as compared.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lines<'a>(pub &'a [Line]);

impl<'a> Lines<'a> {
    pub fn find_all(self, pattern: &str) -> Vec<(&'a Line, Vec<&'a str>)> {
        let pattern = Pattern::new(pattern);
        self.0.iter().filter_map(|line| Some((line, pattern.groups(line)?))).collect()
    }

    /// The groups of the last match.
    pub fn find(self, pattern: &str) -> Option<Vec<&'a str>> {
        Some(self.find_all(pattern).pop()?.1)
    }

    pub fn take_all(self, pattern: &str) -> Vec<Vec<&'a str>> {
        let (lines, groups): (Vec<_>, _) = self.find_all(pattern).into_iter().unzip();
        lines.iter().for_each(|line| line.is_used.set(true));
        groups
    }

    pub fn find_number(self, pattern: &str) -> Option<f64> {
        parse_decimal(self.find(pattern)?.first()?)
    }

    pub fn take_number(self, pattern: &str) -> Option<f64> {
        parse_decimal(self.take_all(pattern).pop()?.first()?)
    }

    /// The lines before the first match, followed by one section for each match.
    pub fn sections(self, heading: &str) -> (Lines<'a>, Vec<Lines<'a>>) {
        let heading = Pattern::new(heading);
        let first = self.0.iter().position(|line| heading.matches(line)).unwrap_or(self.0.len());
        let sections = self.0[first..].chunk_by(|_, next| !heading.matches(next));
        (Lines(&self.0[..first]), sections.map(Lines).collect())
    }
}
