//! What the user supplies when a plan is run, and a plan never contains: the data files, and the
//! consent to a login at another origin.

mod cookies;
mod csv_table;
mod data_file;
pub(crate) mod decimal_comma;
mod json_lines;
mod load;
mod part;
mod secret_headers;
mod supplied;
mod table;
pub mod url_list;
mod warnings;

use std::collections::BTreeMap;

pub use self::cookies::{COOKIE, SuppliedCookies};
pub use self::data_file::{DataFile, MAX_DATA_FILE_BYTES};
pub use self::secret_headers::{PROXY_AUTHORIZATION, SecretHeaders};
pub use self::supplied::{SuppliedFile, SuppliedInputs};
pub use self::table::DataTable;
use crate::plan::{BaseUrl, DataFileEntry};
use crate::protocol::{DataFileUse, Protocol};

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
    pub fn file(&self, name: &str) -> Option<&DataFile> {
        self.files.get(name)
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

#[cfg(test)]
mod tests;
