//! Collects the data files that a page sends in chunks.

use std::collections::BTreeMap;

use fwit_plan::data::MAX_DATA_FILE_BYTES;
use fwit_worker_protocol::ToWorker;

/// Of all data files of one load, with their names.
const MAX_UPLOAD_BYTES: u64 = 4 * MAX_DATA_FILE_BYTES;
const MAX_UPLOADED_FILES: usize = 1_000;

/// The content of data files, by their names in the protocol. It stays in memory.
#[derive(Default)]
pub struct Uploads {
    files: BTreeMap<String, Vec<u8>>,
    bytes: u64,
}

impl Uploads {
    /// `None` if a limit is exceeded.
    pub fn append(&mut self, name: String, chunk: &[u8]) -> Option<()> {
        self.bytes += (name.len() + chunk.len()) as u64;
        let fits = self.bytes <= MAX_UPLOAD_BYTES && self.files.len() < MAX_UPLOADED_FILES;
        fits.then(|| self.files.entry(name).or_default().extend_from_slice(chunk))
    }

    pub fn attach_to(&mut self, mut message: ToWorker) -> ToWorker {
        if let Some(inputs) = message.inputs_mut() {
            let mut files = std::mem::take(self).files;
            for file in &mut inputs.files {
                file.bytes = files.remove(&file.name).unwrap_or_default();
            }
        }
        message
    }
}
