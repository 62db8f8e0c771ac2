//! Labels runs with the shortest parts of their paths and names that tell them apart.

use std::collections::BTreeMap;

use fwit_plan::plan::name::test_name;
use fwit_plan::plan::routing::is_routing_label;
use fwit_quantities::units::capitalize;
use fwit_run_file::import_source::file_stem;

use super::MAX_NAME_CHARS;
use super::levels::distinct_count;
use super::names::{
    RunPath, UNNAMED, common_depth, with_positions, without_common_words,
    without_timestamps_and_seeds,
};
use super::settings::{DifferingSetting, TEST_SETTING, differing_settings, tool_setting};
use crate::run::view::{RunFile, RunView, TimelineEventKind};

/// What a run's name says beyond its file's name and its stickiness.
pub(super) fn own_name(RunView { file, .. }: &RunView, path: &str) -> String {
    let Some(source) = &file.source else {
        return test_name(&file.name);
    };
    let test = file.environment.get(TEST_SETTING).map(|test| format!(" ({test})"));
    let name = file.name.trim_start_matches(&format!("{}: ", source.tool));
    let name = test.and_then(|test| name.strip_suffix(&test)).unwrap_or(name);
    if [file_stem(path), RunPath::new(path).file].contains(&name) { "" } else { name }.into()
}

/// One for each run. It is empty for fwit's default name, which consists of the run's name and ID,
/// and for a run among others of its sweep, whose settings tell them apart.
pub(super) fn chosen_file_names(runs: &[&RunView], paths: &[RunPath]) -> Vec<String> {
    let mut sweep_sizes = BTreeMap::<&String, usize>::new();
    for sweep in runs.iter().flat_map(|run| &run.file.sweep) {
        *sweep_sizes.entry(&sweep.id).or_default() += 1;
    }
    let name = |(RunView { file, .. }, path): (&RunView, &RunPath)| {
        let is_in_sweep = file.sweep.as_ref().is_some_and(|sweep| sweep_sizes[&sweep.id] > 1);
        if is_in_sweep || path.file.ends_with(&format!("-{}", file.id)) { "" } else { path.file }
            .into()
    };
    runs.iter().copied().zip(paths).map(name).collect()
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
    let files = chosen_file_names(runs, &parts);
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

const WITH_FAULT: &str = "with fault";
const NO_FAULT: &str = "no fault";

/// One distinct name per run, such as `20 clients, sticky`. The distinct parts of the runs' own
/// names come first, then settings and faults. Runs that differ in none of these are numbered.
pub fn distinguishing_names(runs: &[&RunView]) -> Vec<String> {
    // The name of an imported run begins with its tool.
    let own_name = |run: &&RunView| match run.file.source {
        Some(_) => run.file.name.replacen(": ", ", ", 1),
        None => run.file.name.clone(),
    };
    let own_names: Vec<String> = runs.iter().map(own_name).collect();
    let mut names = distinct_name_parts(&own_names.iter().map(String::as_str).collect::<Vec<_>>());

    let settings = differing_settings(runs).into_iter().filter(DifferingSetting::has_short_values);
    let (basic, others): (Vec<_>, Vec<_>) = settings.partition(|setting| setting.is_basic);
    let has_fault = Vec::from_iter(runs.iter().map(|run| has_injected_fault(run)));
    for setting in &basic {
        extend_ambiguous_names(&mut names, &setting.phrases);
    }
    if has_fault.contains(&false) {
        for (name, _) in names.iter_mut().zip(&has_fault).filter(|(_, has_fault)| **has_fault) {
            append_if_it_fits(name, WITH_FAULT);
        }
    }
    for setting in &others {
        extend_ambiguous_names(&mut names, &setting.phrases);
    }

    // A run may be distinguished only by what the others have.
    let first_setting = basic.first().or(others.first());
    for (index, name) in names.iter_mut().enumerate().filter(|(_, name)| name.is_empty()) {
        if !has_fault[index] && has_fault.contains(&true) {
            append_if_it_fits(name, NO_FAULT);
        } else if let Some(phrase) = first_setting.and_then(|setting| setting.phrases.get(index)) {
            append_if_it_fits(name, phrase);
        }
    }
    number_equal_names(&names)
}

/// The first run is the baseline if only it has no name.
fn number_equal_names(names: &[String]) -> Vec<String> {
    let mut numbered = with_positions(names);
    if let [first, others @ ..] = names
        && first.is_empty()
        && others.iter().all(|name| !name.is_empty())
    {
        numbered[0] = "baseline".into();
    }
    numbered
}

/// The timeline also has the faults that could not be injected.
pub(crate) fn has_injected_fault(run: &RunView) -> bool {
    let RunFile { faults, timeline, .. } = &run.file;
    let failed: u64 = faults.iter().map(|fault| u64::from(fault.failed)).sum();
    timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault).count() as u64 > failed
}

/// The name as it begins a sentence. Capitalizing a user's word, such as “etcd”, would change it.
pub fn capitalize_generated(name: &str) -> String {
    let ends = name.match_indices([' ', ',']).map(|(end, _)| end).chain([name.len()]);
    let mut openings = ends.map(|end| &name[..end]);
    if openings.any(|it| is_routing_label(it) || [WITH_FAULT, NO_FAULT, UNNAMED].contains(&it)) {
        capitalize(name)
    } else {
        name.into()
    }
}

/// Appends its phrase to each name that another run has too, with another phrase.
fn extend_ambiguous_names(names: &mut [String], phrases: &[String]) {
    let before = names.to_vec();
    for (name, phrase) in names.iter_mut().zip(phrases) {
        if before.iter().zip(phrases).any(|(n, p)| n == name && p != phrase) {
            append_if_it_fits(name, phrase);
        }
    }
}

fn append_if_it_fits(name: &mut String, phrase: &str) {
    let longer = if name.is_empty() { phrase.into() } else { format!("{name}, {phrase}") };
    if !name.contains(phrase) && longer.chars().count() <= MAX_NAME_CHARS {
        *name = longer;
    }
}

/// Removing a shorter common beginning gains nothing, and may cut a number.
const MIN_REMOVED_PREFIX_CHARS: usize = 4;

/// The comma-separated parts of each name that not all names have. Long ones lose the beginning
/// that all share, and then their end.
fn distinct_name_parts(names: &[&str]) -> Vec<String> {
    let is_common =
        |part: &str| names.iter().all(|name| name.split(", ").any(|other| other == part));
    let distinct = |name: &&str| {
        name.split(", ").filter(|part| !is_common(part)).collect::<Vec<_>>().join(", ")
    };
    let parts: Vec<Vec<char>> = names.iter().map(|name| distinct(name).chars().collect()).collect();
    let shared = |a: &[char], b: &[char]| a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let prefix = parts.iter().map(|part| shared(part, &parts[0])).min().unwrap_or_default();
    let prefix = if prefix < MIN_REMOVED_PREFIX_CHARS { 0 } else { prefix };
    parts.iter().map(|part| shorten(part, prefix)).collect()
}

/// Fits a name into [`MAX_NAME_CHARS`]. Its first `prefix` characters are removed before its end is.
fn shorten(name: &[char], prefix: usize) -> String {
    let mut skipped = name.len().saturating_sub(MAX_NAME_CHARS).min(prefix);
    if skipped > 0 {
        // The rest of a cut word would read as another word.
        skipped = (skipped..prefix).find(|at| name[*at] == ' ').unwrap_or(skipped);
    }
    let mut short = name[skipped..].to_vec();
    if (1..prefix).contains(&skipped) {
        short[0] = '…';
    }
    if short.len() > MAX_NAME_CHARS {
        short.truncate(MAX_NAME_CHARS - 1);
        short.push('…');
    }
    short.into_iter().collect()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample_run_view;

    fn names(runs: &[(&str, u32, bool)]) -> Vec<String> {
        let view = |(name, clients, is_sticky): &(&str, u32, bool)| {
            let mut run = sample_run_view("a", 1.0);
            run.file.name = name.to_string();
            run.file.concurrency.clients = *clients;
            run.file.plan.sticky = *is_sticky;
            // Generated addresses differ whenever the number of clients does.
            run.file.plan.cluster.nodes[0].extra_addresses =
                (0..clients / 6).map(|i| format!("http://{i}")).collect();
            run
        };
        let views: Vec<RunView> = runs.iter().map(view).collect();
        distinguishing_names(&views.iter().collect::<Vec<_>>())
    }

    #[test]
    fn uses_the_runs_own_names_if_they_differ() {
        let runs = [
            ("50 clients, sticky, 3 nodes", 50, true),
            ("50 clients, not sticky, 3 nodes", 50, false),
        ];
        assert_eq!(names(&runs), ["sticky", "not sticky"]);
        assert_eq!(names(&[("x", 5, true), ("x, not sticky", 5, false)]), ["sticky", "not sticky"]);
        let long = |end: &str| format!("{}-{end}", "results-of-the-nightly-benchmark");
        let shortened = names(&[(&long("monday"), 5, true), (&long("friday"), 5, true)]);
        assert!(shortened[0].ends_with("benchmark-monday") && shortened[0].starts_with('…'));
        let urls = ["GET http://127.0.0.1:22001/health", "GET http://127.0.0.1:22002/health"];
        assert_eq!(names(&urls.map(|url| (url, 5, true)))[0], "…http://127.0.0.1:22001/health");
    }

    #[test]
    fn runs_with_one_name_are_named_by_their_settings_and_then_numbered() {
        let five =
            [("x", 50, true), ("x", 50, false), ("x", 20, false), ("x", 20, true), ("x", 20, true)];
        let expected = [
            "50 clients, sticky",
            "50 clients, not sticky",
            "20 clients, not sticky",
            "20 clients, sticky #1",
            "20 clients, sticky #2",
        ];
        assert_eq!(names(&five), expected);
        assert_eq!(names(&[("x", 5, true), ("x", 5, true)]), ["run 1", "run 2"]);
    }
}
