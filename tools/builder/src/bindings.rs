//! Runs wasm-bindgen, which turns the compiled WebAssembly into JavaScript modules.

use std::env::consts::EXE_EXTENSION;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::wasm_build::{
    BINDGEN_TARGET_DIR, PageBuildProfile, WASM_TARGET, compile_bindgen_tool_command,
};
use crate::{FileMap, folder};

#[derive(Clone, Copy, PartialEq, Eq)]
enum WasmModule {
    Page,
    Worker,
}

impl WasmModule {
    /// The name of the binary that cargo compiles.
    fn binary_name(self) -> &'static str {
        match self {
            Self::Page => "fwit-page",
            Self::Worker => "fwit-worker",
        }
    }

    /// The names of the generated files start with this.
    fn output_name(self) -> &'static str {
        match self {
            Self::Page => "page",
            Self::Worker => "fwit-worker",
        }
    }
}

/// What wasm-bindgen generates for the two modules.
#[derive(Debug)]
pub struct Bindings {
    pub page: FileMap,
    pub worker: FileMap,
}

impl Bindings {
    /// Processes both modules concurrently.
    pub fn generate(root: &Path, target: &Path, profile: PageBuildProfile) -> Result<Bindings> {
        let files_of = |module| generate_bindings(root, target, profile, module);
        let (page, worker) = std::thread::scope(|scope| {
            let worker = scope.spawn(|| files_of(WasmModule::Worker));
            (files_of(WasmModule::Page), worker.join())
        });
        Ok(Bindings { page: page?, worker: worker.ok().context("wasm-bindgen has failed")?? })
    }
}

/// Runs wasm-bindgen on a compiled module, and returns the generated files.
///
/// # Errors
/// If the module was not compiled, or wasm-bindgen rejects it.
fn generate_bindings(
    root: &Path,
    target: &Path,
    profile: PageBuildProfile,
    module: WasmModule,
) -> Result<FileMap> {
    let name = module.output_name();
    let folder = profile.output_folder();
    let compiled =
        target.join(WASM_TARGET).join(folder).join(module.binary_name()).with_extension("wasm");
    let out = target.join(format!("bindgen-{folder}-{name}"));
    // Otherwise files of another version would be included.
    let _ = fs::remove_dir_all(&out);
    let run = |command: &mut Command| {
        let status = command.status().with_context(|| format!("cannot run {command:?}"))?;
        ensure!(status.success(), "{command:?} failed: {status}");
        Ok(())
    };
    run(compile_bindgen_tool_command(root, target, profile).arg("--quiet"))?;
    let bindgen =
        target.join(BINDGEN_TARGET_DIR).join("debug/fwit-bindgen").with_extension(EXE_EXTENSION);
    let mut command = Command::new(bindgen);
    command.args([&compiled, &out]).arg(name);
    if profile == PageBuildProfile::Page && module == WasmModule::Page {
        command.arg("split");
    }
    run(&mut command)?;
    folder::read_tree(&out)
}
