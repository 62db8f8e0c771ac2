//! The state of this browser's library of runs and experiments. Each of its tasks has a module.

mod cards;
mod checkpoints;
mod comparisons;
mod control_run;
mod deleted;
pub(super) mod edit;
mod interrupted;
mod open;
mod recovered;
mod save;
mod store;
mod tabs;

use std::collections::VecDeque;

use fwit_view_model::library::LibraryCard;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use self::comparisons::CachedComparison;
use self::deleted::UndoableDeletion;
use self::store::OpenStoreFuture;
use super::analysis::AnalysisWorkerClient;
use super::item::LibraryItem;
use crate::browser::tab_channel::TabChannel;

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

#[derive(Default)]
struct RunLibraryInner {
    store: Option<OpenStoreFuture>,
    analysis: AnalysisWorkerClient,
    /// Cache of opened items, least recently used first.
    cache: VecDeque<LibraryItem>,
    /// Items that could not be saved. They stay in memory until the page closes.
    unsaved: Vec<LibraryItem>,
    /// The last comparisons of separate runs.
    comparisons: VecDeque<CachedComparison>,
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

    pub fn analysis_client(self) -> AnalysisWorkerClient {
        self.inner.with_value(|inner| inner.analysis.clone())
    }

    /// Parses a file in the analysis worker.
    pub async fn parse_file_in_worker(self, bytes: Vec<u8>) -> Result<LibraryItem, String> {
        self.analysis_client().open_file(bytes).await
    }

    /// See [`AnalysisWorkerClient::join_parts`].
    pub async fn join_parts(self, files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
        self.analysis_client().join_parts(files).await
    }
}
