//! Loads the summary cards that list the library.

use fwit_view_model::library::{
    LibraryCard, expired_run_ids, parse_card_expiry, sort_newest_first,
};
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::clock::now_rfc3339;
use crate::browser::run_store::{RunStoreError, StoredCard, StoredRun};
use crate::page::state::item::LibraryItem;

impl RunLibrary {
    /// Reloads the cards. A card written by an older fwit is rebuilt from its run. Expired
    /// recovered runs are deleted.
    pub async fn refresh_cards(self) {
        let refresh_id = self.inner.try_update_value(|inner| {
            inner.refreshes_started += 1;
            inner.refreshes_started
        });
        let mut cards = match self.load_stored_cards().await {
            Ok(cards) => {
                self.store_error.set(None);
                cards
            }
            Err(error) => {
                self.store_error.set(Some(error.to_string()));
                Vec::new()
            }
        };
        self.inner.with_value(|inner| {
            cards.extend(inner.unsaved.iter().map(LibraryItem::summary_card));
        });
        sort_newest_first(&mut cards);
        // A refresh that started later may have finished earlier; its list is newer.
        let newer = self.inner.try_update_value(|inner| {
            let newer = refresh_id > Some(inner.last_finished_refresh);
            inner.last_finished_refresh =
                inner.last_finished_refresh.max(refresh_id.unwrap_or_default());
            newer
        });
        if newer == Some(true) {
            self.cards.set(Some(cards));
        }
    }

    pub async fn ensure_cards_loaded(self) {
        if self.cards.with_untracked(Option::is_none) {
            self.refresh_cards().await;
        }
    }

    /// Returns whether there is a run with this id, in the store or in memory.
    pub fn contains_id(self, id: &str) -> bool {
        let card =
            self.cards.with_untracked(|cards| cards.iter().flatten().any(|card| card.id == id));
        card || self.inner.with_value(|inner| inner.unsaved.iter().any(|item| item.id() == id))
    }

    async fn load_stored_cards(self) -> Result<Vec<LibraryCard>, RunStoreError> {
        let store = self.get_or_open_store().await?;
        let mut cards = Vec::new();
        for StoredCard { id, text } in store.load_cards().await? {
            if let Some(card) = LibraryCard::from_json(&text) {
                cards.push(card);
            } else if let Some(json) = store.load_run_text(&id).await?
                && let Ok(opened) = self.parse_file_in_worker(json.clone().into_bytes()).await
            {
                let card =
                    LibraryCard { expires_at: parse_card_expiry(&text), ..opened.summary_card() };
                let new = card.to_json();
                // If another tab has changed the run in the meantime, the next refresh reads it.
                let saved = store
                    .update_run(&id, |current| {
                        (current.run == json).then(|| StoredRun { run: json.clone(), card: new })
                    })
                    .await?;
                if saved.is_some() {
                    cards.push(card);
                }
            }
        }
        for id in expired_run_ids(&cards, &now_rfc3339()) {
            store.delete_run(&id).await?;
            cards.retain(|card| card.id != id);
        }
        Ok(cards)
    }
}
