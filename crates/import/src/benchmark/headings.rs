//! Names the runs of a text after the headings above them, such as `# before` or `after:`.

use std::collections::BTreeSet;

use super::line::{Line, LineUse};
use super::pattern::Pattern;

/// From the outermost level to the innermost.
const HEADINGS: [&str; 9] = [
    r"# ?(\w.{0,60}?) ?#*$",
    r"## ?(\w.{0,60}?) ?#*$",
    r"### ?(\w.{0,60}?) ?#*$",
    r"####+ ?(\w.{0,60}?) ?#*$",
    r"==+>? ?(\w.{0,60}?) ?<?=*$",
    r"--+ ?(\w.{0,60}?) ?-*$",
    r"\*\*(\w.{0,60}?):?\*\*:?$",
    r"(\w[\w .=-]{0,40}):$",
    r"((?i)before|after|old|new|baseline)$",
];

/// A short line directly above an output. It counts only if each output has its own.
const PLAIN_TITLE: &str = r"\w[\w .()+-]{0,40}$";

/// The current title at each level; empty if there is none.
type Outline<'a> = [&'a str; HEADINGS.len()];

/// One name per run; empty without a heading. Each list has the lines from the start of the
/// previous run, which must have been read.
pub(super) fn name_by_headings<'a>(lines_above: impl Iterator<Item = &'a [Line]>) -> Vec<String> {
    let patterns = HEADINGS.map(Pattern::new);
    let mut outline = Outline::default();
    let mut outlines = Vec::new();
    let mut titles = Vec::new();
    let plain_title = Pattern::new(PLAIN_TITLE);
    for above in lines_above {
        let after_results = above.rsplit(|line| line.usage.get() != LineUse::Ignored).next();
        for line in after_results.unwrap_or_default() {
            if let Some((level, title)) = parse_heading(&patterns, line) {
                outline[level..].fill("");
                outline[level] = title;
            }
        }
        outlines.push(outline);
        let last_line = after_results.and_then(<[Line]>::last);
        titles.extend(
            last_line.filter(|line| plain_title.matches(line)).map(|line| line.text.clone()),
        );
    }
    let has_no_headings = outlines.iter().all(|outline| *outline == outlines[0]);
    if has_no_headings && titles.len() > 1 && BTreeSet::from_iter(&titles).len() == outlines.len() {
        return without_common_start(titles);
    }
    let levels = distinguishing_levels(&outlines);
    without_common_start(outlines.iter().map(|outline| name_of(outline, &levels)).collect())
}

/// The level and the title. The tools' own headings, such as `Latency distribution:`, don't count.
fn parse_heading<'a>(patterns: &[Pattern], line: &'a Line) -> Option<(usize, &'a str)> {
    let (level, title) = patterns
        .iter()
        .enumerate()
        .find_map(|(level, pattern)| Some((level, *pattern.groups(line)?.first()?)))?;
    (!title.ends_with("distribution")).then_some((level, title))
}

/// The levels at which the runs' headings differ. Inner ones count only if they tell further runs
/// apart.
fn distinguishing_levels(outlines: &[Outline<'_>]) -> Vec<usize> {
    let distinct =
        |depth: usize| BTreeSet::from_iter(outlines.iter().map(|outline| &outline[..depth])).len();
    let depth = (1..HEADINGS.len()).find(|depth| distinct(*depth) == distinct(HEADINGS.len()));
    let differs = |level: &usize| outlines.iter().any(|other| other[*level] != outlines[0][*level]);
    (0..depth.unwrap_or(HEADINGS.len())).filter(differs).collect()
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
