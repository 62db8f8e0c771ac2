//! What the user supplies when a plan is run, and a plan never contains: the data files, and the
//! consent to a login at another origin.

mod csv_table;
pub(crate) mod decimal_comma;
mod json_lines;
mod table;
pub mod url_list;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use self::decimal_comma::Doubt;
pub use self::table::DataTable;
use self::table::UnclearNumber;
use crate::json::to_compact_string;
use crate::plan::split::PartIndex;
use crate::plan::{BaseUrl, DataFileEntry, Plan, RowOrder};
use crate::protocol::{DataFileUse, MULTIPART_BOUNDARY, Protocol, ProtocolFeature};
use crate::secret::redact_header;
use crate::text_encoding::decode_text_file;

/// Maximum size of a data file. A browser's worker holds about three copies while it reads one.
pub const MAX_DATA_FILE_BYTES: u64 = 512 * 1024 * 1024;
/// Limits of a file whose columns are used. Each cell takes up to 32 bytes while its line is read.
const MAX_LINES: usize = 25_000_000;
const MAX_LINE_BYTES: usize = 16 * 1024 * 1024;

/// A file as the user supplies it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedFile {
    /// Its name in the protocol.
    pub name: String,
    /// The file's own name, without a folder.
    pub file_name: String,
    pub bytes: Vec<u8>,
}

/// The inputs of a run before they are parsed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedInputs {
    pub files: Vec<SuppliedFile>,
    /// The origins that the user has trusted in person. A plan's own list does not count.
    pub confirmed_origins: Vec<String>,
    /// A native run sends them wherever it sends the API key.
    pub secret_headers: SecretHeaders,
    /// Those that also have placeholders. The running plan contains them, because the engine fills
    /// the placeholders, so files must be [redacted](SecretHeaders::redact_in).
    pub secret_templates: SecretHeaders,
}

/// A secret header of this name is for the proxy, and not for the nodes.
pub const PROXY_AUTHORIZATION: &str = "Proxy-Authorization";

/// Names and values of headers with credentials.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretHeaders(pub Vec<(String, String)>);

impl fmt::Debug for SecretHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl SecretHeaders {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    /// The JSON of a plan or a result, without the credentials of these headers.
    pub fn redact_in<'a>(&self, json: &'a str) -> Cow<'a, str> {
        self.0.iter().fold(json.into(), |json, (name, value)| {
            let redacted = to_compact_string(&redact_header(name, value));
            json.replace(&to_compact_string(value), &redacted).into()
        })
    }
}

/// A data file, ready for use.
pub struct DataFile {
    /// What a saved run says about it.
    pub entry: DataFileEntry,
    /// Its bytes, if a request sends the whole file.
    pub content: Option<Arc<[u8]>>,
    /// The columns that requests use, if any.
    pub table: Option<DataTable>,
}

/// The inputs of a run, checked against its protocols.
#[derive(Debug, Default)]
pub struct RunInputs {
    files: BTreeMap<String, DataFile>,
    confirmed_origins: Vec<BaseUrl>,
    pub secret_headers: SecretHeaders,
    /// In a part of a run: the number that its first client has in the whole run.
    first_client: Option<u32>,
}

impl fmt::Debug for SuppliedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rows may contain secrets.
        f.debug_struct("SuppliedFile").field("name", &self.name).finish_non_exhaustive()
    }
}

impl fmt::Debug for DataFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DataFile").field("entry", &self.entry).finish_non_exhaustive()
    }
}

impl RunInputs {
    /// Reads the files that the protocols use.
    ///
    /// # Errors
    /// A file is not used, can't be read, or lacks a column. The error is a full sentence.
    pub fn load(protocols: &[&Protocol], supplied: SuppliedInputs) -> Result<RunInputs, String> {
        let uses: Vec<DataFileUse> =
            protocols.iter().flat_map(|protocol| protocol.data_file_uses()).collect();
        let has_multipart = protocols
            .iter()
            .any(|protocol| protocol.features().contains(&ProtocolFeature::MultipartBody));
        let mut files = BTreeMap::new();
        for file in supplied.files {
            let name = file.name.clone();
            let own_uses: Vec<&DataFileUse> =
                uses.iter().filter(|found| found.file == name).collect();
            if own_uses.is_empty() {
                return Err(format!(
                    "No request uses a data file “{name}”. Write ${{{name}.COLUMN}} or ${{file({name})}} in the protocol."
                ));
            }
            let prefix = format!("The data file “{name}” ({})", file.file_name);
            let file = load_file(file, &own_uses, has_multipart)
                .map_err(|error| format!("{prefix} {error}."))?;
            files.insert(name, file);
        }
        let cell_bytes =
            |file: &str, column: &str| files.get(file)?.table.as_ref()?.mean_cell_bytes(column);
        if let Some(name) =
            protocols.iter().find_map(|protocol| protocol.find_oversized_request(0, &cell_bytes))
        {
            return Err(format!(
                "With these data files, the request “{name}” would be longer than 64 MiB. Use shorter cells, or repeat fewer items."
            ));
        }
        let origins =
            supplied.confirmed_origins.iter().filter_map(|origin| BaseUrl::parse(origin).ok());
        Ok(RunInputs {
            secret_headers: supplied.secret_headers,
            files,
            first_client: None,
            confirmed_origins: origins.map(|url| url.without_path()).collect(),
        })
    }

    /// Keeps only the rows of one part of the plan, except in the files with the names in `shared`.
    ///
    /// # Errors
    /// A file has fewer rows than there are parts. The error is a full sentence.
    pub fn restrict_to_part(
        &mut self,
        plan: &Plan,
        part: PartIndex,
        shared: &[String],
    ) -> Result<(), String> {
        let clients = plan.load.clients;
        self.first_client = Some(part.range_of(clients).start);
        for (name, file) in self.files.iter_mut().filter(|(name, _)| !shared.contains(name)) {
            let Some(table) = &mut file.table else { continue };
            let rows = u32::try_from(table.row_count()).unwrap_or(u32::MAX);
            if rows < part.count {
                return Err(format!(
                    "{} parts can't share the data file “{name}”: each needs rows of its own, and it has {rows}. Add rows, or use fewer parts.",
                    part.count
                ));
            }
            let is_by_client = plan.row_order(name) == RowOrder::PerClient;
            let own = part.range_of(if is_by_client { rows.min(clients) } else { rows });
            table.restrict_to_rows(own.start as usize..own.end as usize);
        }
        Ok(())
    }

    pub fn is_of_part(&self) -> bool {
        self.first_client.is_some()
    }

    /// The number that a client has among those of all parts.
    pub fn client_in_whole_run(&self, client: u32) -> u32 {
        self.first_client.unwrap_or_default().saturating_add(client)
    }

    pub fn file(&self, name: &str) -> Option<&DataFile> {
        self.files.get(name)
    }

    /// Warnings about cells that are not sent as their requests intend. They quote no cell.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, file) in &self.files {
            let Some(table) = &file.table else { continue };
            warnings
                .extend(table.unclear_numbers().map(|cell| describe_unclear_number(name, &cell)));
        }
        warnings
    }

    pub fn is_confirmed(&self, origin: &BaseUrl) -> bool {
        self.confirmed_origins.contains(&origin.without_path())
    }

    /// The message for the first data file of a protocol that was not supplied.
    pub fn missing_file_message(&self, protocol: &Protocol) -> Option<String> {
        let uses = protocol.data_file_uses();
        let DataFileUse { file, place, .. } =
            uses.iter().find(|found| !self.files.contains_key(found.file))?;
        Some(format!(
            "The data file “{file}” is missing, which {place} uses. Choose it in the form, or pass --data {file}=FILE."
        ))
    }

    /// Records the name, size and hash of each file of a protocol in its plan's `data`.
    pub fn describe_files(
        &self,
        protocol: &Protocol,
        entries: &mut BTreeMap<String, DataFileEntry>,
    ) {
        let used = protocol.data_file_names();
        for (name, file) in self.files.iter().filter(|(name, _)| used.contains(name.as_str())) {
            let entry = entries.entry(name.clone()).or_default();
            *entry = DataFileEntry { order: entry.order, ..file.entry.clone() };
        }
    }
}

fn describe_unclear_number(file: &str, cell: &UnclearNumber<'_>) -> String {
    let UnclearNumber { column, line, doubt } = cell;
    let problem = match doubt {
        Doubt::SentAsString => "is empty or not clearly a number, so “typed” sends a string",
        Doubt::PointMaySeparateThousands => {
            "has a point before three digits, which “typed” sends as a decimal point, although \
             another column has decimal commas"
        }
    };
    format!(
        "In line {line} of the data file “{file}”, “{column}” {problem}. Write numbers like \
         1250.75, and null for no value."
    )
}

/// An error continues the sentence “The data file …”.
fn load_file(
    file: SuppliedFile,
    uses: &[&DataFileUse],
    has_multipart: bool,
) -> Result<DataFile, String> {
    let SuppliedFile { file_name, bytes, .. } = file;
    if bytes.len() as u64 > MAX_DATA_FILE_BYTES {
        return Err("is larger than 512 MiB: use a part of it".into());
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
    if line_ends().count() > MAX_LINES {
        return Err("has more than 25 million lines: use a part of it".into());
    }
    let mut start = 0;
    for (line, end) in (1_usize..).zip(line_ends().chain([text.len()])) {
        if end - start > MAX_LINE_BYTES {
            return Err(format!(
                "has more than 16 MiB in line {line}: write one row per line, or send the whole file with ${{file(NAME)}}"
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
        Some(b'P') if text.starts_with("PK\u{3}\u{4}") => {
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

#[cfg(test)]
mod tests;
