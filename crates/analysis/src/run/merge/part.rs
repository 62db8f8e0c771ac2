//! A part of a merged run, and the errors of merging.

use fwit_plan::plan::split::PlanSplitError;
use fwit_run_file::RunFileError;
use fwit_run_file::format::RunFile;

/// One browser's run of its part of the plan.
#[derive(Clone, Debug)]
pub struct RunPart {
    /// Index of the part in [`fwit_plan::plan::split::PlanSplit::parts`].
    pub number: u32,
    /// Name of the browser: `browser 3`, with its host if there are several.
    pub name: String,
    /// Offset of its clock from the clock of the merging program.
    pub clock: ClockOffset,
    /// What went wrong with the browser, as text. Its part is used as far as it got.
    pub error: Option<String>,
    /// Its run. An interrupted run has to be recovered first, with
    /// [`crate::run::recovery::recover_run`].
    pub run: RunFile,
}

/// The offset of a browser's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ClockOffset {
    /// How far it is ahead, s; negative if it is behind.
    pub ahead_s: f64,
    /// Uncertainty of `ahead_s`, ± s. If the browser's clock was queried, this is half a round
    /// trip.
    pub uncertainty_s: f64,
}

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
