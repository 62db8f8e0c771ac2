//! Installs the Debian packages that the tests need.

use std::process::Command;
use std::sync::{Mutex, PoisonError};

use anyhow::{Result, bail};

use crate::apt::apt_install;
use crate::tools::find_on_path;
use crate::{browser, optional_tools, process};

/// Makes sure that `python3 -m venv` works. The tests check fwit's files with a Python library.
///
/// # Errors
/// When it does not work and can't be installed. The error says what to do.
pub fn ensure_python_venv() -> Result<()> {
    let works = || {
        process::capture_stdout(Command::new("python3").args(["-c", "import venv, ensurepip"]))
            .is_some()
    };
    if works() {
        return Ok(());
    }
    apt_install(
        &["python3-venv"],
        "install Python 3 with its modules venv and ensurepip, as `python3` on PATH",
    )?;
    if !works() {
        bail!(
            "`python3 -c 'import venv, ensurepip'` still fails after the installation of \
             python3-venv"
        );
    }
    Ok(())
}

/// In CI, installs all missing Debian packages that the tests use in one step, because each step
/// updates the package lists and the system's caches. Outside CI, the tests skip what needs a
/// missing program.
pub fn install_test_programs_in_ci() -> Result<()> {
    if !optional_tools::is_ci() {
        return Ok(());
    }
    // A second caller waits, and then finds nothing missing.
    static INSTALLATION: Mutex<()> = Mutex::new(());
    let _installation = INSTALLATION.lock().unwrap_or_else(PoisonError::into_inner);
    let packages = [
        ("chromium-headless-shell", "chromium-headless-shell"),
        ("etcd", "etcd-server"),
        ("etcdctl", "etcd-client"),
        ("redis-server", "redis-server"),
        ("webdis", "webdis"),
        ("nginx", "nginx-light"),
        ("caddy", "caddy"),
        ("prometheus", "prometheus"),
        ("curl", "curl"),
        ("jq", "jq"),
        ("npm", "npm"),
        ("shellcheck", "shellcheck"),
    ];
    let mut missing: Vec<&str> = packages
        .into_iter()
        .filter(|(program, _)| find_on_path(program).is_none())
        .map(|(_, package)| package)
        .collect();
    missing.extend(browser::missing_packages()?);
    if !missing.is_empty() {
        apt_install(&missing, "install them, and put them on PATH")?;
    }
    Ok(())
}
