//! Writes a result's Markdown to a file, and to the GitHub Actions step summary.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::files;

/// The environment variable with the path of the step summary file.
const STEP_SUMMARY_ENV_VAR: &str = "GITHUB_STEP_SUMMARY";

/// Writes the text to `path`. Also appends it to the step's summary, if this is a step on GitHub.
pub fn write_report_and_step_summary(path: Option<&Path>, text: &str) -> Result<()> {
    if let Some(path) = path {
        files::write_output(path, text)?;
    }
    let Some(path) = std::env::var_os(STEP_SUMMARY_ENV_VAR).filter(|path| !path.is_empty()) else {
        return Ok(());
    };
    let mut file =
        OpenOptions::new().append(true).create(true).open(&path).context(STEP_SUMMARY_ENV_VAR)?;
    writeln!(file, "{text}").context(STEP_SUMMARY_ENV_VAR)
}
