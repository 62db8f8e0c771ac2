//! Checks the supplied inputs against a run's protocols.

use std::collections::BTreeMap;

use super::RunInputs;
use super::data_file::load_file;
use super::supplied::SuppliedInputs;
use crate::plan::BaseUrl;
use crate::protocol::{DataFileUse, MAX_RENDERED_MIB, Protocol, ProtocolFeature};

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
}
