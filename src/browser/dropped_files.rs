//! Lists the files of a drop, which may include whole folders.

use fwit_import::MAX_SCANNED_FILES;
use js_sys::Array;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DataTransfer};

use super::files::InputFile;

/// Returns the dropped files, including those in folders. Must be called during the drop event,
/// because the browser discards the transfer's data afterwards.
pub fn collect_dropped_files(
    transfer: &DataTransfer,
) -> impl Future<Output = Vec<InputFile>> + use<> {
    let entries = entries_of(transfer);
    async move {
        // If listing a folder fails, the files found so far are returned.
        let list = files_of(&entries, MAX_SCANNED_FILES as u32).await;
        list.iter()
            .filter_map(|pair| {
                let pair = pair.dyn_into::<Array>().ok()?;
                let blob = pair.get(1).dyn_into::<Blob>().ok()?;
                Some(InputFile::from_blob(&pair.get(0).as_string()?, blob))
            })
            .collect()
    }
}

#[wasm_bindgen(module = "/src/browser/folder.js")]
extern "C" {
    #[wasm_bindgen(js_name = entriesOf)]
    fn entries_of(transfer: &DataTransfer) -> Array;
    #[wasm_bindgen(js_name = filesOf)]
    async fn files_of(entries: &Array, max_files: u32) -> Array;
}
