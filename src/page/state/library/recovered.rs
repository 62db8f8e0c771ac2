//! Runs that were recovered from a checkpoint. They are kept for a limited time.

use fwit_worker_protocol::SerializedRunCheckpoint;
use leptos::prelude::*;

use super::RunLibrary;
use super::save::IfIdExists;
use crate::browser::clock::{now_rfc3339, rfc3339_days_from_now};
use crate::browser::run_store::{RunStoreError, StoredCheckpoint};
use crate::page::state::LibraryItem;

/// Days until a recovered run is deleted, unless the user keeps it.
const RECOVERED_RETENTION_DAYS: u32 = 30;

impl RunLibrary {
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

    /// Builds a run from a checkpoint that covers it from its first second.
    pub async fn build_run_from_full_checkpoint(
        self,
        checkpoint: SerializedRunCheckpoint,
    ) -> Result<LibraryItem, String> {
        let analysis = self.analysis_client();
        analysis.recover_from_checkpoint(checkpoint.head, vec![checkpoint.part]).await
    }

    /// The run is deleted after [`RECOVERED_RETENTION_DAYS`], unless the user keeps it.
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
