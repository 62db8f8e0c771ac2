//! Why a run can't be exported in a format.

/// Why a run can't be exported in a format.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// The run lacks what the format needs: a sentence.
    #[error("{0}")]
    MissingData(String),
    /// The rows can't be written as CSV.
    #[error("The table can't be written ({0}).")]
    Csv(String),
}
