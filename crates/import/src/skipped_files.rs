//! Tells the user which of several files were not opened.

use fwit_run_file::text_format::{format_count_with_noun, join_with_and};

use crate::error::ImportError;

/// The errors of further files are only counted.
const MAX_LISTED_ERRORS: usize = 5;

/// A file that was not opened, and the message of its error.
pub type SkippedFile = (String, String);

/// One line for all unrelated files, if there are any, and lines for the other errors.
pub fn describe_skipped_files(skipped: &[SkippedFile]) -> (Option<String>, Vec<String>) {
    let (unrelated, others): (Vec<_>, Vec<_>) =
        skipped.iter().partition(|(_, error)| ImportError::is_unrelated_message(error));
    let summary = unrelated.first().map(|(name, _)| {
        let count = format_count_with_noun(unrelated.len() as u64, "file");
        if !(2..=MAX_LISTED_ERRORS).contains(&unrelated.len()) {
            return format!("Skipped {count} without results that fwit reads, such as “{name}”.");
        }
        let names = Vec::from_iter(unrelated.iter().map(|(name, _)| format!("“{name}”")));
        format!("Skipped {count} without results that fwit reads: {}.", join_with_and(&names))
    });
    (summary, describe_errors(others.into_iter()))
}

/// If nothing has opened: what the first file of a known tool lacks.
pub fn describe_missing_results(skipped: &[SkippedFile]) -> Option<String> {
    let known = skipped.iter().filter(|(_, error)| ImportError::is_no_results_message(error));
    describe_errors(known.take(1)).pop()
}

/// One line for each of the first errors, and one that counts the rest.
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
