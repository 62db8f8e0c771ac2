//! Unpacks the files of a tar archive.

use std::io::Read;

use super::{EntryCallback, MAX_SCANNED_FILES, is_hidden_archive_entry, unpack_stream};
use crate::error::ImportError;
use crate::read_error::convert_io_error;
use crate::truncation::truncate_to_line;

/// Unpacks a tar archive. Returns whether to continue after it.
pub(super) fn unpack_tar(
    name: &str,
    reader: impl Read,
    depth: u32,
    on_entry: &mut EntryCallback<'_>,
) -> bool {
    let broken = |error: std::io::Error| match convert_io_error(&error) {
        ImportError::Read(reason) => ImportError::malformed("tar", "a file's header", reason),
        other => other,
    };
    let mut archive = tar::Archive::new(reader);
    let entries = match archive.entries() {
        Ok(entries) => entries,
        Err(error) => return on_entry(name, Err(broken(error))),
    };
    for (i, entry) in entries.enumerate() {
        let entry = match entry {
            _ if i >= MAX_SCANNED_FILES => {
                let reason = format!("the archive has more than {MAX_SCANNED_FILES} files");
                return on_entry(name, Err(ImportError::TooLarge(reason)));
            }
            Ok(entry) => entry,
            Err(error) => return on_entry(name, Err(broken(error))),
        };
        let entry_name = truncate_to_line(&String::from_utf8_lossy(&entry.path_bytes()));
        if !entry.header().entry_type().is_file() || is_hidden_archive_entry(&entry_name) {
            continue;
        }
        if !unpack_stream(&entry_name, Box::new(entry), depth, on_entry) {
            return false;
        }
    }
    true
}
