//! Finds the lines at which the runs of the known programs begin.
//!
//! A run begins at a banner, or where a field of its signature is repeated outside of a known
//! section.

use std::collections::BTreeSet;

use super::line::{Line, LineUse};
use super::pattern::Pattern;
use super::tools::{TOOLS, Tool, indexes_outside_checkpoints, is_after_k6_results};

/// A field is identified by this many of its lower-case letters, which leaves out its value.
const FIELD_KEY_LETTERS: usize = 12;

#[derive(Clone, Copy)]
pub(super) struct RunStart {
    pub tool: &'static Tool,
    /// The index of the run's first line.
    pub line: usize,
}

/// Follows one program through a text.
struct ToolScanner {
    tool: &'static Tool,
    signature: Pattern,
    starts: Pattern,
    sections: Pattern,
    settings: Pattern,
    /// Where its next run begins, if its results follow.
    pending: Option<usize>,
}

impl ToolScanner {
    fn new(tool: &'static Tool) -> ToolScanner {
        let [signature, starts, sections, settings] =
            [tool.signature, tool.starts, tool.sections, tool.settings].map(Pattern::new);
        ToolScanner { tool, signature, starts, sections, settings, pending: None }
    }
}

struct StartFinder<'a> {
    lines: &'a [Line],
    scanners: Vec<ToolScanner>,
    starts: Vec<RunStart>,
    /// The index of the current run's scanner.
    current: Option<usize>,
    /// The fields of its signature that the current run has had.
    seen_fields: BTreeSet<String>,
    /// Whether the current run has reached a section, in which it may repeat its fields.
    is_in_section: bool,
}

impl StartFinder<'_> {
    /// The first program whose signature matches the line claims it.
    fn read_line(&mut self, index: usize) {
        let lines = self.lines;
        let line = &lines[index];
        self.is_in_section |=
            self.current.is_some_and(|current| self.scanners[current].sections.matches(line));
        for scanner in 0..self.scanners.len() {
            if self.is_banner(scanner, line) {
                self.record_banner(scanner, index);
            }
            if let Some((field, _)) = self.scanners[scanner].signature.split(line) {
                self.record_field(scanner, field, index);
                line.usage.set(LineUse::Read);
                return;
            }
        }
    }

    /// A setting of the current program is no banner of another.
    fn is_banner(&self, scanner: usize, line: &Line) -> bool {
        let is_foreign_setting =
            |current: usize| current != scanner && self.scanners[current].settings.matches(line);
        let can_start = self.scanners[scanner].starts.matches(line) && !is_after_k6_results(line);
        can_start && !self.current.is_some_and(is_foreign_setting)
    }

    /// The first banner counts, unless it comes again: then it had no results.
    fn record_banner(&mut self, scanner: usize, index: usize) {
        let lines = self.lines;
        let pending = &mut self.scanners[scanner].pending;
        if pending.is_none_or(|first| lines[first].label() == lines[index].label()) {
            *pending = Some(index);
        }
    }

    fn record_field(&mut self, scanner: usize, field: &str, index: usize) {
        let key = field_key(field);
        let is_repeated = !self.is_in_section && self.seen_fields.contains(&key);
        let is_other_program = self.current != Some(scanner);
        if self.scanners[scanner].pending.is_some() || is_other_program || is_repeated {
            self.start_run(scanner, index);
        }
        self.seen_fields.insert(key);
    }

    /// `index` is the line of the run's first field.
    fn start_run(&mut self, scanner: usize, index: usize) {
        let ToolScanner { tool, pending, .. } = self.scanners[scanner];
        self.starts.push(RunStart { tool, line: pending.unwrap_or(index) });
        self.is_in_section = self.scanners[scanner].sections.matches(&self.lines[index]);
        self.current = Some(scanner);
        self.seen_fields.clear();
        self.scanners.iter_mut().for_each(|scanner| scanner.pending = None);
    }
}

/// Identifies a field of a signature, whatever its value.
fn field_key(field: &str) -> String {
    field.chars().filter(char::is_ascii_lowercase).take(FIELD_KEY_LETTERS).collect()
}

/// `lines` are those of `text`. Marks the lines of signatures as read.
pub(super) fn find_starts(text: &str, lines: &[Line]) -> Vec<RunStart> {
    let tools = TOOLS.into_iter().filter(|tool| tool.has_marker_in(text));
    let mut finder = StartFinder {
        lines,
        scanners: tools.map(ToolScanner::new).collect(),
        starts: Vec::new(),
        current: None,
        seen_fields: BTreeSet::new(),
        is_in_section: false,
    };
    indexes_outside_checkpoints(lines).for_each(|index| finder.read_line(index));
    finder.starts
}
