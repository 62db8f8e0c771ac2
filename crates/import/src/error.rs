//! The error type for imports.

use fwit_run_file::text_format::format_integer;

use crate::quotation::quote_line;

/// Maximum number of files with results in a folder or an archive.
pub const MAX_RESULT_FILES: usize = 2_000;

/// How the messages of the errors for unrelated files begin.
const UNKNOWN_FORMAT: &str = "fwit does not know this kind of file:";
const NO_RESULTS: &str = "It has no results to read.";

/// Why a file, or a file in an archive, can't be opened.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// No importer recognizes it.
    #[error("{UNKNOWN_FORMAT} {reason}.{advice}")]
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
    /// It is a script, a picture or a part of a report. The message says what to open instead.
    #[error("{NO_RESULTS} {0}")]
    Unrelated(String),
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
    /// Whether it is one of the other files that a folder of results may have.
    pub fn is_unrelated(&self) -> bool {
        matches!(self, ImportError::UnknownFormat { .. } | ImportError::Unrelated(_))
    }

    /// [`Self::is_unrelated`] for an error of which only the message is left, as when it comes from
    /// the page's worker.
    pub(crate) fn is_unrelated_message(message: &str) -> bool {
        message.starts_with(UNKNOWN_FORMAT) || ImportError::is_no_results_message(message)
    }

    pub(crate) fn is_no_results_message(message: &str) -> bool {
        message.starts_with(NO_RESULTS)
    }

    pub fn empty_file() -> ImportError {
        ImportError::UnknownFormat { reason: "it is empty".into(), advice: String::new() }
    }

    pub fn too_many_results() -> ImportError {
        let limit = format_integer(MAX_RESULT_FILES as u64);
        ImportError::Unsupported(format!(
            "More than {limit} files have results. Open fewer at once."
        ))
    }

    pub(crate) fn malformed_at_line(
        file_format: &str,
        line: u64,
        reason: impl Into<String>,
    ) -> ImportError {
        ImportError::malformed(file_format, format!("line {line}"), reason)
    }

    /// An error for a file that is malformed at `location`.
    pub(crate) fn malformed(
        format: &str,
        location: impl Into<String>,
        reason: impl Into<String>,
    ) -> ImportError {
        ImportError::Malformed {
            format: format.into(),
            location: location.into(),
            reason: quote_line(&reason.into()),
        }
    }

    /// An error for a file without any data.
    pub(crate) fn no_requests(format: &str, reason: impl Into<String>) -> ImportError {
        ImportError::Empty { format: format.into(), reason: reason.into() }
    }
}

const CANCELLED_MESSAGE: &str = "cancelled by the user";

/// The error that a reader returns when the user has cancelled.
pub(crate) fn cancellation_error() -> std::io::Error {
    std::io::Error::other(CANCELLED_MESSAGE)
}

/// Converts an I/O error. [`cancellation_error`] becomes [`ImportError::Cancelled`].
pub(crate) fn convert_io_error(error: &std::io::Error) -> ImportError {
    if is_cancellation(error) {
        ImportError::Cancelled
    } else if is_early_end(error) {
        ImportError::Read("it is cut off. Copy or download it again".into())
    } else {
        ImportError::Read(quote_line(&error.to_string()))
    }
}

/// Compares the message, which survives if a decoder wraps the error in its own type.
fn is_cancellation(error: &std::io::Error) -> bool {
    error.kind() == std::io::ErrorKind::Interrupted || error.to_string() == CANCELLED_MESSAGE
}

/// An inflater may report a truncated stream only in its message.
fn is_early_end(error: &std::io::Error) -> bool {
    error.kind() == std::io::ErrorKind::UnexpectedEof
        || error.to_string().contains("incomplete deflate")
}
