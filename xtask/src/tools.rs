//! Finds programs, and installs Firefox's driver, which Debian does not package.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};

use crate::{process, workspace};

/// The version of Firefox's driver that the tests are written for.
const GECKODRIVER_VERSION: &str = "0.37.0";

/// Returns a command for the cargo that runs this task, in the repository's root.
pub fn cargo_command() -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(workspace::root_dir().unwrap_or_default());
    if std::io::stderr().is_terminal() && env::var_os("NO_COLOR").is_none() {
        command.env("CARGO_TERM_COLOR", "always");
    }
    command
}

/// Cargo arguments that make Clippy the compiler of this workspace's crates, so that one build
/// produces both the lints and the binaries.
pub const CLIPPY_WRAPPER_ARGS: [&str; 2] =
    ["--config", "build.rustc-workspace-wrapper = 'clippy-driver'"];

/// Returns a cargo command for all packages, in the single build that all tests share.
pub fn workspace_cargo_command(subcommand: &str) -> Command {
    let mut command = cargo_command();
    command.args([subcommand, "--locked", "--workspace"]).args(CLIPPY_WRAPPER_ARGS);
    command
}

/// Returns the command with so low a CPU priority that it uses only what other builds leave idle.
/// Builds that share a core evict each other's data from its caches, and take longer together.
pub fn with_low_priority(command: Command) -> Command {
    let Some(nice) = find_on_path("nice") else { return command };
    let mut niced = Command::new(nice);
    niced.args(["-n", "15"]).arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => niced.env(name, value),
            None => niced.env_remove(name),
        };
    }
    if let Some(folder) = command.get_current_dir() {
        niced.current_dir(folder);
    }
    niced
}

/// The first program of this name on PATH.
pub fn find_on_path(program: &str) -> Option<PathBuf> {
    let file = format!("{program}{}", env::consts::EXE_SUFFIX);
    env::split_paths(&env::var_os("PATH")?)
        .map(|folder| folder.join(&file))
        .find(|path| path.is_file())
}

/// Returns the folder for programs that the tests install: `$FWIT_TOOLS`,
/// `$XDG_CACHE_HOME/fwit/tools` or `~/.cache/fwit/tools`. It is safe to delete.
///
/// # Errors
/// If neither variable is set and there is no home folder.
pub fn tools_cache_dir() -> Result<PathBuf> {
    let folder = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let chosen = folder("FWIT_TOOLS")
        .or_else(|| folder("XDG_CACHE_HOME").map(|base| base.join("fwit/tools")))
        .or_else(|| env::home_dir().map(|home| home.join(".cache/fwit/tools")))
        .context("there is no home folder: set FWIT_TOOLS to a folder for the tools")?;
    std::path::absolute(&chosen).with_context(|| format!("{} is no usable path", chosen.display()))
}

/// Finds geckodriver on PATH if it has the right version, or else in the cache. If it is missing
/// and `install_if_missing` is set, installs it into the cache: with micromamba if available, which
/// saves a minute, or else from source.
pub fn find_geckodriver(install_if_missing: bool) -> Result<Option<PathBuf>> {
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
        let mut create = Command::new(micromamba);
        create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
        create.arg(cache.join("conda")).arg(format!("geckodriver={minor}*"));
        if process::echo_and_run(&mut create).is_ok() && has_right_version(&packaged) {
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
    let mut create = Command::new(find_on_path("micromamba").context("install k6 or micromamba")?);
    create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
    process::echo_and_run(create.arg(prefix).arg("k6"))?;
    Ok(cached)
}

/// Installs a crate's binary into the cache. `args` are the crate and the options for `cargo
/// install`.
pub fn install_crate(args: &[&str]) -> Result<()> {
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

/// Returns the command that runs a binary of `studies/`, built with this Cargo profile. Further
/// arguments go to the study.
pub fn study_command(name: &str, profile: &str) -> Command {
    let mut command = cargo_command();
    command.args(["run", "--quiet", "--locked", "--profile", profile]);
    command.args(["--package", "fwit-studies", "--bin", name, "--"]);
    command
}

// Only GNU's `nice` prints the niceness.
#[cfg(target_os = "linux")]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn low_priority_command_keeps_its_directory_and_env() {
        let mut command = Command::new("sh");
        command.args(["-c", "echo $PWD $SET ${HOME-none}; nice"]);
        command.current_dir("/").env("SET", "yes").env_remove("HOME");
        let plain = process::capture_stdout(&mut command).unwrap();
        let lower = process::capture_stdout(&mut with_low_priority(command)).unwrap();
        let niceness: i32 = plain.strip_prefix("/ yes none\n").unwrap().parse().unwrap();
        assert_eq!(lower, format!("/ yes none\n{}", (niceness + 15).min(19)));
    }
}
