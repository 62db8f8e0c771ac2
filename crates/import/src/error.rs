//! The error type for imports.

use fwit_run_file::count_format::{format_count_with_noun, format_integer};

const UNKNOWN_FORMAT: &str = "fwit does not know this kind of file:";
const NO_RESULTS: &str = "It has no results to read.";
/// The errors of further files are only counted.
const MAX_LISTED_ERRORS: usize = 5;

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

    pub fn empty_file() -> ImportError {
        ImportError::UnknownFormat { reason: "it is empty".into(), advice: String::new() }
    }

    pub fn too_many_results() -> ImportError {
        let limit = format_integer(MAX_RESULT_FILES as u64);
        ImportError::Unsupported(format!(
            "More than {limit} files have results. Open fewer at once."
        ))
    }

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

/// A file that was not opened, and the message of its error.
pub type SkippedFile = (String, String);

/// One line for all unrelated files, if there are any, and lines for the other errors.
pub fn describe_skipped_files(skipped: &[SkippedFile]) -> (Option<String>, Vec<String>) {
    let (unrelated, others): (Vec<_>, Vec<_>) = skipped
        .iter()
        .partition(|(_, error)| error.starts_with(UNKNOWN_FORMAT) || error.starts_with(NO_RESULTS));
    let summary = unrelated.first().map(|(name, _)| {
        let count = format_count_with_noun(unrelated.len() as u64, "file");
        format!("Skipped {count} without results that fwit reads, such as “{name}”.")
    });
    (summary, describe_errors(others.into_iter()))
}

pub fn describe_errors<'a>(mut errors: impl Iterator<Item = &'a SkippedFile>) -> Vec<String> {
    let listed = errors.by_ref().take(MAX_LISTED_ERRORS);
    let mut lines =
        Vec::from_iter(listed.map(|(name, error)| format!("“{name}” was not opened. {error}")));
    if let more @ 1.. = errors.count() {
        lines.push(format!(
            "Not opened either: {}.",
            format_count_with_noun(more as u64, "further file")
        ));
    }
    lines
}

/// Shortens a text to one line of at most 200 characters, without a trailing full stop.
pub fn truncate_to_line(text: &str) -> String {
    let line: String =
        text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect();
    line.trim().trim_end_matches('.').to_string()
}

/// Of a folder or an archive.
pub const MAX_RESULT_FILES: usize = 2_000;
