//! Writes a result's Markdown to a file, and to GitHub's summary of a step.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::files;

/// The environment variable with the path of the file for a step's summary on GitHub.
const GITHUB: &str = "GITHUB_STEP_SUMMARY";

/// Writes the text to `path`. Also appends it to the step's summary, if this is a step on GitHub.
pub fn write(path: Option<&Path>, text: &str) -> Result<()> {
    if let Some(path) = path {
        files::write(path, text)?;
    }
    let Some(path) = std::env::var_os(GITHUB).filter(|path| !path.is_empty()) else {
        return Ok(());
    };
    let mut file = OpenOptions::new().append(true).create(true).open(&path).context(GITHUB)?;
    writeln!(file, "{text}").context(GITHUB)
}
