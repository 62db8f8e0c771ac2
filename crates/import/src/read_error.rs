//! Converts the errors of readers to import errors.

use crate::error::ImportError;
use crate::truncation::truncate_to_line;

const CANCELLED_MESSAGE: &str = "cancelled by the user";

/// The error that a reader returns when the user has cancelled.
pub fn cancellation_error() -> std::io::Error {
    std::io::Error::other(CANCELLED_MESSAGE)
}

/// Converts an I/O error. [`cancellation_error`] becomes [`ImportError::Cancelled`].
pub fn convert_io_error(error: &std::io::Error) -> ImportError {
    if is_cancellation(error) {
        ImportError::Cancelled
    } else if is_early_end(error) {
        ImportError::Read("it is cut off. Copy or download it again".into())
    } else {
        ImportError::Read(truncate_to_line(&error.to_string()))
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
