//! Saves checkpoints of runs in progress, and recovers interrupted runs from them.

use fwit_worker_protocol::SerializedRunCheckpoint;
use leptos::prelude::*;

use super::RunLibrary;
use super::save::IfIdExists;
use crate::browser::environment::{now_rfc3339, rfc3339_days_from_now, seconds_since};
use crate::browser::locks;
use crate::browser::run_store::{RunStore, RunStoreError, StoredCheckpoint};
use crate::page::state::{LibraryItem, run_id_from_lock, run_name_from_lock};

/// Days until a recovered run is deleted, unless the user keeps it.
const RECOVERED_RETENTION_DAYS: u32 = 30;

/// A run counts as interrupted if its checkpoint is older than this. Checkpoints are saved every
/// five seconds.
const STALE_CHECKPOINT_AGE_S: f64 = 20.0;

/// Returns when a checkpoint's head was saved, as RFC 3339.
fn checkpoint_saved_at(head: &str) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct HeadTimestamp {
        finished_at: String,
    }
    fwit_plan::json::parse_object::<HeadTimestamp>(head.as_bytes())
        .ok()
        .map(|timestamp| timestamp.finished_at)
}

impl RunLibrary {
    /// Prepares for the checkpoints of a run, which follow its `saved_parts`.
    pub fn reset_checkpoint_counters(self, saved_parts: u32) {
        self.inner
            .update_value(|inner| (inner.checkpoint_parts, inner.warned) = (saved_parts, false));
    }

    /// Saves a checkpoint of the current run.
    ///
    /// # Errors
    /// If it cannot be saved. Only the first such error of a run is returned.
    pub async fn save_checkpoint(
        self,
        id: &str,
        checkpoint: &SerializedRunCheckpoint,
    ) -> Result<(), RunStoreError> {
        let number = self.inner.try_update_value(|inner| {
            inner.checkpoint_parts += 1;
            inner.checkpoint_parts
        });
        let checkpoint = match self.get_or_open_store().await {
            Ok(store) => {
                store
                    .save_checkpoint(id, &checkpoint.head, number.unwrap_or(1), &checkpoint.part)
                    .await
            }
            Err(error) => Err(error),
        };
        let warned = self.inner.try_update_value(|inner| {
            let warned = inner.warned;
            inner.warned |= checkpoint.is_err();
            warned
        });
        checkpoint.or_else(|error| if warned == Some(true) { Ok(()) } else { Err(error) })
    }

    /// Restores a run from its checkpoint, or returns `None` if it has none. The run is not added
    /// to the library.
    pub async fn restore_from_checkpoint(self, id: &str) -> Result<Option<LibraryItem>, String> {
        let store = self.get_or_open_store().await.map_err(|error| error.to_string())?;
        match store.load_checkpoint(id, 0).await.map_err(|error| error.to_string())? {
            Some(StoredCheckpoint { head, parts }) => {
                let analysis = self.analysis_client();
                analysis.recover_from_checkpoint(head, parts).await.map(Some)
            }
            None => Ok(None),
        }
    }

    /// Returns a run's checkpoint without its first `parts_to_skip` parts, or `None` if it has
    /// none.
    pub async fn load_checkpoint(
        self,
        id: &str,
        parts_to_skip: u32,
    ) -> Result<Option<StoredCheckpoint>, String> {
        let store = self.get_or_open_store().await.map_err(|error| error.to_string())?;
        // Parts are numbered from 1.
        store
            .load_checkpoint(id, parts_to_skip.saturating_add(1))
            .await
            .map_err(|error| error.to_string())
    }

    /// Builds a run from a checkpoint that covers it from its first second.
    pub async fn build_run_from_full_checkpoint(
        self,
        checkpoint: SerializedRunCheckpoint,
    ) -> Result<LibraryItem, String> {
        let analysis = self.analysis_client();
        analysis.recover_from_checkpoint(checkpoint.head, vec![checkpoint.part]).await
    }

    /// Deletes the checkpoint of a run that has finished and been saved.
    pub async fn delete_checkpoint(self, id: &str) {
        if let Ok(store) = self.get_or_open_store().await {
            // If this fails, the run is recovered at the next visit. At worst, the library has it
            // twice.
            let _ = store.delete_checkpoint(id).await;
        }
    }

    /// Returns the ids of runs that have a checkpoint. Some may still be in progress in another
    /// tab.
    pub async fn run_ids_with_checkpoint(self) -> Vec<String> {
        let Ok(store) = self.get_or_open_store().await else { return Vec::new() };
        let ids = store.checkpoint_ids().await.unwrap_or_default();
        if locks::held_lock_names().await.is_some() {
            ids
        } else {
            self.stale_checkpoint_ids(&store, ids).await
        }
    }

    /// Returns the ids whose checkpoints are stale. Used when the browser does not report other
    /// tabs' locks.
    async fn stale_checkpoint_ids(self, store: &RunStore, ids: Vec<String>) -> Vec<String> {
        let mut stale = Vec::new();
        for id in ids {
            let head = store
                .load_checkpoint(&id, u32::MAX)
                .await
                .ok()
                .flatten()
                .map(|checkpoint| checkpoint.head);
            let saved_at = head.and_then(|head| checkpoint_saved_at(&head));
            if saved_at
                .and_then(|at| seconds_since(&at))
                .is_none_or(|s| s.abs() > STALE_CHECKPOINT_AGE_S)
            {
                stale.push(id);
            }
        }
        stale
    }

    /// Returns the name of the run that another tab has in progress. `is_own` recognises the ids of
    /// this tab's runs, whose locks the browser releases only some time after their end.
    pub async fn run_name_in_other_tab(self, is_own: impl Fn(&str) -> bool) -> Option<String> {
        let held = locks::held_lock_names().await?;
        if held.iter().filter_map(|lock| run_id_from_lock(lock)).all(is_own) {
            return None;
        }
        held.iter().find_map(|lock| run_name_from_lock(lock).map(ToString::to_string))
    }

    /// Adds a recovered run. It is deleted after 30 days, unless the user keeps it.
    pub async fn add_recovered_run(self, item: LibraryItem) -> Result<(), RunStoreError> {
        let mut card = item.summary_card();
        card.expires_at = rfc3339_days_from_now(RECOVERED_RETENTION_DAYS);
        self.save_and_refresh(item, card, IfIdExists::Fail).await
    }

    /// Returns when a recovered run will be deleted, RFC 3339; `None` if it is kept.
    pub fn recovered_run_expiry(self, id: &str) -> Option<String> {
        self.cards.with(|cards| {
            let card = cards.iter().flatten().find(|card| card.id == id)?;
            let is_expired = card.expires_at.as_str() <= now_rfc3339().as_str();
            Some(card.expires_at.clone()).filter(|until| !until.is_empty() && !is_expired)
        })
    }
}
