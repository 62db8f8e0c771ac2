//! Groups the files that one run of a tool wrote, which are opened together.

use std::fs;
use std::io::{Cursor, Read as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use fwit_analysis::run::merge::PartJoiner;
use fwit_import::file_groups::{group_files_by_run, tar_header_and_padding};
use fwit_import::skipped_files::SkippedFile;
use fwit_import::{ImportError, MAX_SCANNED_FILES};

use crate::files::{self, OpenedItem};
use crate::flags::ImportFlags;

/// Files that are imported together.
#[derive(Debug)]
pub struct FileGroup(Vec<PathBuf>);

impl FileGroup {
    /// Groups files. A folder is replaced by the files in it, without hidden ones.
    ///
    /// # Errors
    /// When a folder can't be read, is empty, or has too many files.
    pub fn from_paths(paths: &[PathBuf]) -> Result<Vec<FileGroup>> {
        let file_paths = expand_folders(paths)?;
        let names: Vec<String> = file_paths.iter().map(|path| with_slashes(path)).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let group = |group: Vec<usize>| {
            FileGroup(group.into_iter().filter_map(|i| file_paths.get(i).cloned()).collect())
        };
        Ok(group_files_by_run(&names).into_iter().map(group).collect())
    }

    /// Whether the user has named it, and not only its folder.
    pub fn is_named_in(&self, paths: &[PathBuf]) -> bool {
        self.0.iter().any(|path| paths.contains(path))
    }

    /// The first file, for messages.
    pub fn first_path(&self) -> &Path {
        self.0.first().map_or(Path::new(""), PathBuf::as_path)
    }

    /// Opens the files.
    ///
    /// # Errors
    /// When a file can't be read, or nothing in them can be opened.
    pub fn open(&self, flags: &ImportFlags, parts: &mut PartJoiner) -> Result<Vec<OpenedItem>> {
        if let [only] = &self.0[..] {
            return files::open_items_with_flags(only, flags, parts);
        }
        let name = self.first_path().to_string_lossy();
        files::import_items(&name, Cursor::new(self.read()?), &files::import_options(flags), parts)
    }

    pub fn begins_like_result(&self) -> bool {
        const HEAD_BYTES: u64 = 4_096;
        let mut head = Vec::new();
        let read = fs::File::open(self.first_path())
            .and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
        read.is_ok() && fwit_import::begins_like_result(&head)
    }

    /// The content of its only file, or an archive of all.
    pub fn read(&self) -> Result<Vec<u8>> {
        let mut archive = Vec::new();
        for path in &self.0 {
            let bytes =
                fs::read(path).with_context(|| format!("cannot open {}", path.display()))?;
            if self.0.len() == 1 {
                return Ok(bytes);
            }
            let (head, zeros) = tar_header_and_padding(&with_slashes(path), bytes.len() as u64);
            archive.extend(head);
            archive.extend(bytes);
            archive.resize(archive.len() + zeros, 0);
        }
        Ok(archive)
    }

    /// Its path, and the error without the file's name.
    pub fn skipped(&self, error: &anyhow::Error) -> SkippedFile {
        let message =
            error.downcast_ref().map_or_else(|| format!("{error:#}"), ImportError::to_string);
        (self.first_path().display().to_string(), message)
    }
}

pub fn with_slashes(path: &Path) -> String {
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

/// Replaces folders by the files in them.
fn expand_folders(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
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
