//! Names the outputs in a text after the headings above them.

use std::collections::BTreeSet;

use super::line::{Line, LineUse};
use super::pattern::Pattern;
use super::tools::{TOOLS, Tool};

/// From the outermost level to the innermost.
const HEADINGS: [&str; 10] = [
    r"# ?(\w.{0,200}?) ?#*$",
    r"## ?(\w.{0,200}?) ?#*$",
    r"### ?(\w.{0,200}?) ?#*$",
    r"####+ ?(\w.{0,200}?) ?#*$",
    r"==+>? ?(\w.{0,60}?) ?<?=*$",
    r"--+ ?(\w.{0,60}?) ?-*$",
    r"\*\*(\w.{0,60}?):?\*\*:?$",
    r"(\w[\w .=-]{0,40}):$",
    r"((?i)before|after|old|new|baseline)$",
    r"`(\w[^`]{0,80})`:?$",
];

/// A title between two horizontal rules has the level of `== title ==`.
const BANNER_LEVEL: usize = 4;

/// A short line directly above an output. It counts only if each output has its own.
const PLAIN_TITLE: &str = r"\w[\w .()+-]{0,40}$";

/// The levels of a document, followed by those within its code blocks. A shell comment there must not
/// replace the document's heading.
const LEVELS: usize = 2 * HEADINGS.len();

/// The current title at each level; empty if there is none.
type Outline<'a> = [&'a str; LEVELS];

/// From this level on, a heading has no markup of its own, and may as well label a note.
const FIRST_PLAIN_LEVEL: usize = 6;

fn plain_levels() -> impl Iterator<Item = usize> {
    (0..LEVELS).filter(|level| level % HEADINGS.len() >= FIRST_PLAIN_LEVEL)
}

/// Follows the headings through the text between the outputs.
#[derive(Default)]
struct OutlineReader<'a> {
    outline: Outline<'a>,
    /// For each level, whether its title is only guessed to be one.
    is_guessed: [bool; LEVELS],
    /// The outermost level whose label has ended, unless a heading has taken its place.
    ended_level: Option<usize>,
    is_in_code: bool,
}

impl<'a> OutlineReader<'a> {
    /// The lines before `start` belong to the previous output.
    fn read(
        &mut self,
        lines: &'a [Line],
        start: usize,
        patterns: &[Pattern],
        plain_title: &Pattern,
    ) {
        let mut last_heading = None;
        for (index, line) in lines.iter().enumerate() {
            self.is_in_code ^= is_fence(line);
            if index < start {
                continue;
            }
            let follows_rule = index > start && is_rule(&lines[index - 1]);
            let banner = || Some((BANNER_LEVEL, title_between_rules(lines, index)?));
            if let Some((level, title)) = parse_heading(patterns, line).or_else(banner) {
                let has_text_below = lines[index + 1..].iter().any(is_prose);
                self.set(level, title, level >= FIRST_PLAIN_LEVEL && has_text_below);
                last_heading = Some(line.number);
            } else if follows_rule && plain_title.matches(line) && !is_command(line) {
                self.set(FIRST_PLAIN_LEVEL, &line.text, true);
            } else if is_rule(line) && last_heading.is_none_or(|number| number + 1 < line.number) {
                self.end_guessed_headings();
            }
        }
    }

    fn set(&mut self, level: usize, title: &'a str, is_guessed: bool) {
        let level = if self.is_in_code { HEADINGS.len() + level } else { level };
        self.outline[level..].fill("");
        self.is_guessed[level..].fill(false);
        self.outline[level] = title;
        self.is_guessed[level] = is_guessed;
        self.ended_level = self.ended_level.filter(|ended| *ended < level);
    }

    fn has_plain_label(&self) -> bool {
        plain_levels().any(|level| !self.outline[level].is_empty())
    }

    /// Text after an output may be a label of any form, so earlier labels don't reach past it.
    fn end_plain_labels(&mut self) {
        for level in plain_levels() {
            if !std::mem::take(&mut self.outline[level]).is_empty() {
                self.is_guessed[level] = false;
                self.ended_level = Some(self.ended_level.map_or(level, |ended| ended.min(level)));
            }
        }
    }

    fn end_guessed_headings(&mut self) {
        for (title, is_guessed) in self.outline.iter_mut().zip(&mut self.is_guessed) {
            if std::mem::take(is_guessed) {
                *title = "";
            }
        }
    }
}

fn is_fence(line: &Line) -> bool {
    line.text.matches("```").count() == 1
}

fn is_rule(line: &Line) -> bool {
    const MIN_RULE_CHARS: usize = 3;
    line.text.len() >= MIN_RULE_CHARS && line.text.chars().all(|c| "-=*#─━═".contains(c))
}

/// Whether it is a sentence or a note, and neither a command nor a program's logo.
fn is_prose(line: &Line) -> bool {
    const MIN_WORDS: usize = 3;
    let words = line.text.split(' ').filter(|word| word.chars().all(char::is_alphabetic));
    words.count() >= MIN_WORDS && !is_command(line)
}

fn is_command(line: &Line) -> bool {
    TOOLS.iter().any(|tool| line.arguments_of(tool.name).is_some())
}

/// Whether the lines after the results of a tool have more than its own output, commands and headings.
fn has_other_text(lines: &[Line], tool: &Tool, headings: &[Pattern]) -> bool {
    let own = [tool.settings, tool.details].map(Pattern::new);
    !lines.iter().all(|line| {
        is_fence(line)
            || is_command(line)
            || headings.iter().chain(&own).any(|pattern| pattern.matches(line))
    })
}

/// One name per run; empty without a heading. Each run has its tool, and the lines from the start of
/// the previous run, which must have been read. Runs with equal names become repeats, so a run also
/// gets the line at which it begins if it shares a guessed heading, or follows the end of a label.
pub(super) fn name_by_headings<'a>(
    runs: impl Iterator<Item = (&'a Tool, &'a [Line])>,
) -> Vec<String> {
    let patterns = HEADINGS.map(Pattern::new);
    let plain_title = Pattern::new(PLAIN_TITLE);
    let mut reader = OutlineReader::default();
    let mut outlines = Vec::new();
    let mut places = Vec::new();
    let mut titles = Vec::new();
    let mut previous_tool = None;
    for (tool, above) in runs {
        let after_results = above.rsplit(|line| line.usage.get() != LineUse::Ignored).next();
        let after_results = after_results.unwrap_or_default();
        if let Some(previous) = previous_tool.replace(tool)
            && reader.has_plain_label()
            && has_other_text(after_results, previous, &patterns)
        {
            reader.end_plain_labels();
        }
        reader.read(above, above.len() - after_results.len(), &patterns, &plain_title);
        outlines.push(reader.outline);
        places.push(OutputPlace {
            line: above.last().map_or(1, |line| line.number + 1),
            has_guessed_heading: reader.is_guessed.contains(&true),
            follows_ended_label: reader.ended_level.is_some(),
        });
        let title = after_results.last().filter(|line| plain_title.matches(line));
        titles.extend(title.map(|line| line.text.clone()));
    }
    let has_no_headings = outlines
        .iter()
        .zip(&places)
        .all(|(outline, place)| *outline == outlines[0] || place.follows_ended_label);
    if has_no_headings && titles.len() > 1 && BTreeSet::from_iter(&titles).len() == outlines.len() {
        return without_common_start(titles);
    }
    let levels = distinguishing_levels(&outlines);
    let names =
        without_common_start(outlines.iter().map(|outline| name_of(outline, &levels)).collect());
    let distinct = |(name, place): (&String, OutputPlace)| {
        let is_shared = names.iter().filter(|other| *other == name).count() > 1;
        let is_doubtful =
            place.follows_ended_label || place.has_guessed_heading && !levels.is_empty();
        match name.as_str() {
            "" if place.follows_ended_label => format!("line {}", place.line),
            _ if is_shared && is_doubtful => format!("{name}, line {}", place.line),
            _ => name.clone(),
        }
    };
    names.iter().zip(places).map(distinct).collect()
}

struct OutputPlace {
    /// The line after the text above it.
    line: u64,
    has_guessed_heading: bool,
    follows_ended_label: bool,
}

/// The level and the title. The tools' own headings, such as `Latency distribution:`, don't count.
fn parse_heading<'a>(patterns: &[Pattern], line: &'a Line) -> Option<(usize, &'a str)> {
    let (level, title) = patterns
        .iter()
        .enumerate()
        .find_map(|(level, pattern)| Some((level, *pattern.groups(line)?.first()?)))?;
    (!title.ends_with("distribution")).then_some((level, title))
}

fn title_between_rules(lines: &[Line], index: usize) -> Option<&str> {
    const MAX_TITLE_BYTES: usize = 200;
    let [before, title, after] = lines.get(index.checked_sub(1)?..)?.first_chunk()?;
    let is_title =
        title.text.len() <= MAX_TITLE_BYTES && title.text.contains(char::is_alphanumeric);
    let is_banner = is_rule(before) && is_title && is_rule(after);
    is_banner.then(|| title.text.trim_end_matches(['.', '…', ' ']))
}

/// The levels at which the runs' headings differ. Inner ones count only if they tell further runs
/// apart.
fn distinguishing_levels(outlines: &[Outline<'_>]) -> Vec<usize> {
    let distinct =
        |depth: usize| BTreeSet::from_iter(outlines.iter().map(|outline| &outline[..depth])).len();
    let depth = (1..LEVELS).find(|depth| distinct(*depth) == distinct(LEVELS));
    let differs = |level: &usize| outlines.iter().any(|other| other[*level] != outlines[0][*level]);
    (0..depth.unwrap_or(LEVELS)).filter(differs).collect()
}

/// The titles at these levels, or else the innermost title.
fn name_of(outline: &Outline<'_>, levels: &[usize]) -> String {
    let titles = levels.iter().map(|level| outline[*level]).filter(|title| !title.is_empty());
    let name = Vec::from_iter(titles).join(", ");
    if !name.is_empty() {
        return name;
    }
    outline.iter().rfind(|title| !title.is_empty()).copied().unwrap_or_default().into()
}

/// `For oak` and `For pine` become `oak` and `pine`. A number keeps the word before it.
fn without_common_start(mut names: Vec<String>) -> Vec<String> {
    while let Some((word, _)) = names.first().and_then(|name| name.split_once(' ')) {
        let rest = |name: &String| {
            let rest = name.strip_prefix(word)?.strip_prefix(' ')?;
            rest.starts_with(char::is_alphabetic).then(|| rest.to_string())
        };
        match names.iter().map(rest).collect::<Option<Vec<_>>>() {
            Some(shorter) if shorter.iter().any(|name| *name != shorter[0]) => names = shorter,
            _ => break,
        }
    }
    names
}
