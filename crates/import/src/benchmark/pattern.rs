//! Matches the beginning of a line of output.

use regex_lite::Regex;

use super::line::Line;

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
