//! `cargo xtask prove windows`: cross-compiles the CLI, and runs the smoke test under Wine.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use fwit_builder::{DEFAULT_PATH_SEGMENT, write_hosted_page};

use crate::cargo::cargo_command;
use crate::tools::find_on_path;
use crate::{build, process, workspace};

const TARGET: &str = "x86_64-pc-windows-gnu";
const C_COMPILER: &str = "x86_64-w64-mingw32-gcc";

/// Rust's standard library imports `ProcessPrng` from bcryptprimitives.dll, which Wine 8.0 lacks.
/// Windows has it, so this library is only for the proof.
const RANDOM_LIBRARY_SOURCE: &str = "#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T length) { return SystemFunction036(data, length); }
";

pub fn run_smoke_test_under_wine() -> Result<()> {
    ensure!(
        find_on_path("wine").is_some() && find_on_path(C_COMPILER).is_some(),
        "Wine or MinGW is missing (Debian: `apt install wine wine64 gcc-mingw-w64-x86-64`)"
    );
    process::echo_and_run(Command::new("rustup").args(["target", "add", TARGET]))?;
    let target_dir = workspace::target_dir()?.join("windows");
    let page = target_dir.join("page");
    write_hosted_page(&build::build_test_page()?, &page, DEFAULT_PATH_SEGMENT)?;
    let mut compile = cargo_command();
    compile.args(["build", "--locked", "--package", "fwit", "--target", TARGET]);
    compile.args(["--config", "profile.dev.incremental = false", "--target-dir"]).arg(&target_dir);
    process::echo_and_run(compile.env("FWIT_PAGE", page))?;

    let folder = target_dir.join(TARGET).join("debug");
    fs::write(folder.join("random.c"), RANDOM_LIBRARY_SOURCE)?;
    let library = ["-shared", "random.c", "-o", "bcryptprimitives.dll", "-ladvapi32"];
    process::echo_and_run(Command::new(C_COMPILER).current_dir(&folder).args(library))?;

    let mut smoke_test = Command::new(workspace::root_dir()?.join("studies/scripts/smoke.sh"));
    smoke_test.env("WINEPREFIX", target_dir.join("wine")).env("WINEDEBUG", "-all");
    process::echo_and_run(smoke_test.arg("wine").arg(folder.join("fwit.exe")))
}
