//! Reads one data file, in the format that its content shows.

use std::fmt;
use std::sync::Arc;

use sha2::{Digest, Sha256};

use super::supplied::SuppliedFile;
use super::table::DataTable;
use super::{csv_table, json_lines, url_list};
use crate::plan::DataFileEntry;
use crate::protocol::{DataFileUse, MULTIPART_BOUNDARY};
use crate::text_encoding::decode_text_file;

/// Maximum size of a data file. A browser's worker holds about three copies while it reads one.
pub const MAX_DATA_FILE_BYTES: u64 = 512 * 1024 * 1024;
/// Limits of a file whose columns are used. Each cell takes up to 32 bytes while its line is read.
const MAX_MILLION_LINES: usize = 25;
const MAX_LINE_MIB: usize = 16;
/// The first bytes of a ZIP archive. A workbook is one too.
const ZIP_SIGNATURE: &str = "PK\u{3}\u{4}";

/// A data file, ready for use.
pub struct DataFile {
    /// What a saved run says about it.
    pub entry: DataFileEntry,
    /// Its bytes, if a request sends the whole file.
    pub content: Option<Arc<[u8]>>,
    /// The columns that requests use, if any.
    pub table: Option<DataTable>,
}

impl fmt::Debug for DataFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DataFile").field("entry", &self.entry).finish_non_exhaustive()
    }
}

/// An error continues the sentence “The data file …”.
pub(super) fn load_file(
    file: SuppliedFile,
    uses: &[&DataFileUse],
    has_multipart: bool,
) -> Result<DataFile, String> {
    let SuppliedFile { file_name, bytes, .. } = file;
    if bytes.len() as u64 > MAX_DATA_FILE_BYTES {
        return Err(format!(
            "is larger than {} MiB: use a part of it",
            MAX_DATA_FILE_BYTES / 1024 / 1024
        ));
    }
    if has_multipart && String::from_utf8_lossy(&bytes).contains(MULTIPART_BOUNDARY) {
        return Err(format!(
            "contains “{MULTIPART_BOUNDARY}”, which separates the parts of a body: remove that text"
        ));
    }
    let mut table = None;
    if uses.iter().any(|found| found.column.is_some()) {
        let text = decode_text_file(&bytes).map_err(|error| format!("can't be read: {error}"))?;
        table = Some(read_table(&text, uses)?);
    }
    let entry = DataFileEntry {
        file: file_name,
        bytes: bytes.len() as u64,
        sha256: Sha256::digest(&bytes).iter().map(|byte| format!("{byte:02x}")).collect(),
        rows: table.as_ref().map_or(0, |table| table.row_count() as u64),
        ..DataFileEntry::default()
    };
    let content = uses.iter().any(|found| found.column.is_none()).then(|| bytes.into());
    Ok(DataFile { entry, content, table })
}

fn check_table_size(text: &str) -> Result<(), String> {
    let line_break = if text.contains('\n') { b'\n' } else { b'\r' };
    let line_ends = || memchr::memchr_iter(line_break, text.as_bytes());
    if line_ends().count() > MAX_MILLION_LINES * 1_000_000 {
        return Err(format!("has more than {MAX_MILLION_LINES} million lines: use a part of it"));
    }
    let mut start = 0;
    for (line, end) in (1_usize..).zip(line_ends().chain([text.len()])) {
        if end - start > MAX_LINE_MIB * 1024 * 1024 {
            return Err(format!(
                "has more than {MAX_LINE_MIB} MiB in line {line}: write one row per line, or send the whole file with ${{file(NAME)}}"
            ));
        }
        start = end;
    }
    Ok(())
}

fn read_table(text: &str, uses: &[&DataFileUse]) -> Result<DataTable, String> {
    check_table_size(text)?;
    let mut table = DataTable::with_columns_of(uses);
    let is_url_list = url_list::first_origin(text).is_some()
        && table.columns.iter().all(|column| column.name == url_list::PATH_COLUMN);
    match text.trim_start().bytes().next() {
        _ if is_url_list => url_list::read_rows(text, &mut table)?,
        None => return Err("is empty".into()),
        Some(_) if text.starts_with(ZIP_SIGNATURE) => {
            return Err("is a workbook or an archive: save it as CSV".into());
        }
        Some(b'[') => {
            return Err(
                "is a JSON array: write one object per line, for example with jq -c '.[]'".into()
            );
        }
        Some(b'{') => json_lines::read_rows(text, &mut table)?,
        Some(_) => csv_table::read_rows(text, &mut table)?,
    }
    match table.row_count() {
        0 => Err("has no rows below the names of its columns".into()),
        _ => Ok(table),
    }
}
