//! Checks before a load that its outputs can be written.

use std::path::Path;

use anyhow::{Context as _, Result};

use crate::files;
use crate::flags::{ReportPaths, SaveFlags};

/// Makes sure that all files can be written, before hours of measuring.
pub fn check_outputs_writable(save_flags: &SaveFlags, reports: ReportPaths<'_>) -> Result<()> {
    let result = match &save_flags.output {
        _ if save_flags.no_save => None,
        Some(path) => Some(path.as_path()),
        // The real name is not known yet, but it will be in the current folder.
        None => Some(Path::new("run.fwit.json")),
    };
    for path in [result, reports.junit, reports.markdown].into_iter().flatten() {
        files::check_writable(path).context("the result cannot be saved")?;
    }
    Ok(())
}

/// Rejects `--json` together with `-o -`: standard output must contain only the JSON.
pub fn check_stdout_conflict(json: bool, save_flags: &SaveFlags) -> Result<()> {
    anyhow::ensure!(
        !json || !save_flags.writes_to_stdout(),
        "--json and `-o -` both need standard output: name a file for -o"
    );
    Ok(())
}
