//! `fwit-builder ROOT TARGET OUT` builds the hosted page of the repository `ROOT` in `OUT`. The
//! build script of the `fwit` binary runs it. If this crate were a dependency of that script
//! instead, every development build and lint would compile it a second time.
//!
//! `fwit-builder manual` adds the manual to the page that Trunk builds (Trunk.toml).

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use fwit_builder::{
    DEFAULT_PATH_SEGMENT, PageBuildProfile, bundle_compiled_page, compile_bindgen_tool_command,
    page_cargo_command, write_hosted_page, write_manual_files,
};

fn main() -> Result<()> {
    if env::args_os().nth(1).is_some_and(|arg| arg == "manual") {
        // Without the manual, `trunk serve` still works.
        let Some(page) = env::var_os("TRUNK_STAGING_DIR") else { return Ok(()) };
        let root = env::var_os("TRUNK_SOURCE_DIR").unwrap_or_else(|| ".".into());
        return write_manual_files(root.as_ref(), page.as_ref());
    }
    let mut paths = env::args_os().skip(1).map(PathBuf::from);
    let mut next = |name| paths.next().with_context(|| format!("{name} is missing"));
    let root = next("ROOT")?;
    let target = next("TARGET")?;
    let out = next("OUT")?;
    let mut page = page_cargo_command(&root, &target, PageBuildProfile::Page)?
        .spawn()
        .context("cannot run cargo")?;
    // Build it concurrently, because linking the page uses only one core. `bundle_compiled_page`
    // reports a failure.
    let _ = compile_bindgen_tool_command(&root, &target, PageBuildProfile::Page).status();
    let status = page.wait()?;
    ensure!(status.success(), "the page does not build: {status}");
    let built = target.join("built");
    bundle_compiled_page(&root, &target, PageBuildProfile::Page, &built)?;
    write_hosted_page(&built, &out, DEFAULT_PATH_SEGMENT).map(drop)
}
