//! `fwit-bindgen PROGRAM OUT NAME [split]` works like the `wasm-bindgen` command, in the version
//! that the page needs. It is a separate binary so that it compiles at the same time as the page,
//! not before it.

#[cfg(feature = "split")]
mod compact;

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let mut paths = env::args_os().skip(1).map(PathBuf::from);
    let mut next = |name| paths.next().with_context(|| format!("{name} is missing"));
    let program = next("PROGRAM")?;
    let out = next("OUT")?;
    let name = next("NAME")?;
    #[cfg(feature = "split")]
    let program = if paths.next().is_some() { split_wasm_module(&program, &out)? } else { program };
    let mut output = Bindgen::new()
        .input_path(&program)
        .out_name(&name.to_string_lossy())
        .web(true)?
        .typescript(false)
        .remove_name_section(true)
        .remove_producers_section(true)
        // The second file of a split module imports the first one's function table.
        .keep_lld_exports(true)
        .generate_output()
        .with_context(|| format!("wasm-bindgen cannot read {}", program.display()))?;
    // The linker's relocations are needed only for splitting.
    let sections = &mut output.wasm_mut().customs;
    let names: Vec<String> = sections.iter().map(|(_, section)| section.name().into()).collect();
    for name in names.iter().filter(|name| *name == "linking" || name.starts_with("reloc.")) {
        sections.remove_raw(name);
    }
    output.emit(&out)?;
    #[cfg(feature = "split")]
    compact_modules(&out)?;
    Ok(())
}

#[cfg(feature = "split")]
fn compact_modules(folder: &std::path::Path) -> Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "wasm") {
            let compacted = compact::compact_module(&std::fs::read(&path)?)
                .with_context(|| format!("cannot compact {}", path.display()))?;
            std::fs::write(path, compacted)?;
        }
    }
    Ok(())
}

/// Splits the module: writes its further files to `out`, and returns the path of the first.
#[cfg(feature = "split")]
fn split_wasm_module(program: &std::path::Path, out: &std::path::Path) -> Result<PathBuf> {
    let bytes = std::fs::read(program)?;
    let first = out.with_extension("wasm");
    let mut options = wasm_split_cli_support::Options::new(&bytes);
    options.output_dir = out;
    options.main_out_path = &first;
    wasm_split_cli_support::transform(options)
        .map_err(|error| anyhow::anyhow!("cannot split {}: {error:#}", program.display()))?;
    Ok(first)
}
