//! Tells runs that were interrupted from those that another tab is still running.

use super::RunLibrary;
use crate::browser::clock::seconds_since;
use crate::browser::locks;
use crate::browser::run_store::RunStore;
use crate::page::state::{run_id_from_lock, run_name_from_lock};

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
}
