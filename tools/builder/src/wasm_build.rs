//! The cargo commands that compile the page for WebAssembly.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail};

/// The folder for compiling `fwit-bindgen`, in the page's target folder.
pub(crate) const BINDGEN_TARGET_DIR: &str = "bindgen";

/// The Rust target triple of the page.
pub const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The Cargo profile that the page is built with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PageBuildProfile {
    /// Fast to build after a change.
    Dev,
    /// Small and fast, for hosted pages. The module is split into two files: see
    /// `src/page/preview.rs`.
    Page,
}

impl PageBuildProfile {
    /// The value of cargo's `--profile`.
    fn cargo_name(self) -> &'static str {
        match self {
            Self::Dev => "dev",
            Self::Page => "page",
        }
    }

    /// The folder that cargo builds the profile in.
    pub(crate) fn output_folder(self) -> &'static str {
        match self {
            Self::Dev => "debug",
            Self::Page => "page",
        }
    }
}

/// Returns the cargo command that compiles the page into the folder `target`.
///
/// # Errors
/// If the toolchain cannot compile for WebAssembly. The error includes the command that adds the
/// target.
pub fn page_cargo_command(
    root: &Path,
    target: &Path,
    profile: PageBuildProfile,
) -> Result<Command> {
    if !is_wasm_target_installed(root)? {
        bail!(
            "this Rust cannot compile for {WASM_TARGET}. Add it with `rustup target add {WASM_TARGET}`, or \
             install your system's {WASM_TARGET} standard library for Rust"
        );
    }
    let mut command = cargo_command(root);
    command
        .args(["build", "--locked", "--package", "fwit-page"])
        .args(["--profile", profile.cargo_name(), "--target", WASM_TARGET, "--target-dir"])
        .arg(target);
    if profile == PageBuildProfile::Page {
        let relocations = format!("target.{WASM_TARGET}.rustflags = ['-Clink-arg=--emit-relocs']");
        command.args(["--features", "split", "--config", &relocations]);
    }
    Ok(command)
}

/// Returns the command that compiles `fwit-bindgen`, which `bindings` runs. It uses a
/// separate target folder, so that it can compile at the same time as the page.
pub fn compile_bindgen_tool_command(
    root: &Path,
    target: &Path,
    profile: PageBuildProfile,
) -> Command {
    let mut command = cargo_command(root);
    command.args(["build", "--locked", "--package", "fwit-bindgen", "--target-dir"]);
    command.arg(target.join(BINDGEN_TARGET_DIR));
    if profile == PageBuildProfile::Page {
        command.arg("--features=split");
    }
    command
}

fn cargo_command(root: &Path) -> Command {
    let mut command = Command::new(tool_from_env_or_path("CARGO", "cargo"));
    command.current_dir(root);
    // Cargo sets these for build scripts, and they would override the flags of .cargo/config.toml.
    for variable in ["RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_TARGET"] {
        command.env_remove(variable);
    }
    command
}

/// Whether the toolchain can compile for [`WASM_TARGET`].
pub fn is_wasm_target_installed(root: &Path) -> Result<bool> {
    let rustc = tool_from_env_or_path("RUSTC", "rustc");
    let output = Command::new(&rustc)
        .args(["--print", "target-libdir", "--target", WASM_TARGET])
        .current_dir(root)
        .output()
        .with_context(|| format!("cannot run {}", PathBuf::from(rustc).display()))?;
    Ok(Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir())
}

/// Returns the tool that the environment variable names, or else `name`, to be found on PATH.
fn tool_from_env_or_path(variable: &str, name: &str) -> OsString {
    env::var_os(variable).filter(|tool| !tool.is_empty()).unwrap_or_else(|| name.into())
}
