//! Exports items of the library as one zip file.

use fwit_import::MAX_RESULT_FILES;
use fwit_import::zip_export::{ZipExportError, ZipPacker};
use fwit_view_model::library::{LibraryCard, labels, run_file_name};
use leptos::prelude::*;

use super::PageActions;
use crate::browser::clock::today_in_utc;
use crate::browser::download::ChunkedDownload;
use crate::page::state::ExportProgress;

/// Begins the name of an exported library, and so that of the folder that it is unpacked to.
pub(super) const EXPORT_FOLDER: &str = "fwit-runs";

struct PackedRuns {
    archive: ChunkedDownload,
    /// An error message for each run that could not be read.
    missing: Vec<String>,
}

impl PageActions {
    /// Downloads runs and experiments as one zip file. Setting `progress`
    /// to `None` cancels the export. Only one run at a time is in WebAssembly memory; the packed
    /// data is held in JavaScript.
    pub fn export_as_zip(
        self,
        cards: Vec<LibraryCard>,
        progress: RwSignal<Option<ExportProgress>>,
    ) {
        let notices = self.notices;
        if cards.is_empty() || progress.get_untracked().is_some() {
            return;
        }
        if cards.len() > MAX_RESULT_FILES {
            return notices.show_error(ZipExportError::TooManyFiles.to_string());
        }
        progress.set(Some(ExportProgress { packed: 0, total: cards.len() }));
        // Number the exports, so that a cancelled one stops even if another has started in the
        // meantime.
        let export_id = self.export_count.try_update_value(|exports| {
            *exports += 1;
            *exports
        });
        let is_active = move || {
            export_id == self.export_count.try_get_value() && progress.get_untracked().is_some()
        };
        leptos::task::spawn_local(async move {
            let packed = self.build_zip(&cards, progress, &is_active).await;
            let cancelled = !is_active();
            if !cancelled {
                progress.set(None);
            }
            let Some(PackedRuns { archive, missing }) = notices.ok_or_show_error(packed) else {
                return;
            };
            if cancelled {
                return notices.show_success("The export was cancelled: nothing was saved.");
            }
            self.download_zip(&archive, cards.len() - missing.len(), &missing);
        });
    }

    /// `missing` has an error message for each run that is not in the archive.
    fn download_zip(self, archive: &ChunkedDownload, run_count: usize, missing: &[String]) {
        let notices = self.notices;
        let name = format!("{EXPORT_FOLDER}-{}.zip", today_in_utc());
        if let Err(error) = archive.download(&name, "application/zip") {
            let reason = crate::browser::describe_js_error(&error);
            return notices.show_error(format!("The browser could not save “{name}”: {reason}."));
        }
        let exported = labels::run_count_label(run_count);
        notices
            .show_success(format!("{exported} in “{name}”. Open it here or in another browser."));
        if !missing.is_empty() {
            notices.show_error(format!("Not exported: {}", missing.join(" ")));
        }
    }

    async fn build_zip(
        self,
        cards: &[LibraryCard],
        progress: RwSignal<Option<ExportProgress>>,
        should_continue: &impl Fn() -> bool,
    ) -> Result<PackedRuns, String> {
        let archive = ChunkedDownload::default();
        let mut missing = Vec::new();
        let mut packer = ZipPacker::new();
        for (i, card) in cards.iter().enumerate() {
            if !should_continue() {
                break;
            }
            match self.library.load_json_preferring_store(&card.id).await {
                Ok(json) => {
                    let packed = packer.add_file_and_take_output(
                        &run_file_name(&card.name, &card.id),
                        json.as_bytes(),
                    );
                    archive.push(&packed.map_err(|error| error.to_string())?);
                }
                Err(error) => missing.push(format!("“{}”: {error}", card.name)),
            }
            if should_continue() {
                progress.set(Some(ExportProgress { packed: i + 1, total: cards.len() }));
            }
        }
        archive.push(&packer.finish().map_err(|error| error.to_string())?);
        Ok(PackedRuns { archive, missing })
    }
}
