//! Installs programs from PyPI for tests and benchmarks. None of them is part of fwit.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail};
use xtask::{process, tools};

/// Returns the path of a program from a package such as `hdrhistogram==0.10.8`, which has its own virtual
/// environment in the tools' cache. The package is installed if the program is missing or
/// `is_usable` returns false.
///
/// # Errors
/// When there is no Python 3 with `venv`, PyPI cannot be reached, or `is_usable` rejects the
/// installed program.
pub fn install_program(
    package: &str,
    program: &str,
    is_usable: impl Fn(&Path) -> bool,
) -> Result<PathBuf> {
    let cache = tools::tools_cache_dir()?.join("pypi");
    fs::create_dir_all(&cache).with_context(|| format!("cannot make {}", cache.display()))?;
    // Another process may be installing the same package. Wait for it, then check again.
    let lock = fs::File::create(cache.join(format!(".{package}.lock")))
        .context("cannot lock the tools' folder")?;
    lock.lock().context("cannot lock the tools' folder")?;
    let folder = cache.join(package);
    let executable_path = |name: &str| {
        folder.join(if cfg!(windows) {
            format!("Scripts/{name}.exe")
        } else {
            format!("bin/{name}")
        })
    };
    let program = executable_path(program);
    if is_usable(&program) {
        return Ok(program);
    }
    // The existing environment is missing or does not work, so create a new one.
    run_checked(Command::new("python3").args(["-m", "venv", "--clear"]).arg(&folder))?;
    let mut pip = Command::new(executable_path("python"));
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", package]);
    run_checked(&mut pip)?;
    if !is_usable(&program) {
        bail!("{package} was installed into {}, but does not work", folder.display());
    }
    Ok(program)
}

fn run_checked(command: &mut Command) -> Result<()> {
    let name = process::format_command(command);
    let output =
        command.stdin(Stdio::null()).output().with_context(|| format!("cannot start `{name}`"))?;
    if !output.status.success() {
        bail!("`{name}` failed ({}):\n{}", output.status, String::from_utf8_lossy(&output.stderr));
    }
    Ok(())
}
