//! Where external programs are: on PATH, or in the cache of those that the tasks install.

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

/// The first program of this name on PATH.
pub(crate) fn find_on_path(program: &str) -> Option<PathBuf> {
    let file = format!("{program}{}", env::consts::EXE_SUFFIX);
    env::split_paths(&env::var_os("PATH")?)
        .map(|folder| folder.join(&file))
        .find(|path| path.is_file())
}

/// Returns the folder for programs that the tests install: `$FWIT_TOOLS`,
/// `$XDG_CACHE_HOME/fwit/tools` or `~/.cache/fwit/tools`. It is safe to delete.
///
/// # Errors
/// If neither variable is set and there is no home folder.
pub fn tools_cache_dir() -> Result<PathBuf> {
    let folder = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let chosen = folder("FWIT_TOOLS")
        .or_else(|| folder("XDG_CACHE_HOME").map(|base| base.join("fwit/tools")))
        .or_else(|| env::home_dir().map(|home| home.join(".cache/fwit/tools")))
        .context("there is no home folder: set FWIT_TOOLS to a folder for the tools")?;
    std::path::absolute(&chosen).with_context(|| format!("{} is no usable path", chosen.display()))
}
