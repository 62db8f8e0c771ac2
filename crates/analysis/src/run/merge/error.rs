//! Why parts could not be merged.

use fwit_plan::plan::split::PlanSplitError;
use fwit_run_file::RunFileError;

/// Why parts can't be merged.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum MergeError {
    /// The plan can't be split into this number of parts.
    #[error(transparent)]
    Split(#[from] PlanSplitError),
    /// There is no such part, or it was already added.
    #[error("Part {number} of {part_count} is not wanted: {reason}.")]
    UnexpectedPart {
        /// Its number, from 1.
        number: u32,
        /// Number of parts.
        part_count: u32,
        /// `it was there before`, `there is no such part`.
        reason: &'static str,
    },
    /// The part does not belong to this run: plan, build, nodes or time differ.
    #[error("{browser} did not take part in this run: {reason}.")]
    Mismatch {
        /// The browser's name.
        browser: String,
        /// What differs, with both values.
        reason: String,
    },
    /// The part's file is damaged.
    #[error("What {browser} wrote can't be used. {error}")]
    Damaged {
        /// The browser's name.
        browser: String,
        /// What is wrong with it.
        error: RunFileError,
    },
    /// A part was neither added nor reported as lost.
    #[error("Part {0} is missing: add its run, or say that it is lost.")]
    MissingPart(u32),
    /// All parts are lost.
    #[error("No part of the run has a result.")]
    NoResults,
}
