//! Stores finished runs. Each id has the text of the run file, and a small summary card for lists.

use idb::TransactionMode;
use wasm_bindgen::{JsCast, JsValue};

use super::error::RunStoreError;
use super::{CARDS_STORE, RUNS_STORE, RunStore, wait_for_commit};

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

impl RunStore {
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

    pub async fn delete_run(&self, id: &str) -> Result<(), RunStoreError> {
        let transaction =
            self.database.transaction(&[RUNS_STORE, CARDS_STORE], TransactionMode::ReadWrite)?;
        let key = JsValue::from_str(id);
        let run = transaction.object_store(RUNS_STORE)?.delete(key.clone())?;
        let card = transaction.object_store(CARDS_STORE)?.delete(key)?;
        run.await?;
        card.await?;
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
}
