//! Labels runs with the shortest parts of their paths and names that tell them apart.

use fwit_run_file::import_source::file_stem;

use super::names::{distinct_count, without_common_words, without_timestamps_and_seeds};
use super::paths::{RunPath, common_depth};
use super::settings::tool_setting;
use crate::run::view::RunView;

/// What a run's name says beyond its file's name and its stickiness.
pub(super) fn own_name(RunView { file, .. }: &RunView, path: &str) -> String {
    let Some(source) = &file.source else {
        return file.name.replace(", not sticky", "").replace(", sticky", "");
    };
    let test = file.environment.get("test").map(|test| format!(" ({test})"));
    let name = file.name.trim_start_matches(&format!("{}: ", source.tool));
    let name = test.and_then(|test| name.strip_suffix(&test)).unwrap_or(name);
    if [file_stem(path), RunPath::new(path).file].contains(&name) { "" } else { name }.into()
}

/// Empty for fwit's default name, which consists of the run's name and ID.
pub(super) fn chosen_file_name(run: &RunView, path: &RunPath) -> String {
    if path.file.ends_with(&format!("-{}", run.file.id)) { "" } else { path.file }.into()
}

/// One label per run. Runs that nothing tells apart have the same one, which may be empty.
pub(super) fn shortest_labels(runs: &[&RunView], paths: &[String]) -> Vec<String> {
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let mut labels = vec![String::new(); runs.len()];

    let deepest = parts.iter().map(|path| path.folders.len()).max().unwrap_or_default();
    for depth in common_depth(&parts)..deepest {
        let folder_of = |path: &RunPath| path.folders.get(depth).unwrap_or(&"").to_string();
        append_if_distinguishing(&mut labels, "/", parts.iter().map(folder_of));
    }
    let files =
        Vec::from_iter(runs.iter().zip(&parts).map(|(run, path)| chosen_file_name(run, path)));
    append_if_distinguishing(&mut labels, "/", without_common_words(&files));
    let names = runs.iter().zip(paths).map(|(run, path)| own_name(run, path));
    append_if_distinguishing(&mut labels, ": ", names);
    let tests = runs.iter().map(|run| tool_setting(run, "test").unwrap_or_default());
    append_if_distinguishing(&mut labels, ", ", tests);

    without_needless_timestamps(labels)
}

/// Appends one of the `parts` to each label, if that tells more runs apart.
fn append_if_distinguishing(
    labels: &mut Vec<String>,
    separator: &str,
    parts: impl IntoIterator<Item = String>,
) {
    let mut longer = Vec::new();
    for (label, part) in labels.iter().zip(parts) {
        let separator = if label.is_empty() || part.is_empty() { "" } else { separator };
        longer.push(format!("{label}{separator}{part}"));
    }
    if distinct_count(&longer) > distinct_count(labels) {
        *labels = longer;
    }
}

/// Timestamps and seeds stay if they tell runs apart, or if a name consists of nothing else.
fn without_needless_timestamps(labels: Vec<String>) -> Vec<String> {
    let mut undated = Vec::new();
    for label in &labels {
        undated.push(Vec::from_iter(label.split('/').map(without_timestamps_and_seeds)).join("/"));
    }
    let keeps_names = undated.iter().all(|label| label.split('/').all(|part| !part.is_empty()));
    if keeps_names && distinct_count(&undated) == distinct_count(&labels) {
        undated
    } else {
        labels
    }
}

/// Adds to equal labels their position among these: `README #2`.
pub(super) fn with_positions(labels: &[String]) -> Vec<String> {
    let label = |(index, label): (usize, &String)| {
        let count = |labels: &[String]| labels.iter().filter(|other| *other == label).count();
        match (label.as_str(), count(labels)) {
            ("", _) => format!("run {}", index + 1),
            (_, 1) => label.clone(),
            _ => format!("{label} #{}", count(&labels[..=index])),
        }
    };
    labels.iter().enumerate().map(label).collect()
}

/// Whether the labels differ only in dates, commits and one number, as those of a history do.
pub(super) fn are_counted(labels: &[String]) -> bool {
    let (texts, numbers): (Vec<_>, Vec<_>) =
        labels.iter().map(|label| split_text_and_numbers(label)).unzip();
    let count = numbers.iter().map(Vec::len).max().unwrap_or_default();
    let varies = |position: &usize| {
        numbers.iter().any(|own| own.get(*position) != numbers[0].get(*position))
    };
    distinct_count(&texts) == 1 && (0..count).filter(varies).count() <= 1
}

/// Dates and commits are in neither.
fn split_text_and_numbers(label: &str) -> (String, Vec<String>) {
    let undated = without_timestamps_and_seeds(label);
    let words = undated.split(|c: char| !c.is_alphanumeric() && c != '.');
    let text = Vec::from_iter(words.filter(|word| !is_commit(word))).join(" ");

    let is_in_number = |c: char| c.is_ascii_digit() || c == '.';
    let numbers = text.split(|c| !is_in_number(c)).filter(|number| !number.is_empty());
    let numbers = Vec::from_iter(numbers.map(String::from));
    (text.replace(is_in_number, "").trim().to_owned(), numbers)
}

fn is_commit(word: &str) -> bool {
    /// The length to which git abbreviates a hash by default.
    const MIN_HASH_DIGITS: usize = 7;
    word.len() >= MIN_HASH_DIGITS && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}
