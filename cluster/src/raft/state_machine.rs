//! openraft's state machine: applies committed entries to the [`ReplicatedState`].
//!
//! The state is in memory. On disk, it is the last snapshot plus the log after it.

use std::io::{self, Cursor, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use openraft::storage::{RaftStateMachine, Snapshot};
use openraft::{
    AnyError, BasicNode, Entry, EntryPayload, LogId, OptionalSend, RaftSnapshotBuilder,
    SnapshotMeta, StorageError, StorageIOError, StoredMembership,
};
use serde::{Deserialize, Serialize};
use tokio::sync::broadcast;

use super::read_lag::ReadLag;
use super::state::{ReplicatedState, WriteCommand};
use super::{BatchOutcomes, NodeId, TypeConfig};

/// How many events a slow subscriber may be behind before it is disconnected.
const MAX_SUBSCRIBER_LAG_EVENTS: usize = 16_384;

type StorageResult<T> = Result<T, StorageError<NodeId>>;

/// An event as subscribers of this node get it.
#[derive(Debug, Clone)]
pub(crate) struct PublishedEvent {
    /// The topic under which it was published.
    pub topic: Arc<str>,
    /// Its data: JSON text.
    pub data: Arc<str>,
    /// When this node dispatched it.
    pub dispatched_at: chrono::DateTime<chrono::Utc>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct AppliedState {
    last: Option<LogId<NodeId>>,
    membership: StoredMembership<NodeId, BasicNode>,
    state: ReplicatedState,
}

#[derive(Debug, Default)]
struct AppliedStateWithBacklogSize {
    applied: AppliedState,
    /// Bytes and entries applied since the last snapshot.
    backlog: LogBacklogSize,
}

/// What was applied since the last snapshot. A restart has to replay it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LogBacklogSize {
    /// Log entries.
    pub entries: u64,
    /// Approximate size of their commands, in bytes.
    pub bytes: usize,
}

/// The state machine of one node; clones share the state.
#[derive(Debug, Clone)]
pub(crate) struct StateMachine {
    data: Arc<RwLock<AppliedStateWithBacklogSize>>,
    snapshot_file: SnapshotFile,
    events: broadcast::Sender<PublishedEvent>,
    /// With the ID of this node. It is locked only while `data` is.
    read_lag: Option<(NodeId, Arc<Mutex<ReadLag<ReplicatedState>>>)>,
}

impl StateMachine {
    /// Opens the last snapshot in `folder`, or starts with an empty state.
    ///
    /// # Errors
    /// When there is a snapshot that cannot be read or does not decode.
    pub fn open(folder: &Path) -> Result<Self, SnapshotError> {
        let snapshot_file = SnapshotFile::in_folder(folder);
        let applied = match snapshot_file.read_blocking()? {
            Some(bytes) => postcard::from_bytes(&bytes)?,
            None => AppliedState::default(),
        };
        let (events, _) = broadcast::channel(MAX_SUBSCRIBER_LAG_EVENTS);
        let inner = AppliedStateWithBacklogSize { applied, backlog: LogBacklogSize::default() };
        Ok(Self { data: Arc::new(RwLock::new(inner)), snapshot_file, events, read_lag: None })
    }

    /// While the node `id` follows, its reads see the state of `lag` ago.
    pub fn with_read_lag(self, id: NodeId, lag: Duration) -> Self {
        let read_lag = (!lag.is_zero()).then(|| (id, Arc::new(Mutex::new(ReadLag::new(lag)))));
        Self { read_lag, ..self }
    }

    /// The events that this node applies from now on.
    pub fn subscribe_to_events(&self) -> broadcast::Receiver<PublishedEvent> {
        self.events.subscribe()
    }

    /// The state as this node has applied it, O(1).
    pub fn clone_state(&self) -> ReplicatedState {
        self.read_lock().applied.state.clone()
    }

    /// Reads from the state without copying it. `read_state` must be fast, because writes wait for
    /// it.
    pub fn with_state<T>(&self, read_state: impl FnOnce(&ReplicatedState) -> T) -> T {
        let data = self.read_lock();
        let lag = self.read_lag.as_ref().and_then(|(_, lag)| lag.lock().ok());
        let earlier = lag.as_ref().and_then(|lag| lag.visible_state(Instant::now()));
        read_state(earlier.unwrap_or(&data.applied.state))
    }

    /// What a restart would have to replay without a new snapshot.
    pub fn log_backlog_size(&self) -> LogBacklogSize {
        self.read_lock().backlog
    }

    // A poisoned lock means a panic while entries were applied, so the state may contain half a
    // batch. But openraft has stopped then, so nothing more is acknowledged from this state.
    fn read_lock(&self) -> RwLockReadGuard<'_, AppliedStateWithBacklogSize> {
        self.data.read().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn write_lock(&self) -> RwLockWriteGuard<'_, AppliedStateWithBacklogSize> {
        self.data.write().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn apply_entry(
        &self,
        inner: &mut AppliedStateWithBacklogSize,
        entry: Entry<TypeConfig>,
    ) -> BatchOutcomes {
        if let Some((id, lag)) = &self.read_lag
            && let Ok(mut lag) = lag.lock()
        {
            let is_leading = entry.log_id.leader_id.node_id == *id;
            lag.record_change(&inner.applied.state, is_leading, Instant::now());
        }
        inner.applied.last = Some(entry.log_id);
        inner.backlog.entries += 1;
        match entry.payload {
            EntryPayload::Blank => BatchOutcomes(Vec::new()),
            EntryPayload::Membership(membership) => {
                inner.applied.membership = StoredMembership::new(Some(entry.log_id), membership);
                BatchOutcomes(Vec::new())
            }
            EntryPayload::Normal(batch) => {
                inner.backlog.bytes +=
                    batch.0.iter().map(WriteCommand::approximate_bytes).sum::<usize>();
                BatchOutcomes(
                    batch.0.iter().map(|command| self.apply_command(inner, command)).collect(),
                )
            }
        }
    }

    fn apply_command(
        &self,
        inner: &mut AppliedStateWithBacklogSize,
        command: &WriteCommand,
    ) -> super::state::CommandOutcome {
        if let WriteCommand::Publish { topic, data } = command {
            // Sending fails if this node has no subscribers.
            let event = PublishedEvent {
                topic: topic.clone(),
                data: data.clone(),
                dispatched_at: chrono::Utc::now(),
            };
            let _ = self.events.send(event);
        }
        inner.applied.state.apply(command)
    }
}

fn snapshot_meta(applied: &AppliedState) -> SnapshotMeta<NodeId, BasicNode> {
    let snapshot_id = applied
        .last
        .map_or_else(|| "empty".to_owned(), |id| format!("{}-{}", id.leader_id, id.index));
    SnapshotMeta {
        last_log_id: applied.last,
        last_membership: applied.membership.clone(),
        snapshot_id,
    }
}

fn to_storage_error(error: &SnapshotError) -> StorageError<NodeId> {
    StorageIOError::write_snapshot(None, AnyError::new(error)).into()
}

impl RaftSnapshotBuilder<TypeConfig> for StateMachine {
    async fn build_snapshot(&mut self) -> StorageResult<Snapshot<TypeConfig>> {
        let (applied, covered) = {
            let inner = self.read_lock();
            (inner.applied.clone(), inner.backlog)
        };
        let meta = snapshot_meta(&applied);
        let bytes = self.snapshot_file.save(applied).await.map_err(|e| to_storage_error(&e))?;
        let mut inner = self.write_lock();
        inner.backlog.entries = inner.backlog.entries.saturating_sub(covered.entries);
        inner.backlog.bytes = inner.backlog.bytes.saturating_sub(covered.bytes);
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(bytes)) })
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> StorageResult<(Option<LogId<NodeId>>, StoredMembership<NodeId, BasicNode>)> {
        let inner = self.read_lock();
        Ok((inner.applied.last, inner.applied.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> StorageResult<Vec<BatchOutcomes>>
    where
        I: IntoIterator<Item = Entry<TypeConfig>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut inner = self.write_lock();
        Ok(entries.into_iter().map(|entry| self.apply_entry(&mut inner, entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> StorageResult<Box<Cursor<Vec<u8>>>> {
        Ok(Box::new(Cursor::new(Vec::new())))
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<NodeId, BasicNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> StorageResult<()> {
        let mut applied: AppliedState =
            postcard::from_bytes(snapshot.get_ref()).map_err(|e| to_storage_error(&e.into()))?;
        applied.last = meta.last_log_id;
        applied.membership = meta.last_membership.clone();
        self.snapshot_file.save(applied.clone()).await.map_err(|e| to_storage_error(&e))?;
        *self.write_lock() =
            AppliedStateWithBacklogSize { applied, backlog: LogBacklogSize::default() };
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> StorageResult<Option<Snapshot<TypeConfig>>> {
        let stored = self.snapshot_file.read().await.map_err(|e| to_storage_error(&e))?;
        let Some(bytes) = stored else { return Ok(None) };
        let applied: AppliedState =
            postcard::from_bytes(&bytes).map_err(|e| to_storage_error(&e.into()))?;
        Ok(Some(Snapshot { meta: snapshot_meta(&applied), snapshot: Box::new(Cursor::new(bytes)) }))
    }
}

const SNAPSHOT_FILE_NAME: &str = "snapshot";

/// Why a snapshot could not be read or written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SnapshotError {
    /// A file system operation failed.
    #[error("snapshot {path}: {source}")]
    File { path: PathBuf, source: io::Error },
    /// The bytes are not a snapshot of this version.
    #[error("snapshot does not decode: {0}; remove the data folder of this node to start it anew")]
    Decode(#[from] postcard::Error),
    /// The task that wrote the snapshot did not finish.
    #[error("the snapshot writer stopped: {0}")]
    Writer(#[from] tokio::task::JoinError),
}

/// The file that holds a node's last snapshot, in postcard's format.
#[derive(Debug, Clone)]
struct SnapshotFile {
    folder: PathBuf,
}

impl SnapshotFile {
    fn in_folder(folder: &Path) -> Self {
        Self { folder: folder.to_path_buf() }
    }

    /// The encoded snapshot. `None` if there is none yet.
    async fn read(&self) -> Result<Option<Vec<u8>>, SnapshotError> {
        self.allow_missing(tokio::fs::read(self.path()).await)
    }

    /// Like [`Self::read`], for the start of a node.
    fn read_blocking(&self) -> Result<Option<Vec<u8>>, SnapshotError> {
        self.allow_missing(std::fs::read(self.path()))
    }

    /// Encodes and writes a snapshot, off the async threads. Returns its bytes.
    async fn save(
        &self,
        snapshot: impl Serialize + Send + 'static,
    ) -> Result<Vec<u8>, SnapshotError> {
        let file = self.clone();
        tokio::task::spawn_blocking(move || {
            let bytes = postcard::to_stdvec(&snapshot)?;
            file.replace_atomically(&bytes)
                .map_err(|source| SnapshotError::File { path: file.path(), source })?;
            Ok(bytes)
        })
        .await?
    }

    fn path(&self) -> PathBuf {
        self.folder.join(SNAPSHOT_FILE_NAME)
    }

    fn allow_missing(&self, read: io::Result<Vec<u8>>) -> Result<Option<Vec<u8>>, SnapshotError> {
        match read {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(source) => Err(SnapshotError::File { path: self.path(), source }),
        }
    }

    /// Writes a temporary file, forces it to disk, and then replaces the old snapshot.
    fn replace_atomically(&self, bytes: &[u8]) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(&self.folder)?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        file.persist(self.path()).map_err(|e| e.error)?;
        // Makes the rename durable. Windows can't open a folder as a file.
        if cfg!(unix) { std::fs::File::open(&self.folder)?.sync_all() } else { Ok(()) }
    }
}
