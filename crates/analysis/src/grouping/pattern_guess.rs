//! Guesses a pattern that describes most paths.

use std::collections::BTreeMap;

use super::paths::{RunPath, common_depth};

/// Patterns that may describe most of the paths: by their folders, and by the words of their files.
pub(super) fn candidate_patterns(paths: &[String]) -> Vec<String> {
    const NAMES: [&str; 4] = ["{group}", "{row}", "{row2}", "{row3}"];
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let shared = common_depth(&parts);
    let shape = |path: &RunPath| {
        let separators = String::from_iter(path.file.chars().filter(|c| "-_".contains(*c)));
        (path.folders.len() - shared, separators)
    };
    let mut counts = BTreeMap::<_, usize>::new();
    parts.iter().for_each(|path| *counts.entry(shape(path)).or_default() += 1);
    let Some(((depth, separators), _)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
        return Vec::new();
    };

    let pattern = if depth > 0 {
        NAMES.get(..depth).map(|names| names.join("/") + "/*")
    } else if separators.is_empty() {
        None
    } else {
        NAMES.get(..=separators.len()).map(|names| interleave(names, &separators))
    };
    Vec::from_iter(pattern)
}

/// Puts one character of `separators` between each two names.
fn interleave(names: &[&str], separators: &str) -> String {
    let mut separators = separators.chars();
    let mut text = String::new();
    for name in names {
        text.push_str(name);
        text.extend(separators.next());
    }
    text
}
