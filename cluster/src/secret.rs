//! The secret that the nodes of a cluster share. A peer port refuses requests without it.
//!
//! Any web page can send requests to these ports. But pages can't read the secret's file, and
//! browsers send its header only after a successful preflight.

use std::io::{self, Write};
use std::path::Path;
use std::sync::Once;

use anyhow::Context;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use subtle::ConstantTimeEq;

/// The header with the secret.
const SECRET_HEADER: HeaderName = HeaderName::from_static("x-fwit-peer-secret");
/// The file with the secret, in the data folder that all nodes of a cluster share.
const SECRET_FILE_NAME: &str = "peer-secret";
const SECRET_BYTES: usize = 32;

/// The secret of a cluster.
#[derive(Debug, Clone)]
pub(crate) struct PeerSecret(HeaderValue);

impl PeerSecret {
    /// Reads the secret of the cluster whose data is in `folder`. The first node creates it.
    ///
    /// # Errors
    /// When the folder can't be read or written, or the file does not contain a secret.
    pub fn read_or_create(folder: &Path) -> anyhow::Result<Self> {
        let path = folder.join(SECRET_FILE_NAME);
        let text = match std::fs::read_to_string(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                create_secret_file(folder, &path)
                    .with_context(|| format!("cannot make {}", path.display()))?;
                std::fs::read_to_string(&path)
            }
            read => read,
        };
        let text = text.with_context(|| format!("cannot read {}", path.display()))?;
        let text = text.trim_end();
        anyhow::ensure!(
            text.len() == 2 * SECRET_BYTES && text.bytes().all(|byte| byte.is_ascii_hexdigit()),
            "{} contains no secret; stop all nodes, remove it, and start them again",
            path.display()
        );
        let mut value = HeaderValue::try_from(text)?;
        value.set_sensitive(true);
        Ok(Self(value))
    }

    /// The headers that a node sends with each request to a peer port.
    pub fn auth_headers(&self) -> HeaderMap {
        HeaderMap::from_iter([(SECRET_HEADER, self.0.clone())])
    }

    /// Whether a request with these headers comes from a node of this cluster.
    pub fn matches_headers(&self, headers: &HeaderMap) -> bool {
        let Some(provided) = headers.get(SECRET_HEADER) else { return false };
        let is_match = constant_time_eq(provided.as_bytes(), self.0.as_bytes());
        if !is_match {
            // Pages can't send the header, so this is another node. Log it only once, because nodes
            // send several requests per second.
            static WARNED: Once = Once::new();
            WARNED.call_once(|| {
                tracing::error!(
                    "a node with another {SECRET_FILE_NAME} is connecting; give all nodes of a \
                     cluster the same --data"
                );
            });
        }
        is_match
    }
}

/// Compares two secrets in constant time.
pub(crate) fn constant_time_eq(secret: &[u8], other: &[u8]) -> bool {
    secret.ct_eq(other).into()
}

/// Writes a secret to a temporary file and then renames it, unless another node was faster.
fn create_secret_file(folder: &Path, path: &Path) -> io::Result<()> {
    let mut bytes = [0; SECRET_BYTES];
    getrandom::fill(&mut bytes)?;
    let text: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    // `tempfile` creates files that only the owner can read.
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    writeln!(file, "{text}")?;
    file.as_file().sync_all()?;
    match file.persist_noclobber(path) {
        Err(error) if error.error.kind() != io::ErrorKind::AlreadyExists => Err(error.error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn concurrent_nodes_get_the_same_secret() {
        let folder = tempfile::tempdir().unwrap();
        let open = || PeerSecret::read_or_create(folder.path()).unwrap();
        let secrets: Vec<PeerSecret> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..8).map(|_| scope.spawn(open)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert!(secrets.iter().all(|secret| secret.matches_headers(&open().auth_headers())));
        let names: Vec<_> = std::fs::read_dir(folder.path()).unwrap().collect();
        assert_eq!(names.len(), 1, "nothing else is left: {names:?}");
        let mode =
            std::fs::metadata(folder.path().join(SECRET_FILE_NAME)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert!(!format!("{:?}", secrets[0]).contains(secrets[0].0.to_str().unwrap()));
    }

    #[test]
    fn rejects_a_different_secret() {
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let [secret, other] =
            folders.each_ref().map(|folder| PeerSecret::read_or_create(folder.path()).unwrap());
        assert!(!secret.matches_headers(&other.auth_headers()));
        assert!(!secret.matches_headers(&HeaderMap::new()));
        let part = HeaderValue::try_from(&secret.0.to_str().unwrap()[1..]).unwrap();
        assert!(!secret.matches_headers(&HeaderMap::from_iter([(SECRET_HEADER, part)])));
    }

    #[test]
    fn invalid_secret_file_is_named_in_the_error() {
        let folder = tempfile::tempdir().unwrap();
        for text in ["", "\n", "short", &"g".repeat(2 * SECRET_BYTES)] {
            std::fs::write(folder.path().join(SECRET_FILE_NAME), text).unwrap();
            let error = PeerSecret::read_or_create(folder.path()).unwrap_err().to_string();
            assert!(
                error.contains(SECRET_FILE_NAME) && error.contains("remove it"),
                "{text:?}: {error}"
            );
        }
    }
}
