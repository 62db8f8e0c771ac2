//! The user's changes to an item: its name, its labels, and keeping a recovered item permanently.
//! Each change is applied in one transaction, so that two tabs never overwrite each other's
//! changes.

use std::rc::Rc;
use std::sync::Arc;

use fwit_run_file::labels::UserLabels;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::run_store::{RunStore, RunStoreError, StoredRun, WriteMode};
use crate::page::state::LibraryItem;

/// Why an item was not changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LibraryEditError {
    /// Another tab has changed the labels in the meantime. These are the new ones.
    #[error("Another tab has changed tags or note meanwhile.")]
    Conflict(UserLabels),
    /// There is no item with this id.
    #[error("It is gone: another tab has deleted it.")]
    NotFound,
    /// The file has no name field to change.
    #[error("Its file has no name, so it can't be changed.")]
    Nameless,
    #[error(transparent)]
    Store(#[from] RunStoreError),
}

impl RunLibrary {
    pub async fn rename_run(self, id: &str, name: &str) -> Result<Arc<OpenedRun>, String> {
        let edit = LibraryEdit { name: Some(name.to_string()), ..LibraryEdit::default() };
        self.edit_name_or_labels(id, edit).await.map_err(|error| error.to_string())?;
        self.open_run(id).await
    }

    /// Keeps a recovered item, which would otherwise be deleted when it expires.
    pub async fn keep_recovered_item_permanently(self, id: &str) -> Result<(), LibraryEditError> {
        self.edit_name_or_labels(id, LibraryEdit::default()).await
    }

    /// Changes the name or labels of a run or experiment.
    pub async fn edit_name_or_labels(
        self,
        id: &str,
        edit: LibraryEdit,
    ) -> Result<(), LibraryEditError> {
        let mut is_missing = true;
        let mut conflict = None;
        let change = |before: &StoredRun| {
            is_missing = false;
            conflict = LibraryCard::from_json(&before.card)
                .and_then(|card| edit.conflicting_labels(&card).cloned());
            if conflict.is_some() {
                return None;
            }
            let run = edit.apply_to_run_json(&before.run)?;
            // A card from another version of fwit is rebuilt from the run later.
            let card = LibraryCard::from_json(&before.card).map_or_else(
                || before.card.clone(),
                |card| edit.apply_to_card(card, run.len()).to_json(),
            );
            Some(StoredRun { run, card })
        };
        let saved = match self.get_or_open_store().await {
            Ok(store) => store.update_run(id, change).await,
            Err(error) => Err(error),
        };
        let unsaved = self.find_unsaved(id);
        let item = match (saved, unsaved) {
            (Ok(Some(saved)), _) => {
                // Update the cached item too.
                let card = LibraryCard::from_json(&saved.card);
                self.find_cached(id).zip(card).map(|(item, card)| {
                    item.with_name_and_labels(saved.run, card.name, card.labels)
                })
            }
            (_, Some(item)) => Some(self.edit_unsaved_item(item, &edit)?),
            (Ok(None), None) => {
                return Err(match conflict {
                    Some(current) => LibraryEditError::Conflict(current),
                    None if is_missing => LibraryEditError::NotFound,
                    None => LibraryEditError::Nameless,
                });
            }
            (Err(error), None) => return Err(LibraryEditError::Store(error)),
        };
        self.inner.update_value(|inner| inner.cache.retain(|other| other.id() != id));
        if let Some(item) = item {
            self.cache_item(item);
        }
        self.refresh_cards().await;
        self.broadcast_change(id);
        Ok(())
    }

    /// Changes an item that is only in memory.
    fn edit_unsaved_item(
        self,
        item: LibraryItem,
        edit: &LibraryEdit,
    ) -> Result<LibraryItem, LibraryEditError> {
        let json = edit.apply_to_run_json(item.file_json()).ok_or(LibraryEditError::Nameless)?;
        let card = edit.apply_to_card(item.summary_card(), json.len());
        let item = item.with_name_and_labels(json, card.name, card.labels);
        self.inner.update_value(|inner| {
            inner.unsaved.retain(|other| other.id() != item.id());
            inner.unsaved.push(item.clone());
        });
        Ok(item)
    }

    /// Replaces the stored item that has the same id, preserving its name and labels.
    pub(super) async fn replace_preserving_labels(
        self,
        store: &Rc<RunStore>,
        item: &LibraryItem,
        card: &LibraryCard,
    ) -> Result<LibraryItem, RunStoreError> {
        let mut written = item.clone();
        let replace = |before: &StoredRun| {
            let mut run = item.file_json().to_string();
            let mut card = card.clone();
            if let Some(old_card) = LibraryCard::from_json(&before.card) {
                let edit = LibraryEdit::from_card(&old_card);
                if let Some(edited) = edit.apply_to_run_json(&run) {
                    run = edited;
                    let expires_at = card.expires_at.clone();
                    card = LibraryCard { expires_at, ..edit.apply_to_card(card, run.len()) };
                    let (name, labels) = (card.name.clone(), card.labels.clone());
                    written = item.clone().with_name_and_labels(run.clone(), name, labels);
                }
            }
            Some(StoredRun { run, card: card.to_json() })
        };
        let saved = store.update_run(&card.id, replace).await?;
        if saved.is_none() {
            store
                .save_run(&card.id, item.file_json(), &card.to_json(), WriteMode::Overwrite)
                .await?;
        }
        Ok(written)
    }

    fn find_cached(self, id: &str) -> Option<LibraryItem> {
        self.inner.with_value(|inner| inner.cache.iter().find(|item| item.id() == id).cloned())
    }

    fn find_unsaved(self, id: &str) -> Option<LibraryItem> {
        self.inner.with_value(|inner| inner.unsaved.iter().find(|item| item.id() == id).cloned())
    }
}
