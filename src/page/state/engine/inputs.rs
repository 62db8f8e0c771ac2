//! What the user supplies to a plan in this tab. It is kept in memory only.

use std::collections::BTreeMap;

use fwit_plan::data::{MAX_DATA_FILE_BYTES, SuppliedCookies, SuppliedFile, SuppliedInputs};
use fwit_plan::plan::{DataFileEntry, Plan};
use fwit_worker_protocol::DescribeDataFile;
use leptos::prelude::*;

use super::EngineClient;
use crate::browser::files::InputFile;

const MAX_DATA_FILE_MIB: u64 = MAX_DATA_FILE_BYTES / (1024 * 1024);

struct PickedFile {
    sha256: String,
    file: SuppliedFile,
}

#[derive(Default)]
pub struct UserInputs {
    /// Files picked in the form, by name.
    picked: BTreeMap<String, PickedFile>,
    /// Files that a script has passed for its next start.
    from_script: Vec<SuppliedFile>,
    confirmed_origins: Vec<String>,
    pasted_cookies: Option<SuppliedCookies>,
}

impl UserInputs {
    /// A plan gets a picked file only if it has that file's hash, so a stranger's plan never gets
    /// one.
    fn picked_file(&self, name: &str, entry: &DataFileEntry) -> Option<&SuppliedFile> {
        self.picked
            .get(name)
            .filter(|picked| picked.sha256 == entry.sha256)
            .map(|picked| &picked.file)
    }

    pub fn has_file(&self, name: &str, entry: &DataFileEntry) -> bool {
        self.picked_file(name, entry).is_some()
    }

    pub fn is_confirmed(&self, origin: &str) -> bool {
        self.confirmed_origins.iter().any(|confirmed| confirmed == origin)
    }
}

/// Reads a data file into memory.
pub async fn read_data_file(name: &str, file: &InputFile) -> Result<SuppliedFile, String> {
    let bytes = match file.size > MAX_DATA_FILE_BYTES {
        true => Err(format!("It is larger than {MAX_DATA_FILE_MIB} MiB: use a part of it.")),
        false => file.read_bytes().await,
    };
    let bytes = bytes.map_err(|error| {
        format!("The data file “{name}” ({}) can't be used. {error}", file.name)
    })?;
    Ok(SuppliedFile { name: name.into(), file_name: file.name.clone(), bytes })
}

impl EngineClient {
    /// Checks a file against a protocol, and keeps it. `on_done` gets its entry for the plan.
    pub fn add_data_file(
        self,
        protocol_json: String,
        file: SuppliedFile,
        on_done: impl FnOnce(Result<DataFileEntry, String>) + 'static,
    ) {
        self.send_request(DescribeDataFile { protocol_json, file: file.clone() }, move |reply| {
            let entry = reply.and_then(|json| {
                fwit_plan::json::parse_json::<DataFileEntry>(json.as_bytes())
                    .map_err(|error| error.to_string())
            });
            if let Ok(entry) = &entry {
                self.inputs.update(|inputs| {
                    drop(inputs.picked.insert(
                        file.name.clone(),
                        PickedFile { sha256: entry.sha256.clone(), file },
                    ));
                });
            }
            on_done(entry);
        });
    }

    pub fn set_script_files(self, files: Vec<SuppliedFile>) {
        self.inputs.update(|inputs| inputs.from_script = files);
    }

    pub fn set_pasted_cookies(self, cookies: Option<SuppliedCookies>) {
        self.inputs.update_untracked(|inputs| inputs.pasted_cookies = cookies);
    }

    /// Records that the user allows logins at these origins.
    pub fn confirm_origins(self, origins: &[String]) {
        self.inputs.update(|inputs| inputs.confirmed_origins.extend_from_slice(origins));
    }

    pub(super) fn take_inputs_for(self, plan: &Plan) -> SuppliedInputs {
        let take = |inputs: &mut UserInputs| {
            let mut files = std::mem::take(&mut inputs.from_script);
            if files.is_empty() {
                files.extend(
                    plan.data
                        .iter()
                        .filter_map(|(name, entry)| inputs.picked_file(name, entry))
                        .cloned(),
                );
            }
            SuppliedInputs {
                files,
                confirmed_origins: inputs.confirmed_origins.clone(),
                cookies: inputs
                    .pasted_cookies
                    .clone()
                    .filter(|cookies| cookies.are_for(&plan.cluster)),
                ..SuppliedInputs::default()
            }
        };
        self.inputs.try_update_untracked(take).unwrap_or_default()
    }
}
