//! Saves a run or an experiment as a JSON file.

use fwit_view_model::library::run_file_name;

use super::PageActions;
use crate::browser::download::download_text_file;
use crate::page::state::LibraryItem;

impl PageActions {
    /// The stored file has the current tags and note. If the item was deleted, the opened file is
    /// saved instead.
    pub fn download_item_json(self, name: &str, item: LibraryItem) {
        let file_name = run_file_name(name, item.id());
        leptos::task::spawn_local(async move {
            let stored = self.library.load_json_preferring_store(item.id()).await;
            let json = stored.unwrap_or_else(|_| item.file_json().to_string());
            self.notices.ok_or_show_error(download_text_file(
                &file_name,
                "application/json",
                &json,
            ));
        });
    }
}
