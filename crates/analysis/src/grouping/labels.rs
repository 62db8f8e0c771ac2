//! Labels runs with the shortest parts of their paths and names that tell them apart.

mod history;

use fwit_run_file::import_source::file_stem;

pub(super) use self::history::are_counted;
use super::levels::distinct_count;
use super::names::{without_common_words, without_timestamps_and_seeds};
use super::paths::{RunPath, common_depth};
use super::settings::{TEST_SETTING, tool_setting};
use crate::generated_names::without_stickiness;
use crate::run::view::RunView;

/// What a run's name says beyond its file's name and its stickiness.
pub(super) fn own_name(RunView { file, .. }: &RunView, path: &str) -> String {
    let Some(source) = &file.source else {
        return without_stickiness(&file.name);
    };
    let test = file.environment.get(TEST_SETTING).map(|test| format!(" ({test})"));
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
    let tests = runs.iter().map(|run| tool_setting(run, TEST_SETTING).unwrap_or_default());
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
