//! Prints a result with the path that it is saved at.

use std::path::PathBuf;

use anyhow::Result;

use crate::flags::SaveFlags;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Prints the result and where it is saved, and returns that path. The text goes to standard error
/// if the file or the JSON of `--json` goes to standard output.
///
/// # Errors
/// When the result is not `saved`. It is printed all the same.
pub fn print_result(
    save_flags: &SaveFlags,
    json: bool,
    mut sheet: TerminalTextBuilder,
    saved: Result<Option<PathBuf>>,
) -> Result<Option<PathBuf>> {
    write_saved_path(&mut sheet, &saved);
    print_sheet(save_flags, json, sheet)?;
    saved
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
