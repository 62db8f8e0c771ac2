//! Stores the checkpoints of runs in progress.

use fwit_worker_protocol::SerializedRunCheckpoint;
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::run_store::{RunStoreError, StoredCheckpoint};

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

    /// Deletes the checkpoint of a run that has finished and been saved.
    pub async fn delete_checkpoint(self, id: &str) {
        if let Ok(store) = self.get_or_open_store().await {
            // If this fails, the run is recovered at the next visit. At worst, the library has it
            // twice.
            let _ = store.delete_checkpoint(id).await;
        }
    }
}
