//! Why the store of runs has failed, in words for the user.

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
