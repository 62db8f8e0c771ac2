//! Imports the output of benchmark programs as runs. A text may have several.

use std::collections::BTreeSet;

use fwit_run_file::import_source::file_stem;

use super::headings::name_by_headings;
use super::line::{Line, LineUse, split_lines};
use super::pattern::Pattern;
use super::terminal_codes::strip_terminal_codes;
use super::text::Lines;
use super::tools::{TOOLS, Tool, indexes_outside_checkpoints, is_after_k6_results};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::importer::MAX_RUNS_PER_FILE;
use crate::input::ImportInput;
use crate::quotation::quote_line;

/// Hours of progress lines are much shorter.
const MAX_OUTPUT_BYTES: usize = 32 * 1024 * 1024;

pub(super) fn read_runs(
    tool: &Tool,
    input: &mut ImportInput<'_>,
) -> Result<Vec<RunDraft>, ImportError> {
    let format = format!("{} output", tool.name);
    let text = input.read_remaining_text()?;
    if text.len() > MAX_OUTPUT_BYTES {
        return Err(ImportError::TooLarge(format!(
            "{format} of more than {} MB",
            MAX_OUTPUT_BYTES / 1024 / 1024
        )));
    }
    let text = strip_terminal_codes(&text);
    let text = if tool.may_be_list_items { without_list_markup(&text) } else { text };
    let lines = split_lines(&text);
    let runs = split_runs(&text, &lines, MAX_RUNS_PER_FILE + 1);
    let results = runs.iter().map(|run| (run.tool.read)(&run.lines));
    let results: Vec<_> = results
        .collect::<Result<_, _>>()
        .map_err(|reason| ImportError::no_requests(&format, &reason))?;
    let headings = name_by_headings(runs.iter().map(|run| (run.tool, run.lines.above)));
    let mut drafts = Vec::new();
    let mut without_results = Vec::new();
    for ((run, result), heading) in runs.iter().zip(results).zip(&headings) {
        if result.drafts.is_empty() {
            without_results.push(format!(
                "The output of {} from line {} on was left out: it gives no run.",
                run.tool.name, lines[run.start].number
            ));
        }
        let has_heading = runs.len() > 1 && !heading.is_empty();
        let name = if has_heading { heading } else { file_stem(input.name()) };
        let test = result.test.map(|test| format!(" ({test})")).unwrap_or_default();
        for mut draft in result.drafts {
            if draft.name.is_empty() {
                draft.name = quote_line(&format!("{}: {name}{test}", run.tool.name)).into();
            }
            if run.inherits_settings {
                draft
                    .warn("Its settings are not printed. They are taken from the output above it.");
            }
            run.lines
                .all
                .iter()
                .filter_map(|line| line.describe_loss())
                .for_each(|loss| draft.warn_of_loss(loss));
            drafts.push(draft);
        }
    }
    if drafts.is_empty() {
        let advice = "it has no summary with their number and rate. Copy the output to its end";
        let loss = lines.iter().find_map(|line| line.describe_loss());
        return Err(match loss {
            Some(loss) => ImportError::Unsupported(format!("This {format} gives no run. {loss}")),
            None => ImportError::no_requests(&format, advice),
        });
    }
    for draft in &mut drafts {
        without_results.iter().for_each(|loss| draft.warn_of_loss(loss));
    }
    Ok(drafts)
}

/// People turn the lines of an output into a Markdown list or headings, and make some of them bold.
fn without_list_markup(text: &str) -> String {
    let plain = text.lines().map(|line| {
        let item =
            ["- ", "* ", "<!-- "].iter().find_map(|bullet| line.trim_start().strip_prefix(bullet));
        let heading = line.trim_start_matches(['#', ' ']);
        let is_output = ["This is ApacheBench", "Finished ", "Percentage of the requests"]
            .iter()
            .any(|start| heading.starts_with(start));
        let item = item.or(is_output.then_some(heading));
        item.map_or_else(|| line.into(), |item| item.replace("**", ""))
    });
    Vec::<String>::from_iter(plain).join("\n")
}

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

/// A field is identified by this many of its lower-case letters, which leaves out its value.
const FIELD_KEY_LETTERS: usize = 12;

#[derive(Clone, Copy)]
struct RunStart {
    tool: &'static Tool,
    /// The index of the run's first line.
    line: usize,
}

/// Follows one program through a text.
///
/// A run begins at a banner, or where a field of its signature is repeated outside of a known
/// section.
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
            if self.is_banner(scanner, index) {
                self.record_banner(scanner, index);
            }
            if let Some((field, _)) = self.scanners[scanner].signature.split(line)
                && !self.is_imitated(scanner)
            {
                self.record_field(scanner, field, index);
                line.usage.set(LineUse::Read);
                return;
            }
        }
    }

    /// Whether the current run prints this program's fields as its own.
    fn is_imitated(&self, scanner: usize) -> bool {
        let ToolScanner { tool, pending, .. } = self.scanners[scanner];
        pending.is_none()
            && self.current.is_some_and(|current| self.scanners[current].tool.imitates(tool))
    }

    /// A setting of the current program is no banner of another.
    fn is_banner(&self, scanner: usize, index: usize) -> bool {
        let line = &self.lines[index];
        let is_foreign_setting =
            |current: usize| current != scanner && self.scanners[current].settings.matches(line);
        let can_start = self.scanners[scanner].starts.matches(line)
            && !is_after_k6_results(&self.lines[index..]);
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
fn find_starts(text: &str, lines: &[Line]) -> Vec<RunStart> {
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
