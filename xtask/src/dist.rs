//! `cargo xtask dist`: builds the page as a folder for any static host.

use std::path::PathBuf;

use anyhow::Result;
use fwit_builder::{PageBuildProfile, write_hosted_page};

use crate::{build, workspace};

#[derive(Debug, PartialEq, Eq, clap::Args)]
pub struct DistOptions {
    /// The output folder. Defaults to `dist-hosted` in the repository.
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// The last segment of the path that the page is served at. The page also works there without a
    /// trailing slash.
    #[arg(long = "at", default_value = fwit_builder::DEFAULT_PATH_SEGMENT)]
    pub path_segment: String,
}

/// Builds the page and writes the hosted folder.
///
/// # Errors
/// When the page can't be built, or the folder has other content.
pub fn build_hosted_page(options: &DistOptions) -> Result<()> {
    let out = match &options.out {
        Some(out) => out.clone(),
        None => default_hosted_dir()?,
    };
    let page = build::build_page(PageBuildProfile::Page)?;
    let build = write_hosted_page(&page, &out, &options.path_segment)?;
    println!("{} has the page, build {build}; docs/hosting.md says how to host it.", out.display());
    Ok(())
}

pub(crate) fn default_hosted_dir() -> Result<PathBuf> {
    Ok(workspace::root_dir()?.join("dist-hosted"))
}
