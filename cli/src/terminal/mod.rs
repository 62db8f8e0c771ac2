//! Texts for a terminal: prose within its width, tables, and colours where they mean something.
//!
//! Does not contain: the words of fwit's results, which are in the crates.
//! Invariant: control characters from files never reach the terminal. Colours are left out in a
//! pipe and with `NO_COLOR`.
//! Tests: beside the code.

mod sheet;
mod table;
mod tone;

use std::io::{self, Write as _};

pub use sheet::TerminalTextBuilder;
pub use table::{TerminalCell, TerminalColumn, TerminalTable, truncate_to_width};
pub use tone::{TerminalTone, strip_control_chars};

/// Maximum width of prose: longer lines are hard to read.
const MAX_PROSE_WIDTH: usize = 100;

/// Columns for prose, between 40 and 100; 80 without a terminal.
pub fn prose_width() -> usize {
    textwrap::termwidth().clamp(40, MAX_PROSE_WIDTH)
}

/// Prints a text on standard output. A reader that went away (`| head`) is not an error.
pub fn print_stdout(text: &str) -> io::Result<()> {
    let mut out = anstream::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

/// Prints a line on standard error.
pub fn print_stderr_line(text: &str) {
    // There is no other place to report an error.
    let _ = writeln!(anstream::stderr().lock(), "{text}");
}
