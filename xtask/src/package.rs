//! `cargo xtask package`: builds a release archive, a container image, a Python wheel and a Debian
//! package of the `fwit` binary.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::cargo::cargo_command;
use crate::install::{find_or_install_cargo_deb, find_or_install_maturin};
use crate::release_archive::write_release_archive;
use crate::{process, workspace};

/// Builds all packages, and returns their folder.
pub fn build_packages() -> Result<PathBuf> {
    let folder = workspace::target_dir()?.join("package");
    // Otherwise packages of other versions would be left in the folder.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder)?;
    process::echo_and_run(cargo_command().args([
        "build",
        "--release",
        "--locked",
        "--package",
        "fwit",
    ]))?;
    write_release_archive(&folder)?;
    if cfg!(target_os = "linux") {
        crate::container_image::write_oci_image(
            &workspace::target_dir()?.join("release/fwit"),
            &folder,
        )?;
    }
    let maturin = find_or_install_maturin()?;
    let root = workspace::root_dir()?;
    let mut wheel = Command::new(maturin);
    wheel.current_dir(&root).args(["build", "--release", "--locked", "--manifest-path"]);
    process::echo_and_run(wheel.args(["cli/Cargo.toml", "--out"]).arg(&folder))?;
    if cfg!(target_os = "linux") {
        let mut package = Command::new(find_or_install_cargo_deb()?);
        package.current_dir(&root).args([
            "--package",
            "fwit",
            "--no-build",
            "--locked",
            "--output",
        ]);
        process::echo_and_run(package.arg(&folder))?;
    }
    Ok(folder)
}
