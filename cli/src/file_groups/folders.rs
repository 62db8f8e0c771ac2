//! Replaces folders by the files in them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use fwit_import::MAX_SCANNED_FILES;

pub fn expand_folders(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut file_paths = Vec::new();
    for path in paths {
        if path.is_dir() {
            let before = file_paths.len();
            collect_files_recursively(path, &mut file_paths)?;
            ensure!(file_paths.len() > before, "{} is a folder without files", path.display());
        } else {
            file_paths.push(path.clone());
        }
    }
    Ok(file_paths)
}

/// Adds the files in a folder, sorted by name.
fn collect_files_recursively(folder: &Path, file_paths: &mut Vec<PathBuf>) -> Result<()> {
    let entries =
        fs::read_dir(folder).with_context(|| format!("cannot open {}", folder.display()))?;
    let mut entries: Vec<_> = entries.collect::<std::io::Result<_>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        if entry.file_name().to_string_lossy().starts_with('.') {
            continue;
        }
        // Do not follow symbolic links to folders, which may form a cycle.
        if entry.file_type()?.is_dir() {
            collect_files_recursively(&entry.path(), file_paths)?;
        } else if entry.path().is_file() {
            file_paths.push(entry.path());
        }
        ensure!(
            file_paths.len() <= MAX_SCANNED_FILES,
            "there are more than {MAX_SCANNED_FILES} files: name the folders with the results"
        );
    }
    Ok(())
}
