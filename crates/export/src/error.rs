//! The error type for exports.

/// Why a run can't be exported in a format.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// The run lacks data that the format needs. The message is a full sentence.
    #[error("{0}")]
    MissingData(String),
    /// The rows can't be written as CSV.
    #[error("The table can't be written ({0}).")]
    Csv(String),
}
