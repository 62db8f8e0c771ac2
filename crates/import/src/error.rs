//! The error type for imports.

/// Why a file, or a file in an archive, can't be opened.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// No importer recognizes it.
    #[error("fwit does not know this kind of file: {reason}.{advice}")]
    UnknownFormat {
        reason: String,
        /// Empty, or a space and a sentence that lists the supported formats.
        advice: String,
    },
    /// An importer recognizes it, but it is damaged.
    #[error("This {format} file is damaged at {location}: {reason}.")]
    Malformed {
        /// Which kind of file it seems to be: `k6 summary`.
        format: String,
        /// Where: a line, a field, a byte.
        location: String,
        /// What is wrong there.
        reason: String,
    },
    /// It is recognized, but has nothing to show.
    #[error("This {format} file has no requests in it: {reason}.")]
    Empty {
        /// Which file it is.
        format: String,
        /// What is missing.
        reason: String,
    },
    /// The format is recognized but not supported. The message says what to do.
    #[error("{0}")]
    Unsupported(String),
    /// It exceeds a size limit.
    #[error("This file is too large: {0}.")]
    TooLarge(String),
    /// Reading it failed.
    #[error("It can't be read: {0}.")]
    Read(String),
    /// The user cancelled.
    #[error("It was not opened: cancelled.")]
    Cancelled,
}

impl ImportError {
    pub fn malformed_at_line(
        file_format: &str,
        line: u64,
        reason: impl Into<String>,
    ) -> ImportError {
        ImportError::malformed(file_format, format!("line {line}"), reason)
    }

    /// An error for a file that is malformed at `location`.
    pub fn malformed(
        format: &str,
        location: impl Into<String>,
        reason: impl Into<String>,
    ) -> ImportError {
        ImportError::Malformed {
            format: format.into(),
            location: location.into(),
            reason: truncate_to_line(&reason.into()),
        }
    }

    /// An error for a file without any data.
    pub fn no_requests(format: &str, reason: impl Into<String>) -> ImportError {
        ImportError::Empty { format: format.into(), reason: reason.into() }
    }
}

/// Shortens a text to one line of at most 200 characters, without a trailing full stop.
pub fn truncate_to_line(text: &str) -> String {
    let line: String =
        text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect();
    line.trim().trim_end_matches('.').to_string()
}
