//! Packs several fwit files into one zip archive that [`crate::import_file`] can read.
//!
//! Invariant: the archive is built file by file and returned in chunks, so only one file and its
//! compressed form are in memory. Entry names are unique, and safe on every operating system.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::Write;
use std::rc::Rc;

use zip::write::{SimpleFileOptions, StreamWriter, ZipWriter};

use crate::error::MAX_RESULT_FILES;
use crate::quotation::quote_line;

/// A fast level: the histograms in a run are compressed already.
const COMPRESSION_LEVEL: i64 = 3;

/// The folder that has all files of an archive, by which an import knows it.
pub const EXPORT_FOLDER: &str = "fwit-runs";

/// Why an archive can't be made.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ZipExportError {
    /// More files than [`crate::import_file`] accepts in an archive.
    #[error("An archive can contain up to {MAX_RESULT_FILES} files: export fewer at once.")]
    TooManyFiles,
    /// The archive grew too large, or a file could not be packed.
    #[error("The archive can't be made: {0}.")]
    Failed(String),
}

/// An archive that is being written.
pub struct ZipPacker {
    zip: ZipWriter<StreamWriter<SharedOutputBuffer>>,
    out: SharedOutputBuffer,
    names: EntryNames,
}

impl std::fmt::Debug for ZipPacker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ZipPacker").field("files", &self.names.count()).finish_non_exhaustive()
    }
}

impl Default for ZipPacker {
    fn default() -> ZipPacker {
        ZipPacker::new()
    }
}

impl ZipPacker {
    pub fn new() -> ZipPacker {
        let out = SharedOutputBuffer::default();
        ZipPacker { zip: ZipWriter::new_stream(out.clone()), out, names: EntryNames::default() }
    }

    /// Adds a file. Returns the archive's next bytes.
    ///
    /// # Errors
    /// There are too many files, or the archive grew too large.
    pub fn add_file_and_take_output(
        &mut self,
        name: &str,
        text: &[u8],
    ) -> Result<Vec<u8>, ZipExportError> {
        if self.names.count() >= MAX_RESULT_FILES {
            return Err(ZipExportError::TooManyFiles);
        }
        let name = format!("{EXPORT_FOLDER}/{}", self.names.reserve_unique_name(name));
        let options = SimpleFileOptions::default().compression_level(Some(COMPRESSION_LEVEL));
        self.zip.start_file(name, options).map_err(|e| to_export_error(&e))?;
        self.zip.write_all(text).map_err(|e| to_export_error(&e))?;
        Ok(self.out.take_bytes())
    }

    /// Ends the archive. Returns its last bytes.
    pub fn finish(self) -> Result<Vec<u8>, ZipExportError> {
        self.zip.finish().map_err(|e| to_export_error(&e))?;
        Ok(self.out.take_bytes())
    }
}

fn to_export_error(error: &dyn std::error::Error) -> ZipExportError {
    ZipExportError::Failed(quote_line(&error.to_string()).trim_end_matches('.').to_string())
}

/// Bytes that were written but not returned yet.
#[derive(Clone, Default)]
struct SharedOutputBuffer(Rc<RefCell<Vec<u8>>>);

impl SharedOutputBuffer {
    fn take_bytes(&self) -> Vec<u8> {
        std::mem::take(&mut *self.0.borrow_mut())
    }
}

impl Write for SharedOutputBuffer {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.borrow_mut().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Maximum length of an entry's name without its extension.
const MAX_NAME_CHARS: usize = 150;

/// The names that are taken, in lower case.
#[derive(Default)]
struct EntryNames(BTreeSet<String>);

impl EntryNames {
    fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns a safe name that no other entry has, ignoring case.
    fn reserve_unique_name(&mut self, name: &str) -> String {
        let safe = |c: char| if c.is_alphanumeric() || "-_.".contains(c) { c } else { '-' };
        // Files whose names begin with a dot are hidden.
        let name: String = name.trim_start_matches('.').chars().map(safe).collect();
        let (stem, extension) = name.split_once('.').unwrap_or((&name, "json"));
        let stem: String = stem.chars().take(MAX_NAME_CHARS).collect();
        let stem = if stem.is_empty() { "run" } else { &stem };
        let mut candidate = format!("{stem}.{extension}");
        for n in 2.. {
            if self.0.insert(candidate.to_lowercase()) {
                break;
            }
            candidate = format!("{stem}-{n}.{extension}");
        }
        candidate
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use fwit_run_file::labels::UserLabels;
    use fwit_run_file::relabel::{replace_labels_in_json, replace_name_in_json};

    use super::*;
    use crate::{ImportedItem, import_file};

    /// A run's file, imported from another tool.
    fn imported_run_json() -> String {
        let text = include_bytes!("../tests/fixtures/oha/get.json");
        let mut found = None;
        import_file("a.json", Cursor::new(&text[..]), &mut |_| true, &mut |f| found = Some(f.item));
        let Some(Ok(ImportedItem::Run(run))) = found else { panic!("{found:?}") };
        fwit_plan::json::to_compact_string(&*run)
    }

    #[test]
    fn packed_files_round_trip() {
        let plain = imported_run_json();
        let labels = UserLabels::from_user_input("base line, é", "two\nlines").unwrap();
        let labelled =
            replace_labels_in_json(&replace_name_in_json(&plain, "b").unwrap(), &labels).unwrap();
        let mut packer = ZipPacker::new();
        let mut bytes = Vec::new();
        for json in [&plain, &labelled] {
            bytes
                .extend(packer.add_file_and_take_output("run.fwit.json", json.as_bytes()).unwrap());
            // No bytes remain in memory.
            assert!(packer.out.0.borrow().is_empty());
        }
        bytes.extend(packer.finish().unwrap());
        assert!(bytes.len() < plain.len() + labelled.len());
        let mut found = Vec::new();
        import_file("all.zip", Cursor::new(&bytes), &mut |_| true, &mut |f| {
            let Ok(ImportedItem::Run(run)) = f.item else { panic!("{:?}", f.item) };
            found.push((f.name, fwit_plan::json::to_compact_string(&*run)));
        });
        assert_eq!(found[0], ("fwit-runs/run.fwit.json".into(), plain));
        assert_eq!(found[1], ("fwit-runs/run-2.fwit.json".into(), labelled));
        assert_eq!(found.len(), 2);
    }

    #[test]
    fn rejects_too_many_files() {
        let mut packer = ZipPacker::new();
        for n in 0..MAX_RESULT_FILES {
            packer.add_file_and_take_output(&format!("{n}.json"), b"{}").unwrap();
        }
        assert_eq!(
            packer.add_file_and_take_output("one-more.json", b"{}"),
            Err(ZipExportError::TooManyFiles)
        );
        assert!(packer.finish().is_ok());
    }

    #[test]
    fn entry_names_are_safe_and_unique() {
        let mut names = EntryNames::default();
        let mut name = |name: &str| names.reserve_unique_name(name);
        assert_eq!(name("a/b\\c:d é.json"), "a-b-c-d-é.json");
        assert_eq!(name("a/../b"), "a-..-b");
        assert_eq!(name("...x.fwit.json"), "x.fwit.json");
        assert_eq!(name("X.fwit.json"), "X-2.fwit.json");
        assert_eq!(name("x.FWIT.json"), "x-3.FWIT.json");
        assert_eq!(name("..."), "run.json");
        assert!(name(&"é".repeat(900)).chars().count() <= MAX_NAME_CHARS + 5);
    }
}
