//! Why a link can't be read or made.

use fwit_run_file::RunFileError;

/// Why a link can't be read, or a run can't be converted to a link.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The link is truncated.
    #[error(
        "The link is cut off: only {0} characters of its run are here. Programs cut long links: \
         ask for it as a file, or for the run's HTML report."
    )]
    Truncated(usize),
    /// The link's checksum is wrong.
    #[error("The link was changed on its way: copy it again, as a whole.")]
    Corrupted,
    /// A newer fwit made it.
    #[error("A newer fwit made this link (form {0}): reload this page, or open it with that fwit.")]
    TooNew(String),
    /// The link does not contain a run.
    #[error("This link has no run of fwit in it.")]
    NoRun,
    /// The link has no valid run.
    #[error("The run in this link can't be shown. {0}")]
    InvalidRun(RunFileError),
    /// Even the essential data is too long.
    #[error("There is too much data for a link. Send a file instead.")]
    TooLong,
}
