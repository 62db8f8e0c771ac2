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
    let depth = common_depth(&parts);
    let deepest = parts.iter().map(|path| path.folders.len()).max().unwrap_or_default();
    let folders = (depth..deepest).map(|level| {
        let names = parts
            .iter()
            .map(|path| path.folders.get(level).copied().unwrap_or_default().to_owned());
        ("/", Vec::from_iter(names))
    });
    let files =
        Vec::from_iter(runs.iter().zip(&parts).map(|(run, path)| chosen_file_name(run, path)));
    let names = runs.iter().zip(paths).map(|(run, path)| own_name(run, path));
    let tests = runs.iter().map(|run| tool_setting(run, "test").unwrap_or_default());
    let others =
        [("/", without_common_words(&files)), (": ", names.collect()), (", ", tests.collect())];

    let mut labels = vec![String::new(); runs.len()];
    for (separator, column) in folders.chain(others) {
        let append = |(label, part): (&String, &String)| match label.is_empty() || part.is_empty() {
            true => format!("{label}{part}"),
            false => format!("{label}{separator}{part}"),
        };
        let longer = Vec::from_iter(labels.iter().zip(&column).map(append));
        if distinct_count(&longer) > distinct_count(&labels) {
            labels = longer;
        }
    }
    let undated = labels
        .iter()
        .map(|label| Vec::from_iter(label.split('/').map(without_timestamps_and_seeds)));
    let undated = Vec::from_iter(undated.map(|parts| parts.join("/")));
    let keeps_names = undated
        .iter()
        .all(|label| !label.is_empty() && label.split('/').all(|part| !part.is_empty()));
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
    let is_commit =
        |word: &&str| word.len() >= 7 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let split = |label: &String| {
        let undated = without_timestamps_and_seeds(label);
        let words = undated
            .split(|c: char| !c.is_alphanumeric() && c != '.')
            .filter(|word| !is_commit(word));
        let words = Vec::from_iter(words).join(" ");
        let is_in_number = |c: char| c.is_ascii_digit() || c == '.';
        let numbers = words.split(|c| !is_in_number(c)).filter(|number| !number.is_empty());
        (
            words.replace(is_in_number, "").trim().to_owned(),
            Vec::from_iter(numbers.map(String::from)),
        )
    };
    let (words, numbers): (Vec<_>, Vec<_>) = labels.iter().map(split).unzip();
    let count = numbers.iter().map(Vec::len).max().unwrap_or_default();
    let varies = |position: &usize| {
        numbers.iter().any(|own| own.get(*position) != numbers[0].get(*position))
    };
    distinct_count(&words) == 1 && (0..count).filter(varies).count() <= 1
}
