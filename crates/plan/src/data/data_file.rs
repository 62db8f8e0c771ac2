//! Reads one data file, in the format that its content shows.

use std::fmt;
use std::sync::Arc;

use super::SuppliedFile;
use super::table::{self, DataTable};
use crate::digest::sha256_hex;
use crate::plan::{BaseUrl, DataFileEntry};
use crate::protocol::{DataFileUse, MULTIPART_BOUNDARY, encode_query_value, is_url_safe_char};
use crate::text_encoding::decode_text_file;
use crate::url_parts::UrlParts;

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
        sha256: sha256_hex(&bytes),
        rows: table.as_ref().map_or(0, |table| table.row_count() as u64),
        ..DataFileEntry::default()
    };
    let content = uses.iter().any(|found| found.column.is_none()).then(|| bytes.into());
    Ok(DataFile { entry, content, table })
}

fn check_table_size(text: &str) -> Result<(), String> {
    let line_ends = || memchr::memchr_iter(b'\n', text.as_bytes());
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
    let is_url_list = first_origin(text).is_some()
        && table.columns.iter().all(|column| column.name == PATH_COLUMN);
    match text.trim_start().bytes().next() {
        _ if is_url_list => read_rows(text, &mut table)?,
        None => return Err("is empty".into()),
        Some(_) if text.starts_with(ZIP_SIGNATURE) => {
            return Err("is a workbook or an archive: save it as CSV".into());
        }
        Some(b'[') => {
            return Err(
                "is a JSON array: write one object per line, for example with jq -c '.[]'".into()
            );
        }
        Some(b'{') => table::read_json_lines(text, &mut table)?,
        Some(_) => table::read_csv_rows(text, &mut table)?,
    }
    match table.row_count() {
        0 => Err("has no rows below the names of its columns".into()),
        _ => Ok(table),
    }
}

/// The name of the data file.
pub const LIST_NAME: &str = "urls";
/// It has each URL's path and query, without the first slash.
const PATH_COLUMN: &str = "path";
/// The path of the operation that sends the list.
pub const PATH_TEMPLATE: &str = "/${urls.path|raw}";
const MAX_URLS: usize = 1_000_000;

/// The lines that are neither empty nor comments, with their numbers.
fn url_lines(text: &str) -> impl Iterator<Item = (u64, &str)> {
    let lines = (1..).zip(text.lines().map(str::trim));
    lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
}

/// The origin, and the rest without its fragment. `None` unless it is an HTTP URL.
fn split_url(url: &str) -> Option<(&str, &str)> {
    let parts = UrlParts::new(url);
    parts.is_http().then(|| (parts.before_path, parts.target()))
}

/// The origin of the first URL, if the text begins like a list of URLs. It may have credentials.
pub fn first_origin(text: &str) -> Option<&str> {
    let (_, line) = url_lines(text).next()?;
    Some(split_url(line)?.0)
}

/// An error continues the sentence “The data file …”. It quotes no line, because URLs may be secret.
fn read_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
    let first = first_origin(text).unwrap_or_default();
    let mut path = String::new();
    for (count, (line, url)) in url_lines(text).enumerate() {
        if count == MAX_URLS {
            return Err("has more than a million URLs: use a part of it".into());
        }
        let Some((origin, target)) = split_url(url) else {
            return Err(format!(
                "has no URL in line {line}: each line must begin with http:// or https://"
            ));
        };
        if origin.contains('@') {
            return Err(format!(
                "has a user or password in line {line}: give them with -H 'Authorization: …'"
            ));
        }
        if url.contains(char::is_whitespace) {
            return Err(format!(
                "has a space in line {line}: write only one URL per line, with %20 for a space"
            ));
        }
        if origin != first && BaseUrl::parse(origin).ok() != BaseUrl::parse(first).ok() {
            return Err(format!(
                "has another scheme, host or port in line {line} than in its first URL: make one list for each service"
            ));
        }
        path.clear();
        for c in target.strip_prefix('/').unwrap_or(target).chars() {
            match is_url_safe_char(c) {
                true => path.push(c),
                false => path.push_str(&encode_query_value(c.encode_utf8(&mut [0; 4]))),
            }
        }
        table.push_unchecked_cell(&path, false, line)?;
    }
    Ok(())
}
