//! The file that holds a node's last snapshot, in postcard's format.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde::Serialize;

const SNAPSHOT_FILE_NAME: &str = "snapshot";

/// Why a snapshot could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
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

#[derive(Debug, Clone)]
pub(super) struct SnapshotFile {
    folder: PathBuf,
}

impl SnapshotFile {
    pub(super) fn in_folder(folder: &Path) -> Self {
        Self { folder: folder.to_path_buf() }
    }

    /// The encoded snapshot. `None` if there is none yet.
    pub(super) async fn read(&self) -> Result<Option<Vec<u8>>, SnapshotError> {
        self.allow_missing(tokio::fs::read(self.path()).await)
    }

    /// Like [`Self::read`], for the start of a node.
    pub(super) fn read_blocking(&self) -> Result<Option<Vec<u8>>, SnapshotError> {
        self.allow_missing(std::fs::read(self.path()))
    }

    /// Encodes and writes a snapshot, off the async threads. Returns its bytes.
    pub(super) async fn save(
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
