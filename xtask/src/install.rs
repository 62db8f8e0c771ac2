//! Installs programs that Debian does not package into the tools' cache.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};

use crate::cargo::cargo_command;
use crate::process;
use crate::tools::{find_on_path, tools_cache_dir};

/// The version of Firefox's driver that the tests are written for.
pub(crate) const GECKODRIVER_VERSION: &str = "0.37.0";

/// The versions of the tools that make the packages.
const MATURIN_VERSION: &str = "1.16.0";
const CARGO_DEB_VERSION: &str = "3.8.0";

/// Finds geckodriver on PATH if it has the right version, or else in the cache. If it is missing
/// and `install_if_missing` is set, installs it into the cache: with micromamba if available, which
/// saves a minute, or else from source.
pub(crate) fn find_geckodriver(install_if_missing: bool) -> Result<Option<PathBuf>> {
    let cache = tools_cache_dir()?;
    let program = format!("bin/geckodriver{}", env::consts::EXE_SUFFIX);
    let built = cache.join(&program);
    let packaged = cache.join("conda").join(&program);
    let minor = GECKODRIVER_VERSION.trim_end_matches(char::is_numeric);
    let has_right_version = |path: &PathBuf| {
        let version = process::capture_stdout(Command::new(path).arg("--version"));
        version.is_some_and(|text| text.contains(minor))
    };
    let candidates = [find_on_path("geckodriver"), Some(built.clone()), Some(packaged.clone())];
    let found = candidates.into_iter().flatten().find(has_right_version);
    if found.is_some() || !install_if_missing {
        return Ok(found);
    }
    if let Some(micromamba) = find_on_path("micromamba") {
        let package = format!("geckodriver={minor}*");
        let created = create_conda_environment(&micromamba, &cache.join("conda"), &package);
        if created.is_ok() && has_right_version(&packaged) {
            return Ok(Some(packaged));
        }
    }
    install_crate(&["geckodriver", "--no-default-features", "--version", GECKODRIVER_VERSION])?;
    if !has_right_version(&built) {
        bail!(
            "geckodriver {GECKODRIVER_VERSION} was installed into {}, but does not run",
            cache.display()
        );
    }
    Ok(Some(built))
}

/// Finds k6 on PATH or in the cache, or installs it there from conda-forge. It is only run, and
/// never linked or shipped.
pub fn find_or_install_k6() -> Result<PathBuf> {
    let prefix = tools_cache_dir()?.join("k6");
    let cached = prefix.join(format!("bin/k6{}", env::consts::EXE_SUFFIX));
    if let Some(found) = find_on_path("k6").or(cached.is_file().then(|| cached.clone())) {
        return Ok(found);
    }
    let micromamba = find_on_path("micromamba").context("install k6 or micromamba")?;
    create_conda_environment(&micromamba, &prefix, "k6")?;
    Ok(cached)
}

/// The path of maturin, which makes wheels: on PATH, or installed from PyPI into the tools' cache.
pub(crate) fn find_or_install_maturin() -> Result<PathBuf> {
    if let Some(found) = find_on_path("maturin") {
        return Ok(found);
    }
    let folder = tools_cache_dir()?.join(format!("maturin-{MATURIN_VERSION}"));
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
pub(crate) fn find_or_install_cargo_deb() -> Result<PathBuf> {
    let cache = tools_cache_dir()?;
    let program = cache.join("bin/cargo-deb");
    if let Some(found) = find_on_path("cargo-deb") {
        return Ok(found);
    }
    if !program.is_file() {
        install_crate(&["cargo-deb", "--version", CARGO_DEB_VERSION])?;
    }
    Ok(program)
}

/// Installs a crate's binary into the cache. `args` are the crate and the options for `cargo
/// install`.
fn install_crate(args: &[&str]) -> Result<()> {
    let cache = tools_cache_dir()?;
    fs::create_dir_all(&cache).with_context(|| format!("cannot make {}", cache.display()))?;
    eprintln!("Installing {} into {}, once", args.join(" "), cache.display());
    let build = cache.join("build");
    let mut command = cargo_command();
    command.current_dir(&cache).args(["install", "--force", "--locked", "--root"]).arg(&cache);
    // Not optimized, because such a program runs only for seconds.
    command
        .args(args)
        .env("CARGO_TARGET_DIR", &build)
        .env("CARGO_PROFILE_RELEASE_LTO", "off")
        .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0");
    process::run_checked(&mut command)?;
    // Hundreds of megabytes that are not needed again. If removing them fails, nothing breaks.
    let _ = fs::remove_dir_all(&build);
    Ok(())
}

fn create_conda_environment(micromamba: &Path, prefix: &Path, package: &str) -> Result<()> {
    let mut create = Command::new(micromamba);
    create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
    process::echo_and_run(create.arg(prefix).arg(package))
}
