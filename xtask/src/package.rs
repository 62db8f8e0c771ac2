//! `cargo xtask package`: builds a release archive, a container image, a Python wheel and a Debian
//! package of the `fwit` binary.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::cargo::cargo_command;
use crate::install::{find_or_install_cargo_deb, find_or_install_maturin};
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

/// Writes the archive in the layout that `cargo binstall` expects: one folder with the archive's
/// own name.
fn write_release_archive(folder: &Path) -> Result<()> {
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
