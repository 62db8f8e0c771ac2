//! Saves a result where the flags say.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};

use crate::checkpoint::CheckpointFile;
use crate::files;
use crate::flags::{ReportPaths, SaveFlags};
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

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
    let text = &fwit_plan::secret::without_gateway_tokens(text);
    if let Err(error) = files::write_result(&path, text) {
        let fallback_path = std::env::temp_dir().join(name);
        files::write_output(&fallback_path, text).context("the result is not saved")?;
        checkpoint.remove();
        bail!("{error:#}. The result is in {} instead", fallback_path.display());
    }
    checkpoint.remove();
    Ok(Some(path).filter(|path| !files::is_stdio(path)))
}

/// Prints the result and where it is saved. The text goes to standard error
/// if the file or the JSON of `--json` goes to standard output.
///
/// # Errors
/// When the result is not `saved`. It is printed all the same.
pub fn print_result(
    save_flags: &SaveFlags,
    json: bool,
    mut sheet: TerminalTextBuilder,
    saved: Result<Option<PathBuf>>,
) -> Result<()> {
    write_saved_path(&mut sheet, &saved);
    print_sheet(save_flags, json, sheet)?;
    saved.map(drop)
}

pub fn write_saved_path(sheet: &mut TerminalTextBuilder, saved: &Result<Option<PathBuf>>) {
    if let Ok(Some(path)) = saved {
        let name = path.display();
        let extension =
            path.extension().unwrap_or(path.as_os_str()).to_string_lossy().to_lowercase();
        let text = match extension.as_str() {
            "html" | "htm" => {
                format!("Saved as {name}, in JSON. For HTML: `fwit report {name} -o OTHER.html`.")
            }
            "csv" | "md" if !path.is_dir() => format!(
                "Saved as {name}, in JSON. To convert it: `fwit convert {name} -o OTHER.{extension}`."
            ),
            _ if cfg!(feature = "page") => {
                format!("Saved as {name}. `fwit open FILE` shows its charts.")
            }
            _ => format!("Saved as {name}. For charts, drop it on fwit's page."),
        };
        sheet.add_paragraph(TerminalTone::Faint, &text);
    }
}

pub fn print_sheet(save_flags: &SaveFlags, json: bool, sheet: TerminalTextBuilder) -> Result<()> {
    if json || save_flags.writes_to_stdout() {
        terminal::print_stderr_line(sheet.into_text().trim_end());
    } else {
        terminal::print_stdout(&sheet.into_text())?;
    }
    Ok(())
}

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

/// `None` if the result is in no file that the user has named.
pub fn saved_path(saved: &Result<Option<PathBuf>>) -> Option<&Path> {
    saved.as_ref().ok()?.as_deref()
}
