//! Splits a text into the runs of the known programs.

use std::collections::BTreeSet;

use super::text::{Line, LineUse, Lines, Pattern};
use super::tools::{SYSBENCH, TOOLS, Tool, is_after_k6_results};

pub(super) struct TextRun<'a> {
    pub tool: &'static Tool,
    /// The index of the line with which it begins.
    pub start: usize,
    /// Up to the next run, after the earlier lines that apply to it.
    pub lines: Lines<'a>,
    /// Whether it was shortened, and has the settings of the run before it.
    pub inherits_settings: bool,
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

/// Each run's program, and the index of its first line. A run begins at a banner, or where a field
/// of its signature is repeated outside of a known section.
fn find_starts(text: &str, lines: &[Line]) -> Vec<(&'static Tool, usize)> {
    let tools = TOOLS.into_iter().filter(|tool| tool.has_marker_in(text));
    let mut scanners = Vec::from_iter(tools.map(ToolScanner::new));
    let mut starts = Vec::new();
    let mut current = None::<usize>;
    let mut seen_fields = BTreeSet::new();
    let mut is_in_section = false;
    let mut is_in_checkpoint = false;
    for (index, line) in lines.iter().enumerate() {
        // sysbench prints complete results at each checkpoint, and then continues the run.
        if is_in_checkpoint || line.text.ends_with("] Checkpoint report:") {
            is_in_checkpoint = !line.text.starts_with(SYSBENCH.signature);
            continue;
        }
        is_in_section |= current.is_some_and(|current| scanners[current].sections.matches(line));
        for position in 0..scanners.len() {
            let is_current = current == Some(position);
            let is_start = scanners[position].starts.matches(line)
                && !is_after_k6_results(line)
                && (is_current
                    || current.is_none_or(|other| !scanners[other].settings.matches(line)));
            let scanner = &mut scanners[position];
            // A banner that comes again had no results.
            if is_start && scanner.pending.is_none_or(|first| lines[first].label() == line.label())
            {
                scanner.pending = Some(index);
            }
            let Some((field, _)) = scanner.signature.split(line) else { continue };
            let field = String::from_iter(field.chars().filter(char::is_ascii_lowercase).take(12));
            let is_repeated = !is_in_section && seen_fields.contains(&field);
            if scanner.pending.is_some() || !is_current || is_repeated {
                starts.push((scanner.tool, scanner.pending.unwrap_or(index)));
                is_in_section = scanner.sections.matches(line);
                current = Some(position);
                seen_fields.clear();
                scanners.iter_mut().for_each(|scanner| scanner.pending = None);
            }
            seen_fields.insert(field);
            line.usage.set(LineUse::Read);
            break;
        }
    }
    starts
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
    let ends = starts.iter().skip(1).map(|(_, start)| *start).chain([lines.len()]);
    let mut runs = Vec::<TextRun>::new();
    for (&(tool, start), end) in starts.iter().zip(ends).take(limit) {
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
