//! Prints the verdict as the last line of the output.

use anyhow::Result;

use crate::terminal::{self, TerminalTone};

/// Prints the text as one line, however long: scripts read the last line.
pub fn print_summary_line(text: &str, use_stderr: bool) -> Result<()> {
    let text = TerminalTone::Strong.paint(&terminal::replace_control_chars_with_spaces(text));
    if use_stderr {
        terminal::print_stderr_line(&text);
    } else {
        terminal::print_stdout(&(text + "\n"))?;
    }
    Ok(())
}
