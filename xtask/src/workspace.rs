//! Paths of this repository.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

/// The repository's root folder, at the path where this crate was compiled.
///
/// # Errors
/// When that folder is gone, for example because the repository was moved without a rebuild.
pub(crate) fn root_dir() -> Result<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    folder
        .canonicalize()
        .with_context(|| format!("the repository is no longer at {}", folder.display()))
}

/// Cargo's target folder: `CARGO_TARGET_DIR`, or `target` in the root.
pub(crate) fn target_dir() -> Result<PathBuf> {
    let root = root_dir()?;
    Ok(match env::var_os("CARGO_TARGET_DIR") {
        Some(folder) if !folder.is_empty() => root.join(folder),
        _ => root.join("target"),
    })
}

/// The built page: `dist` in the root, where Trunk puts it too.
pub(crate) fn dist_dir() -> Result<PathBuf> {
    Ok(root_dir()?.join("dist"))
}

/// The path of one of this workspace's binaries, such as `fwit-cluster`, after `cargo build` or
/// `cargo test`. `fwit` is built without the page.
pub(crate) fn debug_binary_path(name: &str) -> Result<PathBuf> {
    Ok(target_dir()?.join("debug").join(format!("{name}{}", env::consts::EXE_SUFFIX)))
}
