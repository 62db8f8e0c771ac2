//! Opens the items of the library, through a cache of those that were opened last.

use std::sync::Arc;

use fwit_worker_protocol::{OpenedExperiment, OpenedRun};
use leptos::prelude::*;

use super::{RunLibrary, RunLibraryInner};
use crate::page::state::item::LibraryItem;

/// Enough for a large sweep, so that a comparison does not read its runs twice.
pub(super) const MAX_CACHED_ITEMS: usize = 256;

/// Maximum total size of the cached items' files.
const MAX_CACHE_BYTES: usize = 200_000_000;

impl RunLibrary {
    /// Returns a run of the library.
    ///
    /// # Errors
    /// When there is no run with this id, or it can't be read.
    pub async fn open_run(self, id: &str) -> Result<Arc<OpenedRun>, String> {
        match self.open_item(id).await? {
            LibraryItem::Run(run) => Ok(run),
            LibraryItem::Experiment(_) => Err(format!("“{id}” is an experiment, not a run.")),
        }
    }

    /// Returns an experiment of the library.
    pub async fn open_experiment(self, id: &str) -> Result<Arc<OpenedExperiment>, String> {
        match self.open_item(id).await? {
            LibraryItem::Experiment(experiment) => Ok(experiment),
            LibraryItem::Run(_) => Err(format!("“{id}” is a run, not an experiment.")),
        }
    }

    /// Returns a run or an experiment of the library.
    pub async fn open_item(self, id: &str) -> Result<LibraryItem, String> {
        let item = match self.find_in_memory(id) {
            Some(item) => item,
            None => {
                let json = self.load_json_preferring_memory(id).await?;
                self.parse_file_in_worker(json.into_bytes()).await?
            }
        };
        self.cache_item(item.clone());
        Ok(item)
    }

    /// Returns the text of an item's file, with the latest changes of other tabs.
    pub async fn load_json_preferring_store(self, id: &str) -> Result<String, String> {
        let stored = match self.get_or_open_store().await {
            Ok(store) => store.load_run_text(id).await.map_err(|error| error.to_string())?,
            Err(_) => None,
        };
        match stored {
            Some(json) => Ok(json),
            None => self.load_json_preferring_memory(id).await,
        }
    }

    async fn load_json_preferring_memory(self, id: &str) -> Result<String, String> {
        if let Some(item) = self.find_in_memory(id) {
            return Ok(item.file_json().to_string());
        }
        let missing = || {
            format!(
                "This browser has no run “{id}”. Runs stay in the browser that made or opened \
                 them: open its file here."
            )
        };
        let store = self.get_or_open_store().await.map_err(|error| error.to_string())?;
        store.load_run_text(id).await.map_err(|error| error.to_string())?.ok_or_else(missing)
    }

    fn find_in_memory(self, id: &str) -> Option<LibraryItem> {
        self.inner.with_value(|inner| {
            inner.cache.iter().chain(&inner.unsaved).find(|item| item.id() == id).cloned()
        })
    }

    pub(super) fn cache_item(self, item: LibraryItem) {
        self.inner.update_value(|inner| {
            inner.cache.retain(|other| other.id() != item.id());
            inner.cache.push_back(item);
            let bytes = |inner: &RunLibraryInner| {
                inner.cache.iter().map(|o| o.file_json().len()).sum::<usize>()
            };
            while inner.cache.len() > MAX_CACHED_ITEMS
                || (inner.cache.len() > 1 && bytes(inner) > MAX_CACHE_BYTES)
            {
                inner.cache.pop_front();
            }
        });
    }
}
