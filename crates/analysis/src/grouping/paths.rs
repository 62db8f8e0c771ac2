//! Takes the paths of compared runs apart.

use fwit_run_file::import_source::{file_stem, path_of_run};

use crate::run::view::RunFile;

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

pub(super) fn below_given_folder(path: &str) -> &str {
    path.rsplit(GIVEN_FOLDER_END).next().unwrap_or(path)
}
