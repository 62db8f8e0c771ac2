//! Splits a text into the runs of the known programs.

use std::collections::BTreeSet;

use super::line::Line;
use super::pattern::Pattern;
use super::run_starts::{RunStart, find_starts};
use super::text::Lines;
use super::tools::Tool;

pub(super) struct TextRun<'a> {
    pub tool: &'static Tool,
    /// The index of the line with which it begins.
    pub start: usize,
    /// Up to the next run, after the earlier lines that apply to it.
    pub lines: Lines<'a>,
    /// Whether it was shortened, and has the settings of the run before it.
    pub inherits_settings: bool,
}

/// The settings that the run before has printed above the line with which this one begins.
fn inherited_settings<'a>(before: &TextRun<'a>, first: &Line) -> Vec<&'a Line> {
    let header = Pattern::new(before.tool.header);
    let lines = &before.lines.all;
    let end = lines.iter().position(|line| line.label() == first.label()).unwrap_or_default();
    lines[..end].iter().copied().filter(|line| header.matches(line)).collect()
}

pub(super) fn split_runs<'a>(text: &str, lines: &'a [Line], limit: usize) -> Vec<TextRun<'a>> {
    let starts = find_starts(text, lines);
    let ends = starts.iter().skip(1).map(|start| start.line).chain([lines.len()]);
    let mut runs = Vec::<TextRun>::new();
    for (&RunStart { tool, line: start }, end) in starts.iter().zip(ends).take(limit) {
        let own = &lines[start..end];
        let before = runs.last();
        let mut all = match before {
            // Errors may come before the first banner.
            None => {
                let labels = BTreeSet::from_iter(own.iter().map(Line::label));
                lines[..start].iter().filter(|line| !labels.contains(line.label())).collect()
            }
            Some(before) if before.tool.name == tool.name => inherited_settings(before, &own[0]),
            Some(_) => Vec::new(),
        };
        let inherits_settings = before.is_some() && !all.is_empty();
        all.extend(own);
        let above = &lines[before.map_or(0, |before| before.start)..start];
        runs.push(TextRun { tool, start, lines: Lines::new(all, above), inherits_settings });
    }
    runs
}
