//! Aligns the times of compared runs.

use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use super::measured_seconds::first_measured_second;

/// The common time axis of compared runs. Their warm-ups end together. The shortest one starts at
/// 0, so runs with equal warm-ups have the same times as when each is shown alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommonTimeAxis {
    pub warmup_s: u32,
}

impl CommonTimeAxis {
    pub fn new<'a>(files: impl Iterator<Item = &'a RunFile>) -> CommonTimeAxis {
        CommonTimeAxis { warmup_s: files.map(first_measured_second).min().unwrap_or_default() }
    }

    /// The second of a run at which the axis is 0.
    pub fn origin_s(self, file: &RunFile) -> u32 {
        first_measured_second(file).saturating_sub(self.warmup_s)
    }
}
