//! Names the runs of a text after the headings above them, such as `# before` or `after:`.

use std::collections::BTreeSet;

use super::text::{Line, LineUse, Pattern};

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
            let heading = patterns
                .iter()
                .enumerate()
                .find_map(|(level, pattern)| Some((level, *pattern.groups(line)?.first()?)));
            if let Some((level, title)) =
                heading.filter(|(_, title)| !title.ends_with("distribution"))
            {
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
    // Inner headings count only if they tell further runs apart.
    let distinct =
        |depth: usize| BTreeSet::from_iter(outlines.iter().map(|outline| &outline[..depth])).len();
    let depth = (1..HEADINGS.len()).find(|depth| distinct(*depth) == distinct(HEADINGS.len()));
    let levels = 0..depth.unwrap_or(HEADINGS.len());
    let differing = Vec::from_iter(
        levels.filter(|level| outlines.iter().any(|other| other[*level] != outlines[0][*level])),
    );
    let name = |outline: &Outline| {
        let titles =
            differing.iter().map(|level| outline[*level]).filter(|title| !title.is_empty());
        match Vec::from_iter(titles).join(", ") {
            name if name.is_empty() => {
                outline.iter().rfind(|title| !title.is_empty()).copied().unwrap_or_default().into()
            }
            name => name,
        }
    };
    without_common_start(outlines.iter().map(name).collect())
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
