//! What the user supplies when a plan is run, and a plan never contains: the data files, and the
//! consent to a login at another origin.

mod csv_table;
mod data_file;
pub(crate) mod decimal_comma;
mod json_lines;
mod secret_headers;
mod supplied;
mod table;
pub mod url_list;

use std::collections::BTreeMap;

use self::data_file::load_file;
pub use self::data_file::{DataFile, MAX_DATA_FILE_BYTES};
use self::decimal_comma::Doubt;
pub use self::secret_headers::{PROXY_AUTHORIZATION, SecretHeaders};
pub use self::supplied::{SuppliedFile, SuppliedInputs};
pub use self::table::DataTable;
use self::table::UnclearNumber;
use crate::plan::split::PartIndex;
use crate::plan::{BaseUrl, DataFileEntry, Plan, RowOrder};
use crate::protocol::{DataFileUse, MAX_RENDERED_MIB, Protocol, ProtocolFeature};

/// The inputs of a run, checked against its protocols.
#[derive(Debug, Default)]
pub struct RunInputs {
    files: BTreeMap<String, DataFile>,
    confirmed_origins: Vec<BaseUrl>,
    pub secret_headers: SecretHeaders,
    /// In a part of a run: the number that its first client has in the whole run.
    first_client: Option<u32>,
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
                "With these data files, the request “{name}” would be longer than {MAX_RENDERED_MIB} MiB. Use shorter cells, or repeat fewer items."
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

#[cfg(test)]
mod tests;
