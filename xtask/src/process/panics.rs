//! Finds the panics in a command's output.

/// The location, and the three lines of a failed `assert_eq!`.
const MAX_LINES_PER_PANIC: usize = 4;
const MAX_LINES: usize = 5 * MAX_LINES_PER_PANIC;
/// An assertion may print a whole run.
const MAX_LINE_CHARS: usize = 800;

/// The first panics, each with its location and the start of its message.
#[derive(Debug, Default)]
pub(super) struct PanicMessages {
    lines: Vec<String>,
    /// How many more lines of the current panic may be kept.
    remaining_lines: usize,
}

impl PanicMessages {
    pub(super) fn read_line(&mut self, line: &str) {
        if line.contains("panicked at") {
            self.remaining_lines = MAX_LINES_PER_PANIC;
        } else if self.remaining_lines > 0 && ends_message(line) {
            self.remaining_lines = 0;
        }
        if self.remaining_lines == 0 || self.lines.len() == MAX_LINES {
            return;
        }
        self.remaining_lines -= 1;
        self.lines.push(line.chars().take(MAX_LINE_CHARS).collect());
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().map(String::as_str)
    }
}

/// A message is followed by its backtrace, a hint on `RUST_BACKTRACE`, or an empty line.
fn ends_message(line: &str) -> bool {
    line.is_empty() || line.to_lowercase().contains("backtrace")
}
