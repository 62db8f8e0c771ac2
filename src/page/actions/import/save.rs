//! Saves an imported run or experiment under an id that no other item has.

use fwit_analysis::experiment::read_experiment;
use fwit_run_file::relabel::{is_same_run_ignoring_labels, replace_id_in_json, unused_run_id};
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::page::route::{Route, is_valid_run_id};

use crate::browser::run_store::RunStoreError;
use crate::page::actions::PageActions;
use crate::page::state::LibraryItem;

/// Maximum number of attempts to find an unused id, which another tab may take at the same time.
const MAX_ID_ATTEMPTS: usize = 5;
/// Different runs with the same id are saved as `ID-2`, `ID-3` and so on. A file is compared with
/// those up to this number.
const MAX_ID_SUFFIX: u32 = 99;

impl PageActions {
    /// Opens and saves a run or experiment file, and returns its route. An experiment that has not
    /// run yet is set up instead.
    pub async fn open_fwit_file(self, name: &str, bytes: Vec<u8>) -> Result<Route, String> {
        self.save_imported_item(name, self.library.parse_file_in_worker(bytes).await?).await
    }

    /// `name` identifies the file in messages.
    pub(super) async fn save_imported_item(
        self,
        name: &str,
        item: LibraryItem,
    ) -> Result<Route, String> {
        if let LibraryItem::Experiment(experiment) = &item
            && experiment.view.ended.is_none()
        {
            let (file, _) =
                read_experiment(experiment.json.as_bytes()).map_err(|error| error.to_string())?;
            self.set_up_experiment(&file);
            return Ok(Route::Experiment(None));
        }
        let id = item.id();
        if !is_valid_run_id(id) {
            return Err(format!(
                "Its id “{id}” has other characters than letters, digits, “-”, “_” and “.”."
            ));
        }
        if let LibraryItem::Run(run) = &item {
            for warning in &run.view.warnings {
                self.notices.show_error(format!("“{name}”: {warning}"));
            }
        }
        self.save_unless_known(item).await
    }

    async fn save_unless_known(self, mut item: LibraryItem) -> Result<Route, String> {
        self.library.ensure_cards_loaded().await;
        for _ in 0..MAX_ID_ATTEMPTS {
            if self.library.contains_id(item.id()) {
                if let Some(stored) = self.find_saved_copy(&item).await {
                    self.copy_labels_if_missing(&stored, &item).await;
                    return Ok(stored.route());
                }
                item = self.with_unused_id(item)?;
            }
            match self.library.save_new_item(item.clone()).await {
                // Another tab has just used this id. After the refresh, the list contains it.
                Err(RunStoreError::DuplicateId) => self.library.refresh_cards().await,
                Err(error) => {
                    self.notices
                        .show_error(format!("The run is not kept in this browser. {error}"));
                    return Ok(item.route());
                }
                Ok(()) => return Ok(item.route()),
            }
        }
        Err("Other tabs keep saving runs with the same id. Try again.".into())
    }

    /// Finds the same item in the library, under its own id or under one with a suffix.
    async fn find_saved_copy(self, item: &LibraryItem) -> Option<LibraryItem> {
        if let Ok(stored) = self.library.open_item(item.id()).await
            && is_same_run_ignoring_labels(stored.file_json(), item.file_json())
        {
            return Some(stored);
        }
        for suffix in 2..=MAX_ID_SUFFIX {
            let id = format!("{}-{suffix}", item.id());
            if !self.library.contains_id(&id) {
                break;
            }
            if let Ok(stored) = self.library.open_item(&id).await
                && let Some(renamed) = replace_id_in_json(item.file_json(), &id)
                && is_same_run_ignoring_labels(stored.file_json(), &renamed)
            {
                return Some(stored);
            }
        }
        None
    }

    /// Also tells the user the new id.
    fn with_unused_id(self, item: LibraryItem) -> Result<LibraryItem, String> {
        let id = item.id().to_string();
        let free = unused_run_id(&id, |id| self.library.contains_id(id));
        let json =
            replace_id_in_json(item.file_json(), &free).ok_or("The file has no id to change.")?;
        self.notices.show_success(format!(
            "There is another run with the id “{id}” here. Both are kept: this one is now \
             “{free}”."
        ));
        Ok(item.with_id(&free, json))
    }

    /// For a run that is imported again: copies the file's tags and note to the saved run if that
    /// has none.
    async fn copy_labels_if_missing(self, stored: &LibraryItem, opened: &LibraryItem) {
        if stored.labels().is_empty() && !opened.labels().is_empty() {
            let labels = Some(opened.labels().clone());
            let was = Some(stored.labels().clone());
            let edit = LibraryEdit { name: None, labels, expected_labels: was };
            // Labels that another tab has changed in the meantime are kept.
            let _ = self.library.edit_name_or_labels(stored.id(), edit).await;
        }
    }
}
