//! Writes the release archive of the `fwit` binary.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::{process, workspace};

/// Writes the archive in the layout that `cargo binstall` expects: one folder with the archive's
/// own name.
pub fn write_release_archive(folder: &Path) -> Result<()> {
    let root = workspace::root_dir()?;
    let rustc_info =
        process::capture_stdout(Command::new("rustc").arg("-vV")).context("cannot run rustc")?;
    let host = rustc_info.lines().find_map(|line| line.strip_prefix("host: "));
    let version = env!("CARGO_PKG_VERSION");
    let name = format!("fwit-{}-v{version}", host.context("rustc names no host")?);
    let staging_dir = folder.join(&name);
    fs::create_dir_all(&staging_dir)?;
    let program = workspace::target_dir()?.join("release").join("fwit");
    for file in [program, root.join("LICENSE-MIT"), root.join("LICENSE-APACHE")] {
        let to = staging_dir.join(file.file_name().context("a file has a name")?);
        fs::copy(&file, to).with_context(|| format!("cannot copy {}", file.display()))?;
    }
    crate::licences::write_crate_licences(&staging_dir)?;
    let mut tar = Command::new("tar");
    // Apple's tar has other names for these options.
    tar.args(if cfg!(target_os = "linux") {
        ["--owner=0", "--group=0"]
    } else {
        ["--uid=0", "--gid=0"]
    });
    tar.current_dir(folder).args(["-czf", &format!("{name}.tar.gz"), &name]);
    process::echo_and_run(&mut tar)?;
    fs::remove_dir_all(staging_dir).context("cannot remove the archive's folder")
}
