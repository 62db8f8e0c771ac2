//! The connection to the IndexedDB database that stores the runs.
//!
//! Related data is written in one transaction. Inside a transaction, only its own requests may be
//! awaited; otherwise it would commit early.

mod checkpoints;
mod error;
mod runs;

use std::cell::Cell;
use std::rc::Rc;

use idb::{
    Database, DatabaseEvent as _, Factory, ObjectStoreParams, Transaction, TransactionResult,
};
use wasm_bindgen::JsValue;

pub use self::checkpoints::StoredCheckpoint;
pub use self::error::RunStoreError;
pub use self::runs::{RemovedRun, StoredCard, StoredRun, WriteMode};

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
