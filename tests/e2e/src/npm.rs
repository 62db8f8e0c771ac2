//! Installs npm packages for tests and benchmarks in the tools' cache. None of them is part of
//! fwit.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};
use xtask::{optional_tools, process, tools};

/// Returns the folder of a package such as `speedscope@1.25.0`, and installs it if it is missing.
/// Returns `None`, and prints a message, if npm is missing; whatever needs the package can then be
/// skipped.
///
/// # Errors
/// When npm is missing in CI, or cannot install the package.
pub fn install_package(spec: &str) -> Result<Option<PathBuf>> {
    let cache = tools::tools_cache_dir()?.join("npm");
    fs::create_dir_all(&cache).with_context(|| format!("cannot make {}", cache.display()))?;
    // Another process may be installing the same package. Wait for it, then check again.
    let lock = fs::File::create(cache.join(".lock")).context("cannot lock the tools' folder")?;
    lock.lock().context("cannot lock the tools' folder")?;
    let folder = cache.join(spec);
    let name = spec.rsplit_once('@').map_or(spec, |(name, _)| name);
    let package = folder.join("node_modules").join(name);
    // This file is written last, so that an interrupted installation is repeated.
    let marker_file = folder.join("installed");
    if marker_file.is_file() {
        return Ok(Some(package));
    }
    let Some(npm) = optional_tools::find_program_or_skip("npm", "apt-get install npm")? else {
        return Ok(None);
    };
    let mut install = Command::new(npm);
    install.args(["install", "--silent", "--no-audit", "--no-fund", "--ignore-scripts"]);
    install.arg("--prefix").arg(&folder).arg(spec);
    eprintln!("$ {}", process::format_command(&install));
    process::run_checked(&mut install)?;
    fs::write(&marker_file, "")
        .with_context(|| format!("cannot write {}", marker_file.display()))?;
    Ok(Some(package))
}
