//! Files in a folder or an archive that have no results.

use fwit_import::ImportError;
use fwit_import::skipped_files::{SkippedFile, describe_skipped_files};

pub fn is_unrelated(error: &anyhow::Error) -> bool {
    error.downcast_ref().is_some_and(ImportError::is_unrelated)
}

pub fn report_skipped_files(skipped: &[SkippedFile]) {
    let (unrelated, errors) = describe_skipped_files(skipped);
    unrelated.iter().chain(&errors).for_each(|line| crate::terminal::print_stderr_line(line));
}
