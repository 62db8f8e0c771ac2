//! Stores the checkpoints of runs in progress. Each has a head and numbered parts.

use idb::{KeyRange, TransactionMode};
use wasm_bindgen::JsValue;

use super::error::RunStoreError;
use super::{CHECKPOINT_HEADS_STORE, CHECKPOINT_PARTS_STORE, RunStore, wait_for_commit};

/// The saved data of a run in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredCheckpoint {
    /// The latest head.
    pub head: String,
    /// The parts, in the order in which they were saved.
    pub parts: Vec<String>,
}

impl RunStore {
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
