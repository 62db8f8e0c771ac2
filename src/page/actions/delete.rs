//! Deletes items of the library, with an offer to undo it.

use fwit_view_model::library::{LibraryCard, labels};
use leptos::prelude::*;

use super::PageActions;
use crate::browser::focus;
use crate::page::row_id::library_row_id;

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
            focus::focus_when_rendered(&library_row_id(id));
        }
    }
}
