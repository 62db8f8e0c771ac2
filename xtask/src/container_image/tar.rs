//! Writes reproducible tar archives.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use crate::process;

/// Creates a tar archive. The same files always give the same bytes.
pub(super) fn write_reproducible_tar(folder: &Path, archive: &Path, names: &[&str]) -> Result<()> {
    let mut tar = Command::new("tar");
    tar.args([
        "--owner=0",
        "--group=0",
        "--numeric-owner",
        "--sort=name",
        "--mtime=@0",
        "--mode=a+rX",
        "-cf",
    ]);
    process::run_checked(tar.arg(archive).arg("-C").arg(folder).args(names)).map(drop)
}
