//! Reads and writes the files of a folder.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::FileMap;

/// A folder that can't be read counts as missing.
pub fn is_empty_or_missing(folder: &Path) -> bool {
    !fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some())
}

/// Reads all files below a folder, recursively.
pub fn read_tree(folder: &Path) -> Result<FileMap> {
    let mut files = FileMap::new();
    collect_files(folder, "", &mut files)
        .with_context(|| format!("cannot read {}", folder.display()))?;
    Ok(files)
}

fn collect_files(folder: &Path, prefix: &str, files: &mut FileMap) -> Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_dir() {
            collect_files(&path, &format!("{prefix}{name}/"), files)?;
        } else {
            files.insert(format!("{prefix}{name}"), fs::read(&path)?);
        }
    }
    Ok(())
}

/// Writes files below a folder, creating it if it is missing.
pub fn write_tree(out: &Path, files: &FileMap) -> Result<()> {
    for (path, bytes) in files {
        let path = out.join(path);
        fs::create_dir_all(path.parent().unwrap_or(out))?;
        fs::write(&path, bytes).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}
