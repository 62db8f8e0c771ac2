//! The saved state of runs in progress, and how interrupted runs are recovered.

use super::Library;
use crate::browser::environment::{now_rfc3339, rfc3339_in_days, seconds_since};
use crate::browser::locks;
use crate::browser::store::{Checkpoint, Store, StoreError};
use crate::page::state::{Item, name_of_load};
use fwit_messages::KeptRun;

use leptos::prelude::*;

/// Days until a recovered run is deleted, unless the user keeps it.
const STAY_DAYS: u32 = 30;

/// A run is over if its state was not saved for this time. It is saved every five seconds.
const QUIET_S: f64 = 20.0;

/// Returns when a head was saved, RFC 3339.
fn kept_at(head: &str) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Kept {
        finished_at: String,
    }
    fwit_model::json::read_file::<Kept>(head.as_bytes()).ok().map(|kept| kept.finished_at)
}

impl Library {
    /// Prepares for a new run, of which nothing is saved yet.
    pub fn begin_under_way(self) {
        self.inner.update_value(|inner| (inner.parts, inner.warned) = (0, false));
    }

    /// Saves the state of the current run.
    ///
    /// # Errors
    /// Why it could not be saved. Only the first error of a run is returned.
    pub async fn keep_under_way(self, id: &str, kept: &KeptRun) -> Result<(), StoreError> {
        let number = self.inner.try_update_value(|inner| {
            inner.parts += 1;
            inner.parts
        });
        let kept = match self.store().await {
            Ok(store) => store.keep(id, &kept.head, number.unwrap_or(1), &kept.part).await,
            Err(error) => Err(error),
        };
        let warned = self.inner.try_update_value(|inner| {
            let warned = inner.warned;
            inner.warned |= kept.is_err();
            warned
        });
        kept.or_else(|error| if warned == Some(true) { Ok(()) } else { Err(error) })
    }

    /// Restores a run from its saved state; `None` if there is none. The run is not added to the
    /// library.
    pub async fn made_whole(self, id: &str) -> Result<Option<Item>, String> {
        let store = self.store().await.map_err(|error| error.to_string())?;
        match store.under_way(id, 0).await.map_err(|error| error.to_string())? {
            Some(Checkpoint { head, parts }) => {
                let analysis = self.inner.with_value(|inner| inner.analysis.clone());
                analysis.recover(head, parts).await.map(Some)
            }
            None => Ok(None),
        }
    }

    /// Returns the saved state of a run, without its first `known` parts; `None` if there is none.
    pub async fn kept(self, id: &str, known: u32) -> Result<Option<Checkpoint>, String> {
        let store = self.store().await.map_err(|error| error.to_string())?;
        // Parts are numbered from 1.
        store.under_way(id, known.saturating_add(1)).await.map_err(|error| error.to_string())
    }

    /// Restores a run from a state that begins with the run's first second.
    pub async fn whole_of(self, kept: KeptRun) -> Result<Item, String> {
        let analysis = self.inner.with_value(|inner| inner.analysis.clone());
        analysis.recover(kept.head, vec![kept.part]).await
    }

    /// Deletes the saved state of a run that is over and saved as a whole.
    pub async fn forget_under_way(self, id: &str) {
        if let Ok(store) = self.store().await {
            // If this fails, the run is recovered at the next visit. At worst, the library has it
            // twice.
            let _ = store.forget_under_way(id).await;
        }
    }

    /// Returns the ids of runs with a saved state. Some of them may be in progress in another tab.
    pub async fn ids_under_way(self) -> Vec<String> {
        let Ok(store) = self.store().await else { return Vec::new() };
        let ids = store.ids_under_way().await.unwrap_or_default();
        if locks::held().await.is_some() { ids } else { self.long_ago(&store, ids).await }
    }

    /// Returns the runs whose state was not saved for a while. Used when the browser does not
    /// report locks of other tabs.
    async fn long_ago(self, store: &Store, ids: Vec<String>) -> Vec<String> {
        let mut old = Vec::new();
        for id in ids {
            let head = store.under_way(&id, u32::MAX).await.ok().flatten().map(|kept| kept.head);
            let kept_at = head.and_then(|head| kept_at(&head));
            if kept_at.and_then(|at| seconds_since(&at)).is_none_or(|s| s.abs() > QUIET_S) {
                old.push(id);
            }
        }
        old
    }

    /// Returns the name of the run that another tab has in progress.
    pub async fn other_tab_runs(self) -> Option<String> {
        let held = locks::held().await?;
        held.iter().find_map(|lock| name_of_load(lock).map(ToString::to_string))
    }

    /// Adds a recovered run. It is deleted after 30 days, unless the user keeps it.
    pub async fn add_recovered(self, item: Item) -> Result<(), StoreError> {
        let mut card = item.card();
        card.until = rfc3339_in_days(STAY_DAYS);
        self.put(item, card, true).await
    }

    /// Returns when a recovered run will be deleted, RFC 3339; `None` if it is kept.
    pub fn goes_at(self, id: &str) -> Option<String> {
        self.cards.with(|cards| {
            let card = cards.iter().flatten().find(|card| card.id == id)?;
            let over = card.until.as_str() <= now_rfc3339().as_str();
            Some(card.until.clone()).filter(|until| !until.is_empty() && !over)
        })
    }
}
