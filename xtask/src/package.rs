//! `cargo xtask package`: builds a release archive, a container image, a Python wheel and a Debian
//! package of the `fwit` binary.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::tools::{self, cargo_command, find_on_path};
use crate::{process, workspace};

/// The versions of the tools that make the packages.
const MATURIN_VERSION: &str = "1.16.0";
const CARGO_DEB_VERSION: &str = "3.8.0";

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

/// The path of maturin, which makes wheels: on PATH, or installed from PyPI into the tools' cache.
fn find_or_install_maturin() -> Result<PathBuf> {
    if let Some(found) = find_on_path("maturin") {
        return Ok(found);
    }
    let folder = tools::tools_cache_dir()?.join(format!("maturin-{MATURIN_VERSION}"));
    let program = folder.join("bin/maturin");
    if !program.is_file() {
        fs::create_dir_all(&folder)?;
        process::run_checked(Command::new("python3").args(["-m", "venv"]).arg(&folder))?;
        let requirement = format!("maturin=={MATURIN_VERSION}");
        let mut pip = Command::new(folder.join("bin/pip"));
        process::run_checked(pip.args(["install", "--quiet", &requirement]))?;
    }
    Ok(program)
}

/// The path of cargo-deb: on PATH, or built into the tools' cache.
fn find_or_install_cargo_deb() -> Result<PathBuf> {
    let cache = tools::tools_cache_dir()?;
    let program = cache.join("bin/cargo-deb");
    if let Some(found) = find_on_path("cargo-deb") {
        return Ok(found);
    }
    if !program.is_file() {
        tools::install_crate(&["cargo-deb", "--version", CARGO_DEB_VERSION])?;
    }
    Ok(program)
}
