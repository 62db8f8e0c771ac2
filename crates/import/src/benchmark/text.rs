//! Reads the fields in the lines of a run.
//!
//! Invariant: a field keeps its first value. A line that repeats a field, or whose value can't be
//! read, is reported.

use std::collections::BTreeSet;

use super::line::{Line, LineUse};
use super::pattern::Pattern;
use super::units::{first_number, parse_time_us};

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
