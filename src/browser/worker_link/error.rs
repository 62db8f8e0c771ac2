//! Why a link to a worker has failed, in words for the user.

use fwit_worker_protocol::MessageCodecError;

/// A failure to start a worker or to communicate with it.
#[derive(Debug, thiserror::Error)]
pub enum WorkerLinkError {
    /// The browser could not create the worker.
    #[error("The browser could not start fwit's worker: {0}. Reload the page.")]
    Spawn(String),
    /// The worker's module could not be loaded, or it stopped with an error.
    #[error(
        "fwit's worker stopped: {0}. Reload the page. If that does not help, some of its files may \
         be of another build: publish all files of one build again."
    )]
    Died(String),
    /// A message could not be encoded or decoded.
    #[error(transparent)]
    Message(#[from] MessageCodecError),
    /// The browser could not transfer a message.
    #[error("The browser could not hand a message over between page and worker. Reload the page.")]
    Transfer,
    #[error(
        "The page can't connect to fwit on this machine. If fwit was started again, open the \
         address that it has printed."
    )]
    NotConnected,
    #[error(
        "The connection to fwit on this machine was lost. If fwit is still running, so is its \
         load: reload the page to reconnect."
    )]
    Disconnected,
    #[error("The plan is too large for fwit on this machine: move long bodies into data files.")]
    TooLarge,
}
