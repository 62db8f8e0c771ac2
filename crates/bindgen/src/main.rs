//! `fwit-bindgen PROGRAM OUT NAME`: works like the command `wasm-bindgen`, in the version that the
//! page needs. It is a separate program so that it compiles at the same time as the page, not
//! before it.

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let mut paths = env::args_os().skip(1).map(PathBuf::from);
    let mut next = |name| paths.next().with_context(|| format!("{name} is missing"));
    let (program, out) = (next("PROGRAM")?, next("OUT")?);
    Bindgen::new()
        .input_path(&program)
        .out_name(&next("NAME")?.to_string_lossy())
        .web(true)?
        .typescript(false)
        .generate(&out)
        .with_context(|| format!("wasm-bindgen cannot read {}", program.display()))
}
