//! The lines of a program's output, and what became of each.
//!
//! Invariant: a field keeps its first value. A line that repeats a field, or whose value can't be
//! read, is reported.

use std::cell::Cell;
use std::collections::BTreeSet;

use regex_lite::Regex;

use super::units::{parse_duration_us, parse_number};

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
    pub indent: usize,
    pub usage: Cell<LineUse>,
    /// Whether `fwit ab --load` compares its value.
    pub is_compared: Cell<bool>,
}

impl Line {
    /// The text before its value.
    pub fn label(&self) -> &str {
        self.text.split(|c: char| c.is_ascii_digit() || c == ':').next().unwrap_or_default()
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
        indent: line.chars().take_while(|c| c.is_whitespace()).count(),
        usage: Cell::new(LineUse::Ignored),
        is_compared: Cell::new(false),
    };
    text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()).map(line).collect()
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

    /// The text that matches, and the rest of the line.
    pub fn split<'a>(&self, line: &'a Line) -> Option<(&'a str, &'a str)> {
        let (label, rest) = line.text.split_at(self.0.as_ref()?.find(&line.text)?.end());
        Some((label, rest.trim_start()))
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

/// The first word of a text, as in `600/600` or `0 (0.000%)`.
pub(super) fn first_number(text: &str) -> Option<f64> {
    parse_decimal(text.split([' ', '/', '%']).next()?)
}

/// The time at the start of a text, µs. A bare number has `default_unit`.
pub(super) fn parse_time_us(text: &str, default_unit: &str) -> Option<f64> {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || ".,".contains(c));
    let value = parse_decimal(&text[..text.len() - unit.len()])?;
    match unit.trim_start() {
        "" => parse_duration_us(value, default_unit),
        // oha has the units `10 sec` and `10 min`.
        unit if let Some(unit) = unit.strip_prefix("10 ") => parse_duration_us(10.0 * value, unit),
        unit => parse_duration_us(value, unit),
    }
}

/// The lines of a run, or of one of its sections. A `label` is the pattern of a field's name.
#[derive(Clone, Debug)]
pub(super) struct Lines<'a> {
    pub all: Vec<&'a Line>,
    /// From the start of the previous run. They may have the command of this one.
    pub above: &'a [Line],
    marks_as_compared: bool,
}

impl<'a> Lines<'a> {
    pub fn new(all: Vec<&'a Line>, above: &'a [Line]) -> Lines<'a> {
        Lines { all, above, marks_as_compared: false }
    }

    /// The same lines. Those that are read from them are marked as compared.
    pub fn compared(&self) -> Lines<'a> {
        Lines { all: self.all.clone(), marks_as_compared: true, ..*self }
    }

    pub fn except(&self, pattern: &str) -> Lines<'a> {
        let pattern = Pattern::new(pattern);
        Lines {
            all: self.all.iter().copied().filter(|line| !pattern.matches(line)).collect(),
            ..*self
        }
    }

    /// The lines before the first heading, and one section for each heading.
    pub fn sections(&self, heading: &str) -> (Lines<'a>, Vec<Lines<'a>>) {
        let heading = Pattern::new(heading);
        let first =
            self.all.iter().position(|line| heading.matches(line)).unwrap_or(self.all.len());
        let part = |lines: &[&'a Line]| Lines { all: lines.to_vec(), ..*self };
        let sections = self.all[first..].chunk_by(|_, next| !heading.matches(next));
        (part(&self.all[..first]), sections.map(part).collect())
    }

    pub fn has(&self, pattern: &str) -> bool {
        let pattern = Pattern::new(pattern);
        self.all.iter().any(|line| pattern.matches(line))
    }

    /// Reads each field once. `parse` returns the name of a line's field, and its value if that is
    /// readable.
    pub fn read_fields<K: Ord, T>(
        &self,
        mut parse: impl FnMut(&'a Line) -> Option<(K, Option<T>)>,
    ) -> Vec<T> {
        let mut seen = BTreeSet::new();
        let mut values = Vec::new();
        for line in &self.all {
            let Some((field, value)) = parse(line) else { continue };
            line.is_compared.set(line.is_compared.get() || self.marks_as_compared);
            line.usage.set(match value {
                _ if !seen.insert(field) => LineUse::Repeated,
                // The program says that it has no value.
                None if line.text.contains(" NaN") => LineUse::Read,
                None => LineUse::Unreadable,
                Some(value) => {
                    values.push(value);
                    LineUse::Read
                }
            });
        }
        values
    }

    /// The rows of a table. `parse` gets the text of each one's label, and the rest of its line.
    pub fn rows<T>(&self, label: &str, parse: impl Fn(&'a str, &'a str) -> Option<T>) -> Vec<T> {
        let label = Pattern::new(label);
        self.read_fields(|line| label.split(line).map(|(label, rest)| (label, parse(label, rest))))
    }

    pub fn value<T>(&self, label: &str, parse: impl Fn(&'a str) -> Option<T>) -> Option<T> {
        let label = Pattern::new(label);
        self.read_fields(|line| Some(((), parse(label.split(line)?.1)))).pop()
    }

    pub fn text(&self, label: &str) -> Option<&'a str> {
        self.value(label, Some)
    }

    pub fn number(&self, label: &str) -> Option<f64> {
        self.value(label, first_number)
    }

    /// A time with its unit, µs.
    pub fn time_us(&self, label: &str) -> Option<f64> {
        self.value(label, |text| parse_time_us(text, ""))
    }
}
