//! Deleted items, which can be restored for a minute, but not after a reload.

use std::time::Duration;

use fwit_view_model::library::LibraryCard;
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::run_store::RemovedRun;
use crate::page::state::LibraryItem;

/// How long deleted items can be restored. Longer than the Undo notice is shown.
const UNDO_WINDOW: Duration = Duration::from_secs(60);

/// Deleted items that can be restored.
pub(super) struct UndoableDeletion {
    pub id: u32,
    pub ids: Vec<String>,
    pub removed: Vec<RemovedRun>,
    /// Items that were only in memory.
    pub unsaved: Vec<LibraryItem>,
}

impl RunLibrary {
    /// Deletes items atomically. Returns the deletion's id for [`RunLibrary::restore_deleted`].
    pub async fn delete_items(self, cards: &[LibraryCard]) -> Result<u32, String> {
        let ids: Vec<&str> = cards.iter().map(|card| card.id.as_str()).collect();
        let is_deleted = |item: &LibraryItem| ids.contains(&item.id());
        let removed = match self.get_or_open_store().await {
            Ok(store) => {
                store.remove_runs_for_undo(&ids).await.map_err(|error| error.to_string())?
            }
            // Without a store, only items in memory can be deleted.
            Err(error) => {
                let is_unsaved =
                    |id: &&str| self.inner.with_value(|i| i.unsaved.iter().any(|u| u.id() == *id));
                if !ids.iter().all(is_unsaved) {
                    return Err(error.to_string());
                }
                Vec::new()
            }
        };
        let deletion_id = self.inner.try_update_value(|inner| {
            inner.deletion_count += 1;
            let deletion_id = inner.deletion_count;
            let (unsaved, remaining) = inner.unsaved.drain(..).partition(is_deleted);
            inner.unsaved = remaining;
            inner.cache.retain(|item| !is_deleted(item));
            let ids = ids.iter().map(ToString::to_string).collect();
            inner.deleted.push_back(UndoableDeletion { id: deletion_id, ids, removed, unsaved });
            deletion_id
        });
        let deletion_id = deletion_id.unwrap_or_default();
        set_timeout(
            move || {
                self.inner.try_update_value(|inner| inner.deleted.retain(|d| d.id != deletion_id));
            },
            UNDO_WINDOW,
        );
        self.refresh_cards().await;
        ids.iter().for_each(|id| self.broadcast_change(id));
        Ok(deletion_id)
    }

    /// Restores deleted items. Returns their ids.
    pub async fn restore_deleted(self, deletion_id: u32) -> Result<Vec<String>, String> {
        let deletion = self.inner.try_update_value(|inner| {
            let index = inner.deleted.iter().position(|d| d.id == deletion_id)?;
            inner.deleted.remove(index)
        });
        let Some(deletion) = deletion.flatten() else {
            return Err("They can't be brought back any more.".into());
        };
        if !deletion.removed.is_empty() {
            let put = match self.get_or_open_store().await {
                Ok(store) => store.restore_runs(&deletion.removed).await,
                Err(error) => Err(error),
            };
            if let Err(error) = put {
                // Keep the deletion, so that the user can retry.
                self.inner.update_value(|inner| inner.deleted.push_front(deletion));
                return Err(error.to_string());
            }
        }
        self.inner.update_value(|inner| inner.unsaved.extend(deletion.unsaved));
        self.refresh_cards().await;
        deletion.ids.iter().for_each(|id| self.broadcast_change(id));
        Ok(deletion.ids)
    }
}
