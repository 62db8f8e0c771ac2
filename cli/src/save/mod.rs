//! Saves a result where the flags say.

mod preflight;
mod print;

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};

pub use self::preflight::{check_outputs_writable, check_stdout_conflict};
pub use self::print::{print_result, print_sheet, write_saved_path};
use crate::checkpoint::CheckpointFile;
use crate::files;
use crate::flags::SaveFlags;

/// Saves the result where the flags specify. If that fails, saves it in the system's temporary
/// folder and returns an error that says so.
pub fn save_result(
    save_flags: &SaveFlags,
    checkpoint: &CheckpointFile,
    name: &str,
    text: &str,
) -> Result<Option<PathBuf>> {
    if save_flags.no_save {
        return Ok(None);
    }
    let path = save_flags.output.clone().unwrap_or_else(|| PathBuf::from(name));
    let text = &save_flags.secret_templates.redact_in(text);
    if let Err(error) = files::write_result(&path, text) {
        let fallback_path = std::env::temp_dir().join(name);
        files::write_output(&fallback_path, text).context("the result is not saved")?;
        checkpoint.remove();
        bail!("{error:#}. The result is in {} instead", fallback_path.display());
    }
    checkpoint.remove();
    Ok(Some(path).filter(|path| !files::is_stdio(path)))
}
