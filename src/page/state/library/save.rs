//! Saves items in the store. Those that can't be stored stay in memory until the page closes.

use fwit_view_model::library::{LibraryCard, next_card_to_evict, sort_newest_first};
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::run_store::{RunStoreError, WriteMode};
use crate::page::state::LibraryItem;

/// What happens if the store already has an item with the same id.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IfIdExists {
    Fail,
    /// The user's changes to its name and labels are preserved.
    Replace,
}

impl RunLibrary {
    /// Saves an item. If that fails, the item stays in memory until the page closes. An item with
    /// the same id is replaced, but the user's changes to its name and labels are preserved.
    pub async fn save_item(self, item: LibraryItem) -> Result<(), RunStoreError> {
        let card = item.summary_card();
        self.save_and_refresh(item, card, IfIdExists::Replace).await
    }

    /// Saves a new item, like [`RunLibrary::save_item`].
    ///
    /// # Errors
    /// As [`RunLibrary::save_item`], and [`RunStoreError::DuplicateId`] if another item has its id.
    /// In that case the item is not kept in memory either.
    pub async fn save_new_item(self, item: LibraryItem) -> Result<(), RunStoreError> {
        let card = item.summary_card();
        self.save_and_refresh(item, card, IfIdExists::Fail).await
    }

    /// Writes an item to the store, and returns it as saved. If the storage is full, evicts
    /// recovered runs that the user has not chosen to keep.
    async fn write_with_eviction(
        self,
        item: &LibraryItem,
        card: &LibraryCard,
        if_exists: IfIdExists,
    ) -> Result<LibraryItem, RunStoreError> {
        let store = self.get_or_open_store().await?;
        loop {
            let result = if if_exists == IfIdExists::Fail {
                store
                    .save_run(&card.id, item.file_json(), &card.to_json(), WriteMode::Add)
                    .await
                    .map(|()| item.clone())
            } else {
                self.replace_preserving_labels(&store, item, card).await
            };
            let Err(RunStoreError::QuotaExceeded) = result else { return result };
            let victim = self.cards.with_untracked(|cards| {
                let cards = cards.as_deref().unwrap_or_default();
                next_card_to_evict(cards).filter(|victim| victim.id != card.id).cloned()
            });
            let Some(victim) = victim else { return result };
            store.delete_run(&victim.id).await?;
            self.evicted_names.update(|names| names.push(victim.name.clone()));
            self.cards
                .update(|cards| cards.iter_mut().for_each(|c| c.retain(|c| c.id != victim.id)));
            self.broadcast_change(&victim.id);
        }
    }

    pub(super) async fn save_and_refresh(
        self,
        item: LibraryItem,
        card: LibraryCard,
        if_exists: IfIdExists,
    ) -> Result<(), RunStoreError> {
        let (item, saved) = match self.write_with_eviction(&item, &card, if_exists).await {
            Ok(saved) => (saved, Ok(())),
            Err(RunStoreError::DuplicateId) => return Err(RunStoreError::DuplicateId),
            Err(error) => (item, Err(error)),
        };
        self.cache_item(item.clone());
        self.inner.update_value(|inner| {
            inner.unsaved.retain(|other| other.id() != card.id);
            if saved.is_err() {
                inner.unsaved.push(item);
            }
        });
        // Reading all cards after each of many imported files would take quadratic time.
        let is_list_current = self.inner.with_value(|inner| {
            inner.refreshes_started > 0 && inner.refreshes_started == inner.last_finished_refresh
        });
        if if_exists == IfIdExists::Fail && saved.is_ok() && is_list_current {
            self.cards.update(|cards| {
                let cards = cards.get_or_insert_default();
                cards.retain(|known| known.id != card.id);
                cards.push(card.clone());
                sort_newest_first(cards);
            });
        } else {
            self.refresh_cards().await;
        }
        self.broadcast_change(&card.id);
        saved
    }
}
