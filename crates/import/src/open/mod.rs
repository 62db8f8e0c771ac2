//! Opens a file of any kind and reports each item in it.

mod content;
mod embedded_json;
mod fwit_files;
mod html_report;
mod progress;
mod run_importer;
mod unknown_format;

use std::io::Read;

use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;

use self::content::{ParsedFileContent, parse_file_content};
use self::fwit_files::FwitFileKind;
use self::progress::ProgressReader;
use crate::detection::detect_importer;
use crate::draft::RunDraft;
use crate::error::{ImportError, MAX_RESULT_FILES};
use crate::file_groups::{JoinedRun, PendingFileGroups};
use crate::importer::MAX_RUNS_PER_FILE;
use crate::overrides::ImportOverrides;
use crate::unpack::{ReadSeek, unpack};

/// Maximum number of items from one file, or from all files of an archive together. Unrelated
/// files don't count.
pub const MAX_IMPORTED_ITEMS: usize = 4_000;

/// Another file is only opened while there is room for its runs, and for errors after them.
const ITEMS_RESERVED_PER_FILE: usize = MAX_RUNS_PER_FILE + 2;

type ItemResult = Result<ImportedItem, ImportError>;

/// An item in a file.
#[derive(Clone, Debug)]
pub enum ImportedItem {
    /// A run: fwit's own or another tool's.
    Run(Box<RunFile>),
    /// The bytes of an fwit experiment file.
    Experiment(Vec<u8>),
    /// The text of an fwit plan.
    Plan(String),
}

/// An item, with the name of the file that it was in.
#[derive(Clone, Debug)]
pub struct ImportEntry {
    pub name: String,
    /// The item, or why it can't be opened.
    pub item: Result<ImportedItem, ImportError>,
}

/// Imports a file, and calls `on_entry` for each item in it. Calls `on_progress` about once per
/// megabyte with the number of bytes read so far, and stops reading if it returns `false`.
pub fn import_file(
    name: &str,
    file: impl ReadSeek,
    on_progress: &mut dyn FnMut(u64) -> bool,
    on_entry: &mut dyn FnMut(ImportEntry),
) {
    import_file_with_overrides(&ImportOverrides::default(), name, file, on_progress, on_entry);
}

/// Like [`import_file`], but resolves ambiguities in the file as the user has chosen.
pub fn import_file_with_overrides(
    overrides: &ImportOverrides,
    name: &str,
    file: impl ReadSeek,
    on_progress: &mut dyn FnMut(u64) -> bool,
    on_entry: &mut dyn FnMut(ImportEntry),
) {
    let mut session = ImportSession {
        overrides,
        on_entry,
        pending: PendingFileGroups::default(),
        item_count: 0,
        result_file_count: 0,
    };
    let reader = ProgressReader::new(file, on_progress);
    unpack(name, reader, &mut |name, text| session.import_unpacked_file(name, text));
    while let Some(joined) = session.pending.join_oldest() {
        session.emit_joined_run(joined);
    }
}

/// Whether the start of an uncompressed file is that of a run, of fwit or of another tool.
pub fn begins_like_result(head: &[u8]) -> bool {
    matches!(FwitFileKind::from_first_field(head), Some(FwitFileKind::Run))
        || detect_importer(head).is_some()
}

/// The import of one file, or of all files of an archive.
struct ImportSession<'a> {
    overrides: &'a ImportOverrides,
    on_entry: &'a mut dyn FnMut(ImportEntry),
    pending: PendingFileGroups,
    /// The entries so far, without those for unrelated files.
    item_count: usize,
    result_file_count: usize,
}

impl ImportSession<'_> {
    /// Returns whether to continue with the next file.
    fn import_unpacked_file(
        &mut self,
        name: &str,
        text: Result<Box<dyn Read + '_>, ImportError>,
    ) -> bool {
        let content = text.and_then(|text| parse_file_content(self.overrides, name, text));
        if content.is_ok() {
            self.result_file_count += 1;
        }
        if self.result_file_count > MAX_RESULT_FILES {
            self.emit(name, Err(ImportError::too_many_results()));
            return false;
        }

        match content {
            Ok(ParsedFileContent::PartialRun(draft)) => {
                if let Some(joined) = self.pending.add_file(name, *draft) {
                    self.emit_joined_run(joined);
                }
            }
            Ok(ParsedFileContent::Items(mut items)) => {
                drop_excess_items(&mut items);
                for item in items {
                    self.emit(name, item);
                }
            }
            Err(ImportError::Cancelled) => {
                self.emit(name, Err(ImportError::Cancelled));
                return false;
            }
            Err(error) => self.emit(name, Err(error)),
        }

        if self.item_count + ITEMS_RESERVED_PER_FILE > MAX_IMPORTED_ITEMS {
            let reason =
                format!("what comes after its first {} results was not opened", self.item_count);
            self.emit(name, Err(ImportError::TooLarge(reason)));
            return false;
        }
        true
    }

    fn emit(&mut self, name: &str, item: ItemResult) {
        if !item.as_ref().is_err_and(ImportError::is_unrelated) {
            self.item_count += 1;
        }
        (self.on_entry)(ImportEntry { name: name.to_string(), item });
    }

    fn emit_joined_run(&mut self, JoinedRun { main_file, files, draft }: JoinedRun) {
        self.emit(&main_file, draft.and_then(|draft| draft_to_item(draft, &files)));
    }
}

/// Keeps the first [`MAX_RUNS_PER_FILE`] items. If there were more, the first run gets a warning.
fn drop_excess_items(items: &mut Vec<ItemResult>) {
    if items.len() <= MAX_RUNS_PER_FILE {
        return;
    }
    items.truncate(MAX_RUNS_PER_FILE);
    if let Some(Ok(ImportedItem::Run(run))) = items.first_mut()
        && let Some(source) = &mut run.source
    {
        let text = format!("The file has more runs: the first {MAX_RUNS_PER_FILE} were opened.");
        source.warnings.push(text.clone());
        run.environment.insert(UNREAD_DATA.into(), text);
    }
}

fn draft_to_item(draft: RunDraft, file_name: &str) -> ItemResult {
    draft.into_run_file(file_name).map(|run| ImportedItem::Run(Box::new(run)))
}

fn starts_with_json_object(head: &[u8]) -> bool {
    head.trim_ascii_start().first() == Some(&b'{')
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use super::*;

    /// The number of items from an archive is limited, and an error says so.
    #[test]
    fn limits_items_per_archive() {
        let log = "SET: 100.00 requests per second, p50=0.1 msec\n".repeat(150);
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for i in 0..80 {
            let options = zip::write::SimpleFileOptions::default();
            zip.start_file(format!("{i}.txt"), options).unwrap();
            zip.write_all(if i % 2 == 0 { log.as_bytes() } else { b"no result" }).unwrap();
        }
        let bytes = Cursor::new(zip.finish().unwrap().into_inner());
        let mut items = Vec::new();
        import_file("a.zip", bytes, &mut |_| true, &mut |found| items.push(found.item));
        items.retain(|item| !item.as_ref().is_err_and(ImportError::is_unrelated));
        assert!((3_700..=MAX_IMPORTED_ITEMS).contains(&items.len()), "{}", items.len());
        let last = items.pop().unwrap();
        assert!(last.is_err(), "{last:?}");
    }

    #[test]
    fn detects_fwit_formats_and_reports_cancellation() {
        let opened = |text: &str, should_continue: bool| {
            let mut found = Vec::new();
            let file = Cursor::new(text.as_bytes().to_vec());
            import_file("a", file, &mut |_| should_continue, &mut |f| found.push(f.item));
            found.remove(0)
        };
        assert!(matches!(opened("{\"cluster\": {}}", true), Ok(ImportedItem::Plan(_))));
        assert!(matches!(opened("", true), Err(ImportError::UnknownFormat { .. })));
        let sorted = |format: &str| {
            opened(
                &format!("{{\"a\": \"{}\", \"format\": \"{format}\"}}", "y".repeat(90_000)),
                true,
            )
        };
        assert!(matches!(sorted("fwit-plan"), Ok(ImportedItem::Plan(_))));
        assert!(matches!(sorted("fwit-run"), Err(ImportError::Malformed { .. })));
        assert!(matches!(sorted("other"), Err(ImportError::UnknownFormat { .. })));
        let long = format!("{{\"format\": \"fwit-run\", \"x\": \"{}\"}}", "y".repeat(3_000_000));
        assert!(matches!(opened(&long, false), Err(ImportError::Cancelled)));
    }

    #[test]
    fn a_json_syntax_error_names_its_line() {
        for (text, line) in [
            ("{\n\"metrics\": {},\n}", "line 3"),
            ("// nightly\n{\n\"a\": {}\n}", "line 1"),
            ("{\n'cluster': {}\n}", "line 2"),
            ("cluster:\n  nodes: [a\nload: {", "line 3"),
        ] {
            let mut errors = Vec::new();
            import_file("x", Cursor::new(text), &mut |_| true, &mut |f| {
                errors.extend(f.item.err());
            });
            assert!(errors[0].to_string().contains(line), "{text}: {errors:?}");
        }
    }
}
