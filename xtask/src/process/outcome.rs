//! How a command ended, and why it failed.

use std::iter;
use std::time::Duration;

use super::output::OutputTail;
use super::panics::PanicMessages;

/// The outcome of a command.
#[derive(Debug)]
pub struct CommandOutcome {
    pub success: bool,
    /// "exit status: 1" or the like.
    pub status: String,
    /// Wall time.
    pub elapsed: Duration,
    pub tail: OutputTail,
    pub(super) panics: PanicMessages,
}

impl CommandOutcome {
    /// The line that best explains why the command failed: its last error, otherwise its last line.
    /// Panics follow on their own lines, because Cargo's error does not say which assertion failed.
    pub fn failure_reason(&self) -> String {
        let plain = |line: &str| strip_ansi_codes(line).trim().to_owned();
        let lines: Vec<String> =
            self.tail.lines().map(plain).filter(|line| !line.is_empty()).collect();
        let reason = lines.iter().rfind(|line| is_error_line(line)).or(lines.last());
        let reason =
            reason.map_or_else(|| self.status.clone(), |line| format!("{line} ({})", self.status));
        Vec::from_iter(iter::once(reason).chain(self.panics.lines().map(plain))).join("\n")
    }
}

/// Whether a line reports an error of cargo, rustc, the test harness or a Rust program. Their
/// output is the only source of the reason.
fn is_error_line(line: &str) -> bool {
    ["error:", "error[", "Error"].iter().any(|start| line.starts_with(start))
        || line.contains("FAILED")
        || line.contains("panicked at")
}

fn strip_ansi_codes(line: &str) -> String {
    let mut plain = String::with_capacity(line.len());
    let mut rest = line;
    while let Some((before, after)) = rest.split_once("\x1b[") {
        plain.push_str(before);
        rest = after.find(|c: char| c.is_ascii_alphabetic()).map_or("", |end| &after[end + 1..]);
    }
    plain + rest
}
