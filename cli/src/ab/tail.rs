//! Reads the end of a process's output, for an error message.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;

use crate::terminal;

/// How many lines of output an error shows, and the maximum number of bytes read for them.
const TAIL_LINES: usize = 15;
const MAX_TAIL_BYTES: u64 = 4_096;

/// The end of a file, for an error message. `None` if it is empty.
pub fn read_file_tail(path: &Path) -> Option<String> {
    let mut file = File::open(path).ok()?;
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(MAX_TAIL_BYTES))).ok()?;
    file.take(MAX_TAIL_BYTES).read_to_end(&mut bytes).ok()?;
    let lines: Vec<String> = String::from_utf8_lossy(&bytes)
        .lines()
        .map(terminal::replace_control_chars_with_spaces)
        .collect();
    (!lines.is_empty()).then(|| lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n"))
}
