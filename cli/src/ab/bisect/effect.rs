//! What one commit has changed.

use std::fmt;

use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_stats::version_search::VersionEffectEstimate;
use serde::{Deserialize, Serialize};

/// The change from a commit's parent to the commit, measured in fresh pairs of periods.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CommitEffect {
    pub ratio: f64,
    pub ci95: [f64; 2],
    #[serde(rename = "confirmed")]
    pub is_confirmed: bool,
}

impl From<VersionEffectEstimate> for CommitEffect {
    fn from(
        VersionEffectEstimate { mean, interval, is_confirmed }: VersionEffectEstimate,
    ) -> CommitEffect {
        CommitEffect { ratio: mean.exp(), ci95: interval.map(f64::exp), is_confirmed }
    }
}

impl fmt::Display for CommitEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let change = format_ratio_short(self.ratio);
        let [low, high] = self.ci95;
        write!(f, "{change} (95 % confidence interval {})", format_ratio_range(low, high))
    }
}
