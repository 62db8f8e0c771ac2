//! `cargo xtask publish`: adds run files to a hosted page, which lists them.
//!
//! An example of `fwit-view-model` reads and lists the files, so that they are checked by the
//! page's own reader.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use crate::cargo::cargo_command;
use crate::{dist, process};

#[derive(Debug, PartialEq, Eq, clap::Args)]
pub struct PublishOptions {
    /// Saved runs: JSON, also gzipped.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// The page's folder; by default that of `cargo xtask dist`.
    #[arg(long)]
    pub dist: Option<PathBuf>,
}

/// Adds the run files to the hosted page.
///
/// # Errors
/// If the folder has no page built by `cargo xtask dist`, or a file is not an fwit run.
pub fn add_runs_to_hosted_page(options: &PublishOptions) -> Result<()> {
    let folder = match &options.dist {
        Some(folder) => folder.clone(),
        None => dist::default_hosted_dir()?,
    };
    ensure!(
        fwit_builder::is_hosted_page(&folder),
        "{} has no page of `cargo xtask dist`; make it first, or name it with --dist",
        folder.display()
    );
    let publish = ["run", "--quiet", "--locked", "--package", "fwit-view-model", "--example"];
    let mut command = cargo_command();
    command.args(publish).args(["publish", "--"]).arg(absolute_path(&folder)?);
    for file in &options.files {
        command.arg(absolute_path(file)?);
    }
    process::echo_and_run(&mut command)
}

/// Makes a path absolute, because cargo runs in the repository, not in the user's current folder.
fn absolute_path(path: &Path) -> Result<PathBuf> {
    std::path::absolute(path).with_context(|| format!("{} is no usable path", path.display()))
}
