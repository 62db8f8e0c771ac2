//! A part of a merged run.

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
