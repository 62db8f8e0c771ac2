//! Unpacks the files of a zip archive.

use super::{EntryCallback, MAX_SCANNED_FILES, ReadSeek, is_hidden_archive_entry, unpack_stream};
use crate::error::ImportError;
use crate::truncation::truncate_to_line;

pub(super) fn unpack_zip(name: &str, reader: impl ReadSeek, on_entry: &mut EntryCallback<'_>) {
    let mut archive = match zip::ZipArchive::new(reader) {
        Ok(archive) => archive,
        Err(error) => {
            on_entry(name, Err(explain_zip_error(&error.to_string())));
            return;
        }
    };
    if is_workbook(&archive) {
        let reason = "This is a workbook of a spreadsheet program: save its table as CSV.";
        on_entry(name, Err(ImportError::Unsupported(reason.into())));
        return;
    }
    if archive.len() > MAX_SCANNED_FILES {
        let reason =
            format!("the archive has {} files, more than {MAX_SCANNED_FILES}", archive.len());
        on_entry(name, Err(ImportError::TooLarge(reason)));
        return;
    }
    for i in 0..archive.len() {
        let file = match archive.by_index(i) {
            Ok(file) => file,
            Err(error) => {
                let entry_name = format!("{name}, file {}", i + 1);
                if !on_entry(
                    &entry_name,
                    Err(explain_zip_error(&truncate_to_line(&error.to_string()))),
                ) {
                    return;
                }
                continue;
            }
        };
        if file.is_dir() || is_hidden_archive_entry(file.name()) {
            continue;
        }
        let entry_name = truncate_to_line(file.name());
        if !unpack_stream(&entry_name, Box::new(file), 1, on_entry) {
            return;
        }
    }
}

/// Excel and OpenDocument files are zip archives with these entries.
fn is_workbook(archive: &zip::ZipArchive<impl ReadSeek>) -> bool {
    let has = |name: &str| archive.index_for_name(name).is_some();
    let is_open_document = has("mimetype") && has("content.xml");
    has("[Content_Types].xml") || is_open_document
}

/// The library's errors tell these cases apart only by their messages. EOCD is the record at the
/// end of an archive.
fn explain_zip_error(message: &str) -> ImportError {
    if message.contains("EOCD") {
        ImportError::Unsupported("This zip file is cut off: copy or download it again.".into())
    } else if message.contains("Password") {
        ImportError::Unsupported("This zip file has a password: unpack it first.".into())
    } else {
        ImportError::malformed("zip", "its directory", message)
    }
}
