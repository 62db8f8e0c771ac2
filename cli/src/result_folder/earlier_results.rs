//! Warns if a sweep's folder already has results.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use fwit_view_model::number_format::format_count_with_noun;

use crate::terminal;

/// A result names its format within this many bytes.
const HEAD_BYTES: u64 = 100;

/// Warns that the sweep's results will be read together with those that its folder has.
pub fn announce_earlier_results(folder: &Path) {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let count = paths.filter(|path| path.is_file() && is_result_file(path)).count();
    if count > 0 {
        terminal::print_stderr_line(&format!(
            "{} already has {}. `fwit compare` and `fwit open` take earlier runs with the same settings for repeats. To keep them apart, use another folder or a --tag.",
            folder.display(),
            format_count_with_noun(count as u64, "result")
        ));
    }
}

/// A guess from the name or the first bytes, because parsing every file would delay the start.
fn is_result_file(path: &Path) -> bool {
    if path.to_string_lossy().ends_with(".fwit.json.gz") {
        return true;
    }
    let mut head = Vec::new();
    if File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head)).is_err() {
        return false;
    }
    let head = String::from_utf8_lossy(&head);
    ["\"fwit-run\"", "\"fwit-experiment\""].iter().any(|format| head.contains(format))
}
