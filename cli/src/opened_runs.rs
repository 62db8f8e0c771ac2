//! Opens the runs in several files and folders, and joins those that come in parts.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use fwit_analysis::grouping::{GIVEN_FOLDER_END, entry_path};
use fwit_analysis::run::merge::PartJoiner;
use fwit_import::skipped_files::describe_missing_results;
use fwit_import::{ImportError, MAX_RESULT_FILES};

use crate::file_groups::{FileGroup, with_slashes};
use crate::files::{self, LoadedRun};
use crate::flags::ImportFlags;
use crate::skipped_files::report_skipped_files;
use crate::terminal::print_stderr_line;

/// Where the first part of a joined run was found.
#[derive(Clone)]
struct FirstPart {
    /// The number of whole runs before it.
    position: usize,
    path: String,
}

/// The runs in the order of their files, each with its path as its `source_name`. A joined run is
/// in the place and the folder of its first part. Unrelated files in folders are reported.
pub fn open_runs(paths: &[PathBuf], read: &ImportFlags) -> Result<Vec<LoadedRun>> {
    let groups = FileGroup::from_paths(paths)?;
    ensure!(!has_too_many_results(&groups), ImportError::too_many_results());
    let mut runs = Vec::new();
    let mut skipped = Vec::new();
    let mut result_files = 0;
    let mut parts = PartJoiner::default();

    let mut first_parts = Vec::new();
    for group in groups {
        let path = path_below_given_folder(group.first_path(), paths);
        let opened = group
            .open(read, &mut parts)
            .and_then(|items| files::expect_runs(group.first_path(), items));
        first_parts
            .resize(parts.run_count(), FirstPart { position: runs.len(), path: path.clone() });
        let opened = match opened {
            Err(error) if !group.is_named_in(paths) => {
                skipped.push(group.skipped(&error));
                continue;
            }
            opened => opened?,
        };
        result_files += 1;
        ensure!(result_files <= MAX_RESULT_FILES, ImportError::too_many_results());
        runs.extend(opened.into_iter().map(|run| in_file(&path, run)));
    }
    report_skipped_files(&skipped);
    for (run, FirstPart { position, path }) in
        files::join_parts(parts)?.into_iter().zip(first_parts).rev()
    {
        runs.insert(position, in_file(&path, run));
    }
    if runs.is_empty() {
        describe_missing_results(&skipped).inspect(|line| print_stderr_line(line));
    }
    Ok(runs)
}

pub fn open_single_run(paths: &[PathBuf]) -> Result<LoadedRun> {
    let mut runs = open_runs(paths, &ImportFlags::default())?;
    let count = runs.len();
    let name = describe_paths(paths);
    if count > 1 && runs.iter().any(|run| run.file.joined.is_some()) {
        bail!(
            "{name} has {count} runs, but only one is expected. Parts are joined only if they have the same --run-id and --start-at, and a joined run takes no further part"
        );
    }
    match runs.pop() {
        Some(run) if count == 1 => Ok(run),
        None => bail!("{name} has no run"),
        Some(_) => {
            bail!("{name} has {count} runs, but only one is expected: {}", how_to_select_run(paths))
        }
    }
}

fn how_to_select_run(paths: &[PathBuf]) -> &'static str {
    match paths {
        [file] if !file.is_dir() => "`fwit convert FILE -o FOLDER/` writes one file per run",
        _ => "name the file of one run",
    }
}

/// The singular subject of a sentence.
pub fn describe_paths(paths: &[PathBuf]) -> String {
    match paths {
        [only] => only.display().to_string(),
        _ => "this list of files".into(),
    }
}

fn in_file(path: &str, run: LoadedRun) -> LoadedRun {
    LoadedRun { source_name: entry_path(path, &run.source_name), ..run }
}

fn path_below_given_folder(path: &Path, given: &[PathBuf]) -> String {
    let below = |folder: &PathBuf| {
        Some((with_slashes(folder), with_slashes(path.strip_prefix(folder).ok()?)))
    };
    match given.iter().find_map(below) {
        Some((folder, rest)) if !rest.is_empty() => {
            format!("{}{GIVEN_FOLDER_END}{rest}", folder.trim_end_matches('/'))
        }
        _ => with_slashes(path),
    }
}

/// Looks only at the start of each file, so that a refusal is quick.
fn has_too_many_results(groups: &[FileGroup]) -> bool {
    let results = groups.iter().filter(|group| group.begins_like_result());
    groups.len() > MAX_RESULT_FILES && results.take(MAX_RESULT_FILES + 1).count() > MAX_RESULT_FILES
}
