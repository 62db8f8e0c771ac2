//! This browser's saved runs and experiments: the list of cards, the store behind it, and a cache
//! of recently opened items.

mod checkpoints;
mod comparisons;
mod deleted;
pub(super) mod edit;
mod save;

use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::{LocalBoxFuture, Shared};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_view_model::library::{
    LibraryCard, expired_run_ids, parse_card_expiry, sort_newest_first,
};
use fwit_worker_protocol::{OpenedExperiment, OpenedRun, RunKey};
use leptos::prelude::*;

use self::deleted::UndoableDeletion;
use super::analysis::AnalysisWorkerClient;
use super::item::LibraryItem;
use crate::browser::environment::now_rfc3339;
use crate::browser::run_store::{RunStore, RunStoreError, StoredRun};
use crate::browser::tab_channel::TabChannel;

/// Enough for a large sweep, so that a comparison does not read its runs twice.
const MAX_CACHED_ITEMS: usize = 256;

/// Maximum total size of the cached items' files.
const MAX_CACHE_BYTES: usize = 200_000_000;

/// Shown while another tab blocks the store.
const STORE_BLOCKED_MESSAGE: &str = "Another tab has this page open in an older version, and your runs can't be \
                       read as long as it does: close that tab, or reload it. This page then goes \
                       on by itself.";

fn is_open_or_opening(opening: &OpenStoreFuture) -> bool {
    match opening.peek() {
        None => true,
        Some(Ok(store)) => !store.is_closed(),
        Some(Err(_)) => false,
    }
}

#[derive(Clone, Copy)]
pub struct RunLibrary {
    /// The cards, newest first; `None` until they are loaded.
    pub cards: RwSignal<Option<Vec<LibraryCard>>>,
    /// Why the store is unusable, or `None` if it works.
    pub store_error: RwSignal<Option<String>>,
    /// Names of recovered runs that were deleted to free space.
    pub evicted_names: RwSignal<Vec<String>>,
    inner: StoredValue<RunLibraryInner, LocalStorage>,
}

/// The attempt to open the store, shared by all functions that need it.
type OpenStoreFuture = Shared<LocalBoxFuture<'static, Result<Rc<RunStore>, RunStoreError>>>;

#[derive(Default)]
struct RunLibraryInner {
    store: Option<OpenStoreFuture>,
    analysis: AnalysisWorkerClient,
    /// Cache of opened items, least recently used first.
    cache: VecDeque<LibraryItem>,
    /// Items that could not be saved. They stay in memory until the page closes.
    unsaved: Vec<LibraryItem>,
    /// The last comparisons of separate runs, with the keys of their runs.
    comparisons: VecDeque<(Vec<RunKey>, Arc<ComparisonIntervals>)>,
    /// Sends the ids of changed items to the other tabs.
    channel: Option<TabChannel>,
    /// Deleted items that can still be restored.
    deleted: VecDeque<UndoableDeletion>,
    deletion_count: u32,
    /// The number of refreshes started, and the number of the latest one that has finished.
    refreshes_started: u32,
    last_finished_refresh: u32,
    /// Number of checkpoint parts saved for the current run.
    checkpoint_parts: u32,
    /// Whether the user was warned that the current run can't be saved.
    warned: bool,
}

impl RunLibrary {
    /// Does not read anything yet.
    pub fn new() -> RunLibrary {
        RunLibrary {
            cards: RwSignal::new(None),
            store_error: RwSignal::new(None),
            evicted_names: RwSignal::new(Vec::new()),
            inner: StoredValue::new_local(RunLibraryInner::default()),
        }
    }

    /// Starts listening for changes made by other tabs.
    pub fn listen_to_other_tabs(self) {
        let channel = TabChannel::open("fwit-library", move |id| {
            self.inner.update_value(|inner| inner.cache.retain(|item| item.id() != id));
            leptos::task::spawn_local(self.refresh_cards());
        });
        self.inner.update_value(|inner| inner.channel = channel);
    }

    /// Notifies the other tabs that an item has changed.
    fn broadcast_change(self, item_id: &str) {
        self.inner.with_value(|inner| {
            if let Some(channel) = &inner.channel {
                channel.post(item_id);
            }
        });
    }

    async fn get_or_open_store(self) -> Result<Rc<RunStore>, RunStoreError> {
        let opening = self.inner.try_update_value(|inner| match &inner.store {
            Some(opening) if is_open_or_opening(opening) => opening.clone(),
            _ => {
                let opening = self.open_store().boxed_local().shared();
                inner.store = Some(opening.clone());
                opening
            }
        });
        match opening {
            Some(opening) => opening.await,
            None => Err(RunStoreError::Failed("the page closes".into())),
        }
    }

    async fn open_store(self) -> Result<Rc<RunStore>, RunStoreError> {
        RunStore::open(move || self.store_error.set(Some(STORE_BLOCKED_MESSAGE.into())))
            .await
            .map(Rc::new)
    }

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

    async fn load_stored_cards(self) -> Result<Vec<LibraryCard>, RunStoreError> {
        let store = self.get_or_open_store().await?;
        let mut cards = Vec::new();
        for (id, text) in store.load_cards().await? {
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

    pub fn analysis_client(self) -> AnalysisWorkerClient {
        self.inner.with_value(|inner| inner.analysis.clone())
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

    /// Parses a file in the analysis worker.
    pub async fn parse_file_in_worker(self, bytes: Vec<u8>) -> Result<LibraryItem, String> {
        self.analysis_client().open_file(bytes).await
    }

    /// See [`AnalysisWorkerClient::join_parts`].
    pub async fn join_parts(self, files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
        self.analysis_client().join_parts(files).await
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

    fn cache_item(self, item: LibraryItem) {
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
