//! The page's program: cargo compiles it, and wasm-bindgen makes it a JavaScript module.

use std::env::consts::EXE_EXTENSION;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail, ensure};

use crate::{Files, folder};

/// The folder for compiling `fwit-bindgen`, in the page's target folder.
const BINDGEN: &str = "bindgen";

/// The Rust target of the page's program.
pub const TARGET: &str = "wasm32-unknown-unknown";

/// The profile in Cargo.toml that the program is built with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Profile {
    /// Fast to build after a change.
    Dev,
    /// Small and fast, for hosted pages. The program has two files: see `src/page/preview.rs`.
    Page,
}

impl Profile {
    /// The profile's name for cargo, and the name of its folder.
    fn names(self) -> [&'static str; 2] {
        match self {
            Self::Dev => ["dev", "debug"],
            Self::Page => ["page", "page"],
        }
    }
}

/// The command that compiles the program into the folder `target`. `subcommand` is `build` or
/// `clippy`.
///
/// # Errors
/// When this Rust can't compile for WebAssembly. The error has the command that adds the target.
pub fn compile(subcommand: &str, root: &Path, target: &Path, profile: Profile) -> Result<Command> {
    if !has_target(root)? {
        bail!(
            "this Rust cannot compile for {TARGET}. Add it with `rustup target add {TARGET}`, or \
             install your system's {TARGET} standard library for Rust"
        );
    }
    let mut command = cargo(root);
    command
        .args([subcommand, "--locked", "--package", "fwit-page"])
        .args(["--profile", profile.names()[0], "--target", TARGET, "--target-dir"])
        .arg(target);
    if profile == Profile::Page {
        let relocations = format!("target.{TARGET}.rustflags = ['-Clink-arg=--emit-relocs']");
        command.args(["--features", "split", "--config", &relocations]);
    }
    Ok(command)
}

/// The command that compiles the program `fwit-bindgen`, which [`files`] runs. It uses a separate
/// target folder, so that it can compile at the same time as the page.
pub fn compile_bindgen(root: &Path, target: &Path, profile: Profile) -> Command {
    let mut command = cargo(root);
    command.args(["build", "--locked", "--package", "fwit-bindgen", "--target-dir"]);
    command.arg(target.join(BINDGEN));
    command.args((profile == Profile::Page).then_some("--features=split"));
    command
}

fn cargo(root: &Path) -> Command {
    let mut command = Command::new(tool("CARGO", "cargo"));
    command.current_dir(root);
    // Cargo sets these for build scripts, and they would override the flags of .cargo/config.toml.
    for variable in ["RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_TARGET"] {
        command.env_remove(variable);
    }
    command
}

/// The files of a package's program after [`compile`]. Their names begin with `name`.
///
/// # Errors
/// When it was not compiled, or wasm-bindgen refuses it.
pub fn files(
    root: &Path,
    target: &Path,
    profile: Profile,
    [package, name]: [&str; 2],
) -> Result<Files> {
    let [_, folder] = profile.names();
    let compiled = target.join(TARGET).join(folder).join(package).with_extension("wasm");
    let out = target.join(format!("bindgen-{folder}-{name}"));
    // Otherwise files of another version would be included.
    let _ = fs::remove_dir_all(&out);
    let run = |command: &mut Command| {
        let status = command.status().with_context(|| format!("cannot run {command:?}"))?;
        ensure!(status.success(), "{command:?} failed: {status}");
        Ok(())
    };
    run(compile_bindgen(root, target, profile).arg("--quiet"))?;
    let bindgen = target.join(BINDGEN).join("debug/fwit-bindgen").with_extension(EXE_EXTENSION);
    let split = (profile == Profile::Page && package == "fwit-page").then_some("split");
    run(Command::new(bindgen).args([&compiled, &out]).arg(name).args(split))?;
    folder::read(&out)
}

/// Whether this Rust can compile for [`TARGET`].
pub fn has_target(root: &Path) -> Result<bool> {
    let rustc = tool("RUSTC", "rustc");
    let output = Command::new(&rustc)
        .args(["--print", "target-libdir", "--target", TARGET])
        .current_dir(root)
        .output()
        .with_context(|| format!("cannot run {}", PathBuf::from(rustc).display()))?;
    Ok(Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir())
}

/// The tool that cargo names, or the one on PATH.
fn tool(variable: &str, name: &str) -> OsString {
    env::var_os(variable).filter(|tool| !tool.is_empty()).unwrap_or_else(|| name.into())
}
