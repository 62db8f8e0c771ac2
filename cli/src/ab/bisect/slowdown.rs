//! The slowdown whose cause `fwit bisect` searches for.

use std::fmt;

use fwit_analysis::experiment::view::{ExperimentView, MetricUnit};
use fwit_quantities::ratio::{describe_ratio, format_ratio_range};
use serde::{Deserialize, Serialize};

use super::effect::CommitEffect;

/// The metric that got worse the most between the good and the bad commit.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Slowdown {
    pub id: String,
    pub name: String,
    pub unit: MetricUnit,
    pub ratio: f64,
    pub ci95: Option<[f64; 2]>,
}

impl Slowdown {
    pub fn find_largest(view: &ExperimentView) -> Option<Slowdown> {
        let m = view.comparisons.first()?.largest_slowdown(view.is_benchmark)?;
        let id = m.id.clone();
        let name = m.name.clone();
        Some(Slowdown { id, name, unit: m.unit, ratio: m.ratio, ci95: m.ci95 })
    }

    /// Whether the whole confidence interval of a commit's effect is clearly smaller than this
    /// slowdown.
    pub fn exceeds_commit_effect(&self, effect: CommitEffect) -> bool {
        let size = |ratio: f64| ratio.ln() * self.ratio.ln().signum();
        let min_slowdown =
            self.ci95.map_or(size(self.ratio), |[low, high]| size(low).min(size(high)));
        effect.ci95.iter().all(|end| size(*end) < min_slowdown)
    }
}

impl fmt::Display for Slowdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.name, describe_ratio(self.ratio, self.unit.ratio_wording()))?;
        match self.ci95 {
            Some([low, high]) => write!(f, " ({})", format_ratio_range(low, high)),
            None => Ok(()),
        }
    }
}
