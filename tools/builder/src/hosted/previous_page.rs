//! Clears a hosted folder for a new page. Files that the builder did not write stay.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::build_name::{is_build_name, read_build_name};
use crate::hosting_files::trailing_slash_script;

/// The files and folders, besides builds, that a new page replaces.
const REPLACED_ENTRIES: [&str; 4] = ["index.html", "sw.js", "slash.js", "docs"];

/// Removes the page, and all builds except the latest.
pub(super) fn remove_previous_page(out: &Path) -> Result<()> {
    let Ok(entries) = fs::read_dir(out) else { return Ok(()) };
    let last = read_build_name(out).ok();
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let slash = fs::read_to_string(path.join("slash.js"));
        let is_slash_folder = slash.is_ok_and(|script| script == trailing_slash_script(&name));
        let is_old_build = is_build_name(&name) && last.as_ref() != Some(&name);
        if !(REPLACED_ENTRIES.contains(&name.as_str()) || is_old_build || is_slash_folder) {
            continue;
        }
        let removed =
            if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(())
}
