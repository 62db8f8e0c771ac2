//! Programs that some tests need and a new developer may lack: Firefox, etcd, Java.
//!
//! Outside CI, the tests of a missing program are skipped, with a message. In CI (`CI=true`), a
//! missing program is an error.

use std::env;
use std::path::PathBuf;

use anyhow::{Result, bail};

use crate::tools::find_on_path;

/// Whether this runs in CI, where no test may be skipped.
pub fn is_ci() -> bool {
    env::var("CI").is_ok_and(|value| !matches!(value.as_str(), "" | "0" | "false"))
}

/// Finds a program through the environment variable of its name in capitals (`JAVA` for `java`), or
/// else on PATH. If it is missing outside CI, prints that its tests are skipped and returns `None`.
/// `install_hint` says how to install it.
pub fn find_program_or_skip(name: &str, install_hint: &str) -> Result<Option<PathBuf>> {
    let named = env::var_os(name.to_ascii_uppercase().replace('-', "_")).map(PathBuf::from);
    let found = named.filter(|path| path.is_file()).or_else(|| find_on_path(name));
    require_in_ci_or_skip(found, name, install_hint)
}

/// Returns the program that was found. If it is missing outside CI, prints that its tests are
/// skipped and returns `None`.
pub(crate) fn require_in_ci_or_skip(
    found: Option<PathBuf>,
    name: &str,
    install_hint: &str,
) -> Result<Option<PathBuf>> {
    require_or_skip(found, name, install_hint, is_ci())
}

fn require_or_skip(
    found: Option<PathBuf>,
    name: &str,
    install_hint: &str,
    ci: bool,
) -> Result<Option<PathBuf>> {
    if found.is_none() && ci {
        bail!("`{name}` is missing, and in CI nothing is left out: {install_hint}");
    }
    if found.is_none() {
        eprintln!("LEFT OUT: what needs `{name}`, which is not here: {install_hint}");
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_program_is_an_error_only_in_ci() {
        let check = |ci| require_or_skip(None, "etcd", "apt-get install etcd-server", ci);
        assert_eq!(check(false).unwrap(), None);
        let error = check(true).unwrap_err().to_string();
        assert!(
            error.contains("`etcd`") && error.contains("apt-get install etcd-server"),
            "{error}"
        );
        let path = Some(PathBuf::from("/bin/etcd"));
        assert_eq!(require_or_skip(path.clone(), "etcd", "", true).unwrap(), path);
    }
}
