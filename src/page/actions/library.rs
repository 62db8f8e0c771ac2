//! Bulk actions on the library: delete, tag and export.

use fwit_import::MAX_RESULT_FILES;
use fwit_import::zip_export::{ZipExportError, ZipPacker};
use fwit_run_file::labels::UserLabels;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::labels;
use fwit_view_model::library::{LibraryCard, run_file_name};
use leptos::prelude::*;

use super::PageActions;
use crate::browser::document;
use crate::browser::download::ChunkedDownload;
use crate::browser::environment::now_rfc3339;
use crate::page::state::ExportProgress;

impl PageActions {
    /// Deletes runs and experiments atomically, and offers to undo it.
    pub fn delete_with_undo(self, cards: Vec<LibraryCard>) {
        let PageActions { library, notices, .. } = self;
        if cards.is_empty() {
            return;
        }
        leptos::task::spawn_local(async move {
            let Some(deletion_id) = notices.ok_or_show_error(library.delete_items(&cards).await)
            else {
                return;
            };
            let undo = Callback::new(move |()| {
                leptos::task::spawn_local(self.undo_deletion(deletion_id));
            });
            notices.show_success_with_undo(labels::deleted_message(&cards), undo);
        });
    }

    async fn undo_deletion(self, deletion_id: u32) {
        let restored = self.library.restore_deleted(deletion_id).await;
        let ids = self.notices.ok_or_show_error(restored).unwrap_or_default();
        if let Some(id) = ids.first() {
            // This has no effect unless the list is shown.
            document::focus_when_rendered(&format!("row-{id}"));
        }
    }

    /// Adds the tags that the user typed to runs and experiments. Stops at the first failure.
    pub async fn add_tags(self, cards: Vec<LibraryCard>, tags: &str) -> Result<(), String> {
        for LibraryCard { id, name, labels, .. } in cards {
            let error_message = |error: String| format!("“{name}” was not tagged. {error}");
            let tagged = UserLabels::from_user_input(
                &format!("{},{tags}", labels.comma_separated_tags()),
                &labels.note,
            )
            .map_err(error_message)?;
            let edit =
                LibraryEdit { name: None, labels: Some(tagged), expected_labels: Some(labels) };
            self.library
                .edit_name_or_labels(&id, edit)
                .await
                .map_err(|error| error_message(error.to_string()))?;
        }
        Ok(())
    }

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
            let Some((archive, missing)) = notices.ok_or_show_error(packed) else { return };
            if cancelled {
                return notices.show_success("The export was cancelled: nothing was saved.");
            }
            self.download_zip(&archive, cards.len() - missing.len(), &missing);
        });
    }

    /// `missing` has an error message for each run that is not in the archive.
    fn download_zip(self, archive: &ChunkedDownload, run_count: usize, missing: &[String]) {
        let notices = self.notices;
        let name = format!("fwit-runs-{}.zip", now_rfc3339().get(..10).unwrap_or_default());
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

    /// Returns the archive, and an error message for each run that could not be read.
    async fn build_zip(
        self,
        cards: &[LibraryCard],
        progress: RwSignal<Option<ExportProgress>>,
        should_continue: &impl Fn() -> bool,
    ) -> Result<(ChunkedDownload, Vec<String>), String> {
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
        Ok((archive, missing))
    }
}
