//! Finds the importer of a file, among those of result files and of terminal output.

use crate::benchmark::TEXT_IMPORTERS;
use crate::importer::Importer;
use crate::tools::FILE_IMPORTERS;

/// The first that recognizes a file reads it.
pub fn all_importers() -> impl Iterator<Item = &'static Importer> {
    FILE_IMPORTERS.iter().copied().chain(&TEXT_IMPORTERS)
}

/// The importer that recognizes a file by its beginning.
pub fn detect_importer(head: &[u8]) -> Option<&'static Importer> {
    find_file_importer(head).or_else(|| {
        let importer = TEXT_IMPORTERS.iter().find(|importer| (importer.recognizes)(head))?;
        (!has_json_result(head)).then_some(importer)
    })
}

fn find_file_importer(head: &[u8]) -> Option<&'static Importer> {
    FILE_IMPORTERS.iter().copied().find(|importer| (importer.recognizes)(head))
}

/// A result in JSON has more detail than the text around it. A README may have other JSON.
fn has_json_result(head: &[u8]) -> bool {
    const MAX_OBJECTS: usize = 100;
    let starts = head.array_windows().enumerate().filter(|(_, pair)| *pair == b"\n{");
    head.starts_with(b"{")
        || starts.take(MAX_OBJECTS).any(|(at, _)| find_file_importer(&head[at + 1..]).is_some())
}

/// Detects a file whose content starts after some lines of text, such as a command. Returns the
/// number of those lines and the importer. JSON objects and tables among text are detected
/// elsewhere.
pub(crate) fn detect_importer_after_preamble(head: &[u8]) -> Option<(usize, &'static Importer)> {
    const MAX_PREAMBLE_LINES: usize = 12;
    let ends = head.iter().enumerate().filter(|(_, b)| **b == b'\n').map(|(at, _)| at + 1);
    ends.take(MAX_PREAMBLE_LINES).enumerate().find_map(|(i, at)| {
        let rest =
            head.get(at..).filter(|rest| rest.starts_with(b"[") || rest.starts_with(b"<"))?;
        detect_importer(rest).map(|importer| (i + 1, importer))
    })
}
