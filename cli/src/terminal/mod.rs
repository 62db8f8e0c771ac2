//! Terminal output: wrapped prose, tables, and colours that carry a meaning. The wording of results
//! is in the library crates.
//!
//! Invariants: control characters from files never reach the terminal. There are no colours in a
//! pipe or with `NO_COLOR`.

mod control_chars;
mod table;
mod text_builder;
mod tone;
mod truncate;

use std::io::{self, Write as _};

pub use self::control_chars::replace_control_chars_with_spaces;
pub use self::table::{TerminalCell, TerminalColumn, TerminalTable};
pub use self::text_builder::TerminalTextBuilder;
pub use self::tone::TerminalTone;
pub use self::truncate::{truncate_distinctly, truncate_to_width};

/// Maximum width of prose: longer lines are hard to read.
const MAX_PROSE_WIDTH: usize = 100;

/// Columns for prose, between 40 and 100; 80 without a terminal.
pub fn prose_width() -> usize {
    textwrap::termwidth().clamp(40, MAX_PROSE_WIDTH)
}

/// Prints text on standard output. A broken pipe (`| head`) is not an error.
pub fn print_stdout(text: &str) -> io::Result<()> {
    let mut out = anstream::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

pub fn print_stderr_line(text: &str) {
    // There is no other place to report an error.
    let _ = writeln!(anstream::stderr().lock(), "{text}");
}
