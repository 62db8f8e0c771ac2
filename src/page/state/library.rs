//! The state of this browser's library of runs and experiments.

use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{LocalBoxFuture, Shared};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::UserLabels;
use fwit_view_model::library::edit::{EditableFields, LibraryEdit};
use fwit_view_model::library::test_of_run;
use fwit_view_model::library::test_runs::number_new_runs;
use fwit_view_model::library::{LibraryCard, nearest_run_with_settings_hash, sort_newest_first};
use fwit_worker_protocol::{OpenedExperiment, OpenedRun, RunKey, SerializedRunCheckpoint};
use leptos::prelude::*;

use super::analysis::AnalysisWorkerClient;
use super::library_list::stored_groups;
use super::{
    ComparisonHandle, ComparisonUpdate, LibraryItem, run_id_from_lock, run_name_from_lock,
};
use crate::browser::clock::{now_rfc3339, seconds_since};
use crate::browser::locks;
use crate::browser::run_store::{
    RemovedRun, RunStore, RunStoreError, StoredCard, StoredCheckpoint, StoredRun, WriteMode,
};
use crate::browser::tab_channel::TabChannel;

/// How long deleted items can be restored. Longer than the Undo notice is shown.
const UNDO_WINDOW: Duration = Duration::from_secs(60);

/// A run counts as interrupted if its checkpoint is older than this. Checkpoints are saved every
/// five seconds.
const STALE_CHECKPOINT_AGE_S: f64 = 20.0;

/// Enough for a large sweep, so that a comparison does not read its runs twice.
const MAX_CACHED_ITEMS: usize = 256;

/// Maximum total size of the cached items' files.
const MAX_CACHE_BYTES: usize = 200_000_000;

/// Shown while another tab blocks the store.
const STORE_BLOCKED_MESSAGE: &str = "Another tab has this page open in an older version, and your runs can't be \
                       read as long as it does: close that tab, or reload it. This page then goes \
                       on by itself.";

#[derive(Clone, Copy)]
pub struct RunLibrary {
    /// The cards, newest first; `None` until they are loaded.
    pub cards: RwSignal<Option<Vec<LibraryCard>>>,
    /// Why the store is unusable, or `None` if it works.
    pub store_error: RwSignal<Option<String>>,
    /// The ids of the items that could not be stored.
    pub unsaved_ids: RwSignal<Vec<String>>,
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
            unsaved_ids: RwSignal::new(Vec::new()),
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

    /// Like the analysis client's `compare_separate_runs`, but reuses a cached result.
    pub fn compare_separate_runs(
        self,
        runs: Vec<Arc<OpenedRun>>,
        measure: Measure,
        on_update: impl Fn(ComparisonUpdate) + 'static,
    ) -> Result<ComparisonHandle, String> {
        let ids: Vec<RunKey> = runs.iter().map(|run| RunKey::from_run(run)).collect();
        let (analysis, cached) = self.inner.with_value(|inner| {
            let cached = inner
                .comparisons
                .iter()
                .find(|cached| cached.runs == ids && cached.intervals.measure == measure);
            (inner.analysis.clone(), cached.map(|cached| cached.intervals.clone()))
        });
        if let Some(cached) = cached {
            on_update(ComparisonUpdate::Intervals { intervals: cached, is_final: true });
            return Ok(analysis.noop_comparison_handle());
        }
        analysis.compare_separate_runs(runs, measure, move |update| {
            if let ComparisonUpdate::Intervals { intervals, is_final: true } = &update {
                self.inner.try_update_value(|inner| {
                    inner.comparisons.push_back(CachedComparison {
                        runs: ids.clone(),
                        intervals: intervals.clone(),
                    });
                    if inner.comparisons.len() > MAX_CACHED_ITEMS {
                        inner.comparisons.pop_front();
                    }
                });
            }
            on_update(update);
        })
    }

    /// Computes the confidence intervals of separate runs, and waits for the final result.
    ///
    /// # Errors
    /// If the worker cannot be started, or a run cannot be read.
    pub async fn compute_final_intervals(
        self,
        runs: Vec<Arc<OpenedRun>>,
        measure: Measure,
    ) -> Result<Arc<ComparisonIntervals>, String> {
        let (send, receive) = futures_channel::oneshot::channel();
        let send = std::cell::RefCell::new(Some(send));
        let _pending = self.compare_separate_runs(runs, measure, move |update| {
            let result = match update {
                ComparisonUpdate::Intervals { intervals, is_final: true } => Ok(intervals),
                ComparisonUpdate::Failed(error) => Err(error),
                ComparisonUpdate::Intervals { .. } | ComparisonUpdate::Progress(_) => return,
            };
            if let Some(send) = send.borrow_mut().take() {
                // The caller may no longer wait.
                let _ = send.send(result);
            }
        })?;
        receive
            .await
            .unwrap_or_else(|_| Err("The worker that compares runs stopped. Try again.".into()))
    }

    /// Deletes items atomically. Returns the deletion's id for [`RunLibrary::restore_deleted`].
    pub async fn delete_items(self, cards: &[LibraryCard]) -> Result<u32, String> {
        let ids: Vec<&str> = cards.iter().map(|card| card.id.as_str()).collect();
        let is_deleted = |item: &LibraryItem| ids.contains(&item.id());
        let removed = match self.get_or_open_store().await {
            Ok(store) => {
                store.remove_runs_for_undo(&ids).await.map_err(|error| error.to_string())?
            }
            // Without a store, only items in memory can be deleted.
            Err(error) => {
                let is_unsaved =
                    |id: &&str| self.inner.with_value(|i| i.unsaved.iter().any(|u| u.id() == *id));
                if !ids.iter().all(is_unsaved) {
                    return Err(error.to_string());
                }
                Vec::new()
            }
        };
        let deletion_id = self.inner.try_update_value(|inner| {
            inner.deletion_count += 1;
            let deletion_id = inner.deletion_count;
            let (unsaved, remaining) = inner.unsaved.drain(..).partition(is_deleted);
            inner.unsaved = remaining;
            inner.cache.retain(|item| !is_deleted(item));
            let ids = ids.iter().map(ToString::to_string).collect();
            inner.deleted.push_back(UndoableDeletion { id: deletion_id, ids, removed, unsaved });
            deletion_id
        });
        let deletion_id = deletion_id.unwrap_or_default();
        set_timeout(
            move || {
                self.inner.try_update_value(|inner| inner.deleted.retain(|d| d.id != deletion_id));
            },
            UNDO_WINDOW,
        );
        self.refresh_cards().await;
        ids.iter().for_each(|id| self.broadcast_change(id));
        Ok(deletion_id)
    }

    /// Restores deleted items. Returns their ids.
    pub async fn restore_deleted(self, deletion_id: u32) -> Result<Vec<String>, String> {
        let deletion = self.inner.try_update_value(|inner| {
            let index = inner.deleted.iter().position(|d| d.id == deletion_id)?;
            inner.deleted.remove(index)
        });
        let Some(deletion) = deletion.flatten() else {
            return Err("They can't be brought back any more.".into());
        };
        if !deletion.removed.is_empty() {
            let put = match self.get_or_open_store().await {
                Ok(store) => store.restore_runs(&deletion.removed).await,
                Err(error) => Err(error),
            };
            if let Err(error) = put {
                // Keep the deletion, so that the user can retry.
                self.inner.update_value(|inner| inner.deleted.push_front(deletion));
                return Err(error.to_string());
            }
        }
        self.inner.update_value(|inner| inner.unsaved.extend(deletion.unsaved));
        self.refresh_cards().await;
        deletion.ids.iter().for_each(|id| self.broadcast_change(id));
        Ok(deletion.ids)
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

    pub async fn add_recovered_run(self, item: LibraryItem) -> Result<(), RunStoreError> {
        if let LibraryItem::Run(run) = &item {
            super::own_runs::add(&run.view.file);
            super::own_runs::CleanupRecord::add(&run.view.file);
        }
        let saved = self.save_new_item(item).await;
        self.refresh_cards().await;
        saved
    }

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

    /// Saves an item. If that fails, the item stays in memory until the page closes. An item with
    /// the same id is replaced, but the user's edits of it are preserved.
    pub async fn save_item(self, item: LibraryItem) -> Result<(), RunStoreError> {
        self.save_and_refresh(item, IfIdExists::Replace).await
    }

    /// Saves a new item, like [`RunLibrary::save_item`]. It gets its number at the next refresh, so
    /// that many imported runs are numbered in the order of their starts.
    ///
    /// # Errors
    /// As [`RunLibrary::save_item`], and [`RunStoreError::DuplicateId`] if another item has its id.
    /// In that case the item is not kept in memory either.
    pub async fn save_new_item(self, item: LibraryItem) -> Result<(), RunStoreError> {
        self.save_and_refresh(item, IfIdExists::Fail).await
    }

    /// Writes an item to the store, and returns it as saved.
    async fn write_item(
        self,
        item: &LibraryItem,
        card: &LibraryCard,
        if_exists: IfIdExists,
    ) -> Result<LibraryItem, RunStoreError> {
        let store = self.get_or_open_store().await?;
        if if_exists == IfIdExists::Replace {
            return self.replace_preserving_edits(&store, item, card).await;
        }
        store.save_run(&card.id, item.file_json(), &card.to_json(), WriteMode::Add).await?;
        Ok(item.clone())
    }

    async fn save_and_refresh(
        self,
        item: LibraryItem,
        if_exists: IfIdExists,
    ) -> Result<(), RunStoreError> {
        let card = item.summary_card();
        let (item, saved) = match self.write_item(&item, &card, if_exists).await {
            Ok(saved) => (saved, Ok(())),
            Err(RunStoreError::DuplicateId) => return Err(RunStoreError::DuplicateId),
            Err(error) => (item, Err(error)),
        };
        self.cache_item(item.clone());
        self.inner.update_value(|inner| {
            inner.unsaved.retain(|other| other.id() != card.id);
            if saved.is_err() {
                inner.unsaved.push(item);
            }
        });
        // Reading all cards after each of many imported files would take quadratic time.
        let is_list_current = self.inner.with_value(|inner| {
            inner.refreshes_started > 0 && inner.refreshes_started == inner.last_finished_refresh
        });
        if if_exists == IfIdExists::Fail && saved.is_ok() && is_list_current {
            self.cards.update(|cards| {
                let cards = cards.get_or_insert_default();
                cards.retain(|known| known.id != card.id);
                cards.push(card.clone());
                sort_newest_first(cards);
            });
        } else {
            self.refresh_cards().await;
        }
        self.broadcast_change(&card.id);
        saved
    }

    /// Applies an edit in one transaction, so that two tabs never overwrite each other's changes.
    pub async fn edit_item(self, id: &str, edit: LibraryEdit) -> Result<(), LibraryEditError> {
        self.edit_items(&[id], &edit).await
    }

    /// Stops at the first item that can't be changed.
    pub async fn edit_items(
        self,
        ids: &[&str],
        edit: &LibraryEdit,
    ) -> Result<(), LibraryEditError> {
        self.ensure_cards_loaded().await;
        let mut result = Ok(());
        for id in ids {
            result = self.write_edit(id, edit).await;
            if result.is_err() {
                break;
            }
        }
        self.refresh_cards().await;
        result
    }

    /// Leaves the list of cards as it is.
    pub async fn write_edit(self, id: &str, edit: &LibraryEdit) -> Result<(), LibraryEditError> {
        let apply = |card: &LibraryCard, json: &str| {
            let mut fields = EditableFields::from_card(card);
            fields.apply(edit, &now_rfc3339()).map_err(LibraryEditError::Conflict)?;
            Ok((fields.write_to_json(json).ok_or(LibraryEditError::Nameless)?, fields))
        };
        let unsaved = self.find_unsaved(id);
        let mut edited = Err(LibraryEditError::NotFound);
        if let Some(item) = &unsaved {
            edited = apply(&item.summary_card(), item.file_json());
        } else {
            let change = |before: &StoredRun| {
                let card = LibraryCard::from_recent_json(&before.card)?;
                edited = apply(&card, &before.run);
                let (run, fields) = edited.as_ref().ok()?;
                Some(StoredRun {
                    run: run.clone(),
                    card: fields.write_to_card(card, run.len()).to_json(),
                })
            };
            self.get_or_open_store().await?.update_run(id, change).await?;
        }

        let (json, fields) = edited?;
        if let Some(item) = self.find_in_memory(id).map(|item| item.with_fields(json, fields)) {
            self.inner.update_value(|inner| {
                let copies = inner.cache.iter_mut().chain(&mut inner.unsaved);
                copies.filter(|copy| copy.id() == id).for_each(|copy| *copy = item.clone());
            });
        }
        self.broadcast_change(id);
        Ok(())
    }

    /// Replaces the stored item that has the same id.
    async fn replace_preserving_edits(
        self,
        store: &Rc<RunStore>,
        item: &LibraryItem,
        card: &LibraryCard,
    ) -> Result<LibraryItem, RunStoreError> {
        let mut written = item.clone();
        let replace = |before: &StoredRun| {
            let mut fields =
                EditableFields::from_card(&LibraryCard::from_recent_json(&before.card)?);
            fields.merge(&EditableFields::from_card(card));
            let run = fields.write_to_json(item.file_json())?;
            let card = fields.write_to_card(card.clone(), run.len()).to_json();
            written = item.clone().with_fields(run.clone(), fields);
            Some(StoredRun { run, card })
        };
        if store.update_run(&card.id, replace).await?.is_none() {
            store
                .save_run(&card.id, item.file_json(), &card.to_json(), WriteMode::Overwrite)
                .await?;
        }
        Ok(written)
    }

    fn find_unsaved(self, id: &str) -> Option<LibraryItem> {
        self.inner.with_value(|inner| inner.unsaved.iter().find(|item| item.id() == id).cloned())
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

    /// Finds another saved run with the same settings as the first of these runs. It shows how much
    /// the results vary when nothing changes.
    pub async fn find_run_with_same_settings(
        self,
        runs: &[Arc<OpenedRun>],
    ) -> Option<Arc<OpenedRun>> {
        let first = &runs.first()?.view;
        self.ensure_cards_loaded().await;
        let key = first.settings().hash();
        let others: Vec<&str> = runs.iter().map(|r| r.view.file.id.as_str()).collect();
        let id = self.cards.with_untracked(|cards| {
            nearest_run_with_settings_hash(cards.as_deref()?, key, &others, &first.file.started_at)
        })?;
        let run = self.open_run(&id).await.ok()?;
        first.settings().is_same_as(run.view.settings()).then_some(run)
    }

    /// Reloads the cards. A card written by an older fwit is rebuilt from its run.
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
        let unsaved = self.inner.with_value(|inner| {
            Vec::from_iter(inner.unsaved.iter().map(LibraryItem::summary_card))
        });
        self.unsaved_ids.set(unsaved.iter().map(|card| card.id.clone()).collect());
        cards.extend(unsaved);
        sort_newest_first(&mut cards);
        self.number_and_store(&mut cards).await;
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

    /// Other tabs compute the same numbers. If they can't be stored, the next refresh tries again.
    async fn number_and_store(self, cards: &mut [LibraryCard]) {
        let numbered = number_new_runs(cards, &stored_groups().unwrap_or_default());
        if numbered.is_empty() {
            return;
        }
        let with_number = |index: usize, stored: &str| {
            let test = numbered[index].test.clone();
            let is_waiting = |card: &LibraryCard| card.test.id == test.id && card.test.number == 0;
            let card = LibraryCard::from_json(stored).filter(is_waiting)?;
            Some(LibraryCard { test, ..card }.to_json())
        };
        let ids = Vec::from_iter(numbered.iter().map(|card| card.id.as_str()));
        if let Ok(store) = self.get_or_open_store().await {
            let _ = store.update_cards(&ids, with_number).await;
        }
    }

    /// The test that the library has the run in, or else that of its file.
    pub fn test_id_of(self, run: &RunFile) -> String {
        self.find_card(&run.id).map_or_else(|| test_of_run(run), |card| card.test).id
    }

    pub fn find_card(self, id: &str) -> Option<LibraryCard> {
        self.cards.read_untracked().iter().flatten().find(|card| card.id == id).cloned()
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

    /// Rebuilding reads every run, which takes most of a minute for a thousand.
    fn show_outdated_cards(self, stored: &[StoredCard]) {
        let cards = stored.iter().map(|card| LibraryCard::from_recent_json(&card.text));
        if self.cards.with_untracked(Option::is_none)
            && let Some(mut cards) = cards.collect::<Option<Vec<_>>>()
        {
            sort_newest_first(&mut cards);
            self.cards.set(Some(cards));
        }
    }

    async fn load_stored_cards(self) -> Result<Vec<LibraryCard>, RunStoreError> {
        let store = self.get_or_open_store().await?;
        let mut cards = Vec::new();
        let stored = store.load_cards().await?;
        let current = Vec::from_iter(stored.iter().map(|card| LibraryCard::from_json(&card.text)));
        if current.contains(&None) {
            self.show_outdated_cards(&stored);
        }
        for (StoredCard { id, text }, current) in stored.into_iter().zip(current) {
            if let Some(card) = current {
                cards.push(card);
            } else if let Some(json) = store.load_run_text(&id).await?
                && let Ok(opened) = self.parse_file_in_worker(json.clone().into_bytes()).await
            {
                let card = opened.summary_card().with_test_of_stored_card(&text);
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
        Ok(cards)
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

    pub async fn open_runs(self, ids: &[String]) -> Result<Vec<Arc<OpenedRun>>, String> {
        let mut runs = Vec::new();
        for id in ids {
            runs.push(self.open_run(id).await?);
        }
        Ok(runs)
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
    pub async fn load_json_for_export(self, id: &str) -> Result<String, String> {
        let stored = match self.get_or_open_store().await {
            Ok(store) => store.load_run_text(id).await.map_err(|error| error.to_string())?,
            Err(_) => None,
        };
        let json = match stored {
            Some(json) => json,
            None => self.load_json_preferring_memory(id).await?,
        };
        // A run's number may be only in its card.
        let fields = self.find_card(id).map(|card| EditableFields::from_card(&card));
        let json = fields.and_then(|fields| fields.write_to_json(&json)).unwrap_or(json);
        // An earlier release may have stored secrets.
        Ok(fwit_plan::secret::redact_secrets_in_json_text(&json).into())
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
}

struct CachedComparison {
    runs: Vec<RunKey>,
    intervals: Arc<ComparisonIntervals>,
}

/// Deleted items that can be restored.
struct UndoableDeletion {
    id: u32,
    ids: Vec<String>,
    removed: Vec<RemovedRun>,
    /// Items that were only in memory.
    unsaved: Vec<LibraryItem>,
}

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

/// What happens if the store already has an item with the same id.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfIdExists {
    Fail,
    /// The user's edits are preserved.
    Replace,
}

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

/// The attempt to open the store, shared by all functions that need it.
type OpenStoreFuture = Shared<LocalBoxFuture<'static, Result<Rc<RunStore>, RunStoreError>>>;

fn is_open_or_opening(opening: &OpenStoreFuture) -> bool {
    match opening.peek() {
        None => true,
        Some(Ok(store)) => !store.is_closed(),
        Some(Err(_)) => false,
    }
}
