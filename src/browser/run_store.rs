//! The connection to the IndexedDB database that stores the runs.
//!
//! Related data is written in one transaction. Inside a transaction, only its own requests may be
//! awaited; otherwise it would commit early.

use std::cell::Cell;
use std::rc::Rc;

use idb::{
    Database, DatabaseEvent as _, Factory, KeyRange, ObjectStoreParams, Transaction,
    TransactionMode, TransactionResult,
};
use wasm_bindgen::{JsCast, JsValue};

const DATABASE_NAME: &str = "fwit";
const SCHEMA_VERSION: u32 = 2;
const RUNS_STORE: &str = "runs";
const CARDS_STORE: &str = "cards";
/// Heads of runs in progress, by id.
const CHECKPOINT_HEADS_STORE: &str = "under_way";
/// Parts of runs in progress, by id and number: `id/000001`.
const CHECKPOINT_PARTS_STORE: &str = "under_way_parts";

/// The open store. Dropping it closes it.
#[derive(Debug)]
pub struct RunStore {
    database: Database,
    closed: Rc<Cell<bool>>,
}

impl Drop for RunStore {
    fn drop(&mut self) {
        self.database.close();
    }
}

impl RunStore {
    /// Opens or creates the store. If another tab has an older version open, this calls
    /// `on_blocked` and waits until that tab closes it.
    ///
    /// # Errors
    /// If the page has no IndexedDB, or the database has a newer version.
    pub async fn open(on_blocked: impl FnOnce() + 'static) -> Result<RunStore, RunStoreError> {
        let unavailable = |error: idb::Error| match RunStoreError::from(error) {
            RunStoreError::Failed(text) => RunStoreError::Unavailable(text),
            other => other,
        };
        let mut request = Factory::new()
            .and_then(|f| f.open(DATABASE_NAME, Some(SCHEMA_VERSION)))
            .map_err(unavailable)?;
        request.on_upgrade_needed(|event| {
            if let Ok(database) = event.database() {
                create_missing_stores(&database);
            }
        });
        request.on_blocked(|_| on_blocked());
        let mut database = request.await.map_err(unavailable)?;
        let closed = Rc::new(Cell::new(false));
        // Another tab has a newer fwit. Close the store so that the tab can upgrade it.
        let close = closed.clone();
        database.on_version_change(move |event| {
            close.set(true);
            if let Ok(database) = event.database() {
                database.close();
            }
        });
        // The browser closes the store when the user deletes the page's data.
        let close = closed.clone();
        database.on_close(move |_| close.set(true));
        Ok(RunStore { database, closed })
    }

    /// Returns whether the store was closed, by the browser or to let another tab upgrade it. If
    /// so, it must be reopened.
    pub fn is_closed(&self) -> bool {
        self.closed.get()
    }

    /// Returns the text of a run's file; `None` when there is no such run.
    pub async fn load_run_text(&self, id: &str) -> Result<Option<String>, RunStoreError> {
        let transaction = self.database.transaction(&[RUNS_STORE], TransactionMode::ReadOnly)?;
        let value = transaction.object_store(RUNS_STORE)?.get(JsValue::from_str(id))?.await?;
        Ok(value.and_then(|v| v.as_string()))
    }

    /// Returns the cards of all runs, in no particular order.
    pub async fn load_cards(&self) -> Result<Vec<StoredCard>, RunStoreError> {
        let transaction = self.database.transaction(&[CARDS_STORE], TransactionMode::ReadOnly)?;
        let store = transaction.object_store(CARDS_STORE)?;
        let keys = store.get_all_keys(None, None)?;
        let values = store.get_all(None, None)?;
        let keys = keys.await?;
        let values = values.await?;
        let text =
            |v: &JsValue| v.dyn_ref::<js_sys::JsString>().map(String::from).unwrap_or_default();
        let cards = keys.iter().zip(&values);
        Ok(cards.map(|(key, value)| StoredCard { id: text(key), text: text(value) }).collect())
    }

    /// Saves a run's file text and card.
    ///
    /// # Errors
    /// [`RunStoreError::QuotaExceeded`] if the storage is full, [`RunStoreError::DuplicateId`] if
    /// the id of a new run exists.
    pub async fn save_run(
        &self,
        id: &str,
        run: &str,
        card: &str,
        mode: WriteMode,
    ) -> Result<(), RunStoreError> {
        let transaction =
            self.database.transaction(&[RUNS_STORE, CARDS_STORE], TransactionMode::ReadWrite)?;
        let key = JsValue::from_str(id);
        let runs = transaction.object_store(RUNS_STORE)?;
        let run = JsValue::from_str(run);
        if mode == WriteMode::Add {
            // Awaited at once, because the transaction ends if the id exists.
            runs.add(&run, Some(&key))?.await?;
        } else {
            runs.put(&run, Some(&key))?.await?;
        }
        let card =
            transaction.object_store(CARDS_STORE)?.put(&JsValue::from_str(card), Some(&key))?;
        card.await?;
        wait_for_commit(transaction).await
    }

    /// Updates a run in one transaction, so that other tabs cannot interfere. Returns the new data,
    /// or `None` if there is no such run or `change` returned `None`.
    pub async fn update_run(
        &self,
        id: &str,
        change: impl FnOnce(&StoredRun) -> Option<StoredRun>,
    ) -> Result<Option<StoredRun>, RunStoreError> {
        let transaction =
            self.database.transaction(&[RUNS_STORE, CARDS_STORE], TransactionMode::ReadWrite)?;
        let key = JsValue::from_str(id);
        let runs = transaction.object_store(RUNS_STORE)?;
        let cards = transaction.object_store(CARDS_STORE)?;
        let run = runs.get(key.clone())?;
        let card = cards.get(key.clone())?;
        let text = |value: Option<JsValue>| value.and_then(|value| value.as_string());
        let run = text(run.await?);
        let card = text(card.await?);
        let Some(run) = run else { return Ok(None) };
        let before = StoredRun { run, card: card.unwrap_or_default() };
        let Some(after) = change(&before) else { return Ok(None) };
        if after.run != before.run {
            runs.put(&JsValue::from_str(&after.run), Some(&key))?.await?;
        }
        cards.put(&JsValue::from_str(&after.card), Some(&key))?.await?;
        wait_for_commit(transaction).await?;
        Ok(Some(after))
    }

    /// Updates the cards with these ids in one transaction. `change` gets the index of an id and
    /// the text of its card, and returns `None` to leave that as it is.
    pub async fn update_cards(
        &self,
        ids: &[&str],
        change: impl Fn(usize, &str) -> Option<String>,
    ) -> Result<(), RunStoreError> {
        let transaction = self.database.transaction(&[CARDS_STORE], TransactionMode::ReadWrite)?;
        let cards = transaction.object_store(CARDS_STORE)?;
        for (index, id) in ids.iter().enumerate() {
            let key = JsValue::from_str(id);
            let before = cards.get(key.clone())?.await?.and_then(|card| card.as_string());
            if let Some(after) = before.and_then(|card| change(index, &card)) {
                cards.put(&JsValue::from_str(&after), Some(&key))?.await?;
            }
        }
        wait_for_commit(transaction).await
    }

    /// Removes runs atomically and returns them for [`Self::restore_runs`]. Unknown ids are
    /// ignored.
    pub async fn remove_runs_for_undo(
        &self,
        ids: &[&str],
    ) -> Result<Vec<RemovedRun>, RunStoreError> {
        let transaction =
            self.database.transaction(&[RUNS_STORE, CARDS_STORE], TransactionMode::ReadWrite)?;
        let runs = transaction.object_store(RUNS_STORE)?;
        let cards = transaction.object_store(CARDS_STORE)?;
        let mut removed = Vec::new();
        for id in ids {
            let key = JsValue::from_str(id);
            let run = runs.get(key.clone())?;
            let card = cards.get(key.clone())?;
            let run = run.await?;
            let card = card.await?;
            runs.delete(key.clone())?.await?;
            cards.delete(key.clone())?.await?;
            if let (Some(run), Some(card)) = (run, card) {
                removed.push(RemovedRun { key, run, card });
            }
        }
        wait_for_commit(transaction).await?;
        Ok(removed)
    }

    /// Restores removed runs atomically. If an id is in use again, the newer data is kept.
    pub async fn restore_runs(&self, removed: &[RemovedRun]) -> Result<(), RunStoreError> {
        let transaction =
            self.database.transaction(&[RUNS_STORE, CARDS_STORE], TransactionMode::ReadWrite)?;
        let runs = transaction.object_store(RUNS_STORE)?;
        let cards = transaction.object_store(CARDS_STORE)?;
        for RemovedRun { key, run, card } in removed {
            if runs.get(key.clone())?.await?.is_none() {
                runs.put(run, Some(key))?.await?;
                cards.put(card, Some(key))?.await?;
            }
        }
        wait_for_commit(transaction).await
    }

    /// Checkpoints a run in progress: replaces its head and adds one part.
    pub async fn save_checkpoint(
        &self,
        id: &str,
        head: &str,
        part_number: u32,
        part: &str,
    ) -> Result<(), RunStoreError> {
        let transaction = self.database.transaction(
            &[CHECKPOINT_HEADS_STORE, CHECKPOINT_PARTS_STORE],
            TransactionMode::ReadWrite,
        )?;
        let key = JsValue::from_str(id);
        let key_of_part = JsValue::from_str(&part_key(id, part_number));
        let head = transaction
            .object_store(CHECKPOINT_HEADS_STORE)?
            .put(&JsValue::from_str(head), Some(&key))?;
        let part = transaction
            .object_store(CHECKPOINT_PARTS_STORE)?
            .put(&JsValue::from_str(part), Some(&key_of_part))?;
        head.await?;
        part.await?;
        wait_for_commit(transaction).await
    }

    /// Returns the ids of all runs that have a checkpoint.
    pub async fn checkpoint_ids(&self) -> Result<Vec<String>, RunStoreError> {
        let transaction =
            self.database.transaction(&[CHECKPOINT_HEADS_STORE], TransactionMode::ReadOnly)?;
        let keys =
            transaction.object_store(CHECKPOINT_HEADS_STORE)?.get_all_keys(None, None)?.await?;
        Ok(keys.iter().filter_map(JsValue::as_string).collect())
    }

    /// Returns a run's checkpoint with the parts from number `first_part` on, or `None` if it has
    /// no checkpoint.
    pub async fn load_checkpoint(
        &self,
        id: &str,
        first_part: u32,
    ) -> Result<Option<StoredCheckpoint>, RunStoreError> {
        let transaction = self.database.transaction(
            &[CHECKPOINT_HEADS_STORE, CHECKPOINT_PARTS_STORE],
            TransactionMode::ReadOnly,
        )?;
        let head = transaction.object_store(CHECKPOINT_HEADS_STORE)?.get(JsValue::from_str(id))?;
        let parts = transaction
            .object_store(CHECKPOINT_PARTS_STORE)?
            .get_all(Some(checkpoint_parts_key_range(id, first_part)?.into()), None)?;
        let head = head.await?;
        let parts = parts.await?;
        let parts = parts.iter().filter_map(JsValue::as_string).collect();
        let head = head.and_then(|head| head.as_string());
        Ok(head.map(|head| StoredCheckpoint { head, parts }))
    }

    pub async fn delete_checkpoint(&self, id: &str) -> Result<(), RunStoreError> {
        let transaction = self.database.transaction(
            &[CHECKPOINT_HEADS_STORE, CHECKPOINT_PARTS_STORE],
            TransactionMode::ReadWrite,
        )?;
        let head =
            transaction.object_store(CHECKPOINT_HEADS_STORE)?.delete(JsValue::from_str(id))?;
        let parts = transaction
            .object_store(CHECKPOINT_PARTS_STORE)?
            .delete(checkpoint_parts_key_range(id, 0)?)?;
        head.await?;
        parts.await?;
        wait_for_commit(transaction).await
    }
}

async fn wait_for_commit(transaction: Transaction) -> Result<(), RunStoreError> {
    // Awaiting consumes the transaction, which has the reason for an abort.
    let handle = JsValue::from(transaction);
    if Transaction::try_from(handle.clone())?.await? == TransactionResult::Committed {
        return Ok(());
    }
    Err(match Transaction::try_from(handle)?.error() {
        // Chromium aborts the transaction at the commit when the quota is used up.
        Some(error) if error.name() == "QuotaExceededError" => RunStoreError::QuotaExceeded,
        Some(error) => RunStoreError::Failed(error.message()),
        None => RunStoreError::Failed("the transaction was aborted".into()),
    })
}

fn create_missing_stores(database: &Database) {
    let existing = database.store_names();
    for name in [RUNS_STORE, CARDS_STORE, CHECKPOINT_HEADS_STORE, CHECKPOINT_PARTS_STORE] {
        if !existing.iter().any(|known| known == name) {
            // If it can't be created, every later transaction fails with an error.
            let _ = database.create_object_store(name, ObjectStoreParams::new());
        }
    }
}

/// Why the store of runs has failed, in words for the user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunStoreError {
    /// The page has no IndexedDB.
    #[error(
        "This browser keeps no data for the page (private mode, or blocked): runs last until the \
         page closes. Save them as files. ({0})"
    )]
    Unavailable(String),
    /// There is already a run with this id.
    #[error("There is another run of this id.")]
    DuplicateId,
    /// Another tab has upgraded the store for a newer fwit.
    #[error(
        "Another tab has a newer fwit, which has changed how runs are kept: reload this page to \
         see them."
    )]
    NewerSchema,
    #[error(
        "The browser has no storage space left for this run: save it as a file, then delete old \
         runs from the library."
    )]
    QuotaExceeded,
    /// Anything else.
    #[error("The browser's store failed: {0}.")]
    Failed(String),
}

/// `idb` has no variants for the browser's exceptions, so they are recognised by their names.
impl From<idb::Error> for RunStoreError {
    fn from(error: idb::Error) -> RunStoreError {
        let text = error.to_string();
        // Only the debug text always has the name of the browser's exception.
        if format!("{text}{error:?}").contains("QuotaExceeded") {
            RunStoreError::QuotaExceeded
        } else if text.contains("ConstraintError") {
            RunStoreError::DuplicateId
        } else if text.contains("VersionError") {
            RunStoreError::NewerSchema
        } else {
            RunStoreError::Failed(text)
        }
    }
}

/// A stored run: the text of its file, and its summary card.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRun {
    pub run: String,
    pub card: String,
}

/// The text of a run's summary card, which may be from another version of fwit.
#[derive(Clone, Debug)]
pub struct StoredCard {
    pub id: String,
    pub text: String,
}

/// A run that was removed from the store and can be restored. Its data stays in JavaScript values
/// and is not copied into WebAssembly memory.
#[derive(Clone, Debug)]
pub struct RemovedRun {
    key: JsValue,
    run: JsValue,
    card: JsValue,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteMode {
    /// Fails if the id exists.
    Add,
    Overwrite,
}

/// The saved data of a run in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredCheckpoint {
    /// The latest head.
    pub head: String,
    /// The parts, in the order in which they were saved.
    pub parts: Vec<String>,
}

/// The number is padded, so that the keys sort in the order of the parts.
fn part_key(id: &str, number: u32) -> String {
    format!("{id}/{number:06}")
}

/// Returns the key range of a run's checkpoint parts, from number `first_part` on.
fn checkpoint_parts_key_range(id: &str, first_part: u32) -> Result<KeyRange, RunStoreError> {
    // "0" is the character after "/".
    let from = part_key(id, first_part);
    let to = format!("{id}0");
    Ok(KeyRange::bound(&from.into(), &to.into(), None, Some(true))?)
}
