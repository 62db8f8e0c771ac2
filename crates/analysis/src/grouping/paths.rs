//! The paths of compared runs: their folders, their file names, and which of them are compared.

use fwit_run_file::import_source::{file_stem, path_of_run};
use fwit_run_file::timestamp::parse_rfc3339_to_epoch_us;

use super::names::{find_date, is_baseline_name, level_count, levels_of};
use crate::run::view::{RunFile, RunView};

/// In a path, it follows the folder that the user has named.
pub const GIVEN_FOLDER_END: &str = "/./";

/// The path that says most about a run that was found in the file `opened`, which may be empty.
pub fn source_path<'a>(file: &'a RunFile, opened: &'a str) -> &'a str {
    let stated =
        file.opened_from.as_deref().or(file.source.as_ref().map(|source| source.file.as_str()));
    stated.filter(|_| opened.is_empty() || opened.ends_with(".html")).unwrap_or(opened)
}

/// The path of an item that was imported from the file `opened`. An archive counts as a folder.
pub fn entry_path(opened: &str, entry: &str) -> String {
    const ARCHIVE_EXTENSIONS: [&str; 5] = [".zip", ".tar", ".tgz", ".tar.gz", ".tar.zst"];
    if let Some(archive) = ARCHIVE_EXTENSIONS.iter().find_map(|end| opened.strip_suffix(end)) {
        return format!("{archive}/{entry}");
    }
    // The files of one run may be in different folders.
    if let (Some(run), Some(run_of_entry)) = (path_of_run(opened), path_of_run(entry)) {
        return run.to_owned() + &entry[run_of_entry.len()..];
    }
    let folder = opened.trim_end_matches(|c| c != '/' && c != '\\');
    let file = entry.rsplit(['/', '\\']).next().unwrap_or(entry);
    format!("{folder}{file}")
}

/// A run's folders, and its file's name without extensions. A report folder counts as one file.
#[derive(PartialEq, Eq)]
pub(super) struct RunPath<'a> {
    pub folders: Vec<&'a str>,
    pub file: &'a str,
}

impl<'a> RunPath<'a> {
    pub fn new(path: &'a str) -> RunPath<'a> {
        let path = path_of_run(path).unwrap_or(path);
        let mut folders =
            Vec::from_iter(path.split(['/', '\\']).filter(|part| !["", "."].contains(part)));
        let file = file_stem(folders.pop().unwrap_or_default()).trim_end_matches(".fwit");
        RunPath { folders, file }
    }
}

pub(super) fn common_depth(paths: &[RunPath]) -> usize {
    let Some(first) = paths.first() else { return 0 };
    let is_common = |depth: &usize| {
        paths.iter().all(|path| path.folders.get(*depth) == first.folders.get(*depth))
    };
    (0..first.folders.len()).take_while(is_common).count()
}

/// One column for each depth, if all paths are equally deep. Otherwise they make one column.
pub(super) fn folder_columns(paths: &[RunPath]) -> Vec<Vec<String>> {
    let depth = paths.iter().map(|path| path.folders.len()).min().unwrap_or_default();
    if paths.iter().all(|path| path.folders.len() == depth) {
        return (0..depth)
            .map(|index| paths.iter().map(|path| path.folders[index].into()).collect())
            .collect();
    }
    let shared = common_depth(paths);
    let name = |path: &RunPath| match &path.folders[shared..] {
        [] => path.file.into(),
        folders => folders.join("/"),
    };
    vec![paths.iter().map(name).collect()]
}

/// For each run, whether it is one of a few files that lie beside the folders of the others.
pub(super) fn find_strays(paths: &[String]) -> Vec<bool> {
    const MAX_STRAY_SHARE: f64 = 0.2;
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let depth = common_depth(&parts);
    let is_beside = |path: &RunPath| path.folders.len() == depth;
    let folder_count =
        level_count(&levels_of(parts.iter().filter_map(|path| path.folders.get(depth))));
    let beside_count = parts.iter().filter(|path| is_beside(path)).count();
    let is_one_folder = depth > 0 || paths.iter().all(|path| path.starts_with("./"));
    let has_strays = is_one_folder
        && folder_count > 1
        && beside_count as f64 <= MAX_STRAY_SHARE * paths.len() as f64
        && !parts.iter().any(|path| is_beside(path) && is_baseline_name(path.file));
    let was_named = |path: &String| {
        paths.iter().any(|other| other.contains(GIVEN_FOLDER_END))
            && !path.contains(GIVEN_FOLDER_END)
    };
    parts
        .iter()
        .zip(paths)
        .map(|(part, path)| has_strays && is_beside(part) && !was_named(path))
        .collect()
}

pub(super) fn below_given_folder(path: &str) -> &str {
    path.rsplit(GIVEN_FOLDER_END).next().unwrap_or(path)
}

/// Unix time, µs. `None` if the file has none.
pub(super) fn start_time_us(run: &RunView) -> Option<i64> {
    /// Files without a start time begin in 1970.
    const EARLIEST_START_US: i64 = 1_000_000_000 * 1_000_000;
    parse_rfc3339_to_epoch_us(&run.file.started_at).filter(|us| *us > EARLIEST_START_US)
}

/// The date of a run's start, such as `2026-11-21`.
pub(super) fn start_day(run: &RunView) -> Option<&str> {
    run.file.started_at.get(.."YYYY-MM-DD".len())
}

/// Whether repeats are more than half a day apart, or else have different dates in their paths.
pub(super) fn are_from_different_days(
    repeats: &[usize],
    runs: &[&RunView],
    paths: &[String],
) -> bool {
    const HALF_DAY_US: i64 = 12 * 3_600 * 1_000_000;
    let starts = Vec::from_iter(repeats.iter().filter_map(|run| start_time_us(runs[*run])));
    match starts.iter().min().zip(starts.iter().max()) {
        Some((first, last)) => last - first > HALF_DAY_US,
        None => {
            level_count(&levels_of(repeats.iter().filter_map(|run| find_date(&paths[*run])))) > 1
        }
    }
}

/// The repeats of one sweep are numbered files in one folder, each with its own seed.
pub(super) fn are_from_different_sweeps(
    repeats: &[usize],
    runs: &[&RunView],
    paths: &[String],
) -> bool {
    let of_sweep = |run: &usize| {
        let RunPath { folders, file } = RunPath::new(&paths[*run]);
        let is_numbered = file.split_once('-')?.0.parse::<u32>().is_ok();
        (is_numbered && file.ends_with(&runs[*run].file.id))
            .then_some((folders, runs[*run].file.plan.seed))
    };
    let (folders, seeds): (Vec<_>, Vec<_>) = repeats.iter().filter_map(of_sweep).unzip();
    level_count(&levels_of(folders)) > 1 || level_count(&levels_of(&seeds)) < seeds.len()
}
