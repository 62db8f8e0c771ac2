//! Chooses the files that `fwit open` serves.

use std::fs::File;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use fwit_analysis::grouping::order_of_names;
use fwit_analysis::run::merge::PartJoiner;
use fwit_import::{ImportError, MAX_RESULT_FILES};

use crate::file_groups::{FileGroup, with_slashes};
use crate::flags::ImportFlags;
use crate::reorder::take_in_order;
use crate::skipped_files::{is_unrelated, report_skipped_files};

/// A larger file is left to the page, because importing it here too would take long.
const MAX_INSPECTED_BYTES: u64 = 1_000_000;

/// Without the unrelated files of folders, which would make the link too long.
pub fn list_files(paths: &[PathBuf]) -> Result<Vec<FileGroup>> {
    let mut files = Vec::new();
    let mut skipped = Vec::new();
    for group in FileGroup::from_paths(paths)? {
        let path = group.first_path();
        let size = File::open(path).and_then(|file| file.metadata());
        let size = size.with_context(|| format!("cannot open {}", path.display()))?.len();
        let is_inspected = size <= MAX_INSPECTED_BYTES && !group.is_named_in(paths);
        if is_inspected
            && let Err(error) = group.open(&ImportFlags::default(), &mut PartJoiner::default())
            && is_unrelated(&error)
        {
            skipped.push(group.skipped(&error));
        } else {
            files.push(group);
        }
    }

    report_skipped_files(&skipped);
    ensure!(!files.is_empty(), "there are no results to open");
    ensure!(files.len() <= MAX_RESULT_FILES, ImportError::too_many_results());
    if paths.len() > 1 {
        return Ok(files);
    }
    let names = Vec::from_iter(files.iter().map(|group| with_slashes(group.first_path())));
    Ok(take_in_order(files, &order_of_names(&names)))
}
