//! The one verdict that scripts read of an experiment, or of several together.

use serde::Serialize;

/// Of several, the first in this order applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OverallVerdict {
    Mixed,
    Worse,
    NotChecked,
    Inconclusive,
    Better,
    NoRelevantDifference,
}

/// What an experiment's metrics and checks show.
#[derive(Clone, Copy, Debug)]
pub struct OverallFindings {
    pub has_gain: bool,
    pub has_cost: bool,
    /// Whether something that the comparison needs did not happen, such as a fault.
    pub is_invalid: bool,
    pub has_open_metric: bool,
}

impl From<OverallFindings> for OverallVerdict {
    fn from(findings: OverallFindings) -> OverallVerdict {
        match findings {
            OverallFindings { has_cost: true, has_gain: true, .. } => OverallVerdict::Mixed,
            OverallFindings { has_cost: true, .. } => OverallVerdict::Worse,
            OverallFindings { is_invalid: true, .. } => OverallVerdict::NotChecked,
            OverallFindings { has_gain: true, .. } => OverallVerdict::Better,
            OverallFindings { has_open_metric: true, .. } => OverallVerdict::Inconclusive,
            _ => OverallVerdict::NoRelevantDifference,
        }
    }
}

impl OverallVerdict {
    pub fn of_several(verdicts: &[OverallVerdict]) -> OverallVerdict {
        if verdicts.contains(&OverallVerdict::Worse) && verdicts.contains(&OverallVerdict::Better) {
            return OverallVerdict::Mixed;
        }
        verdicts.iter().copied().min().unwrap_or(OverallVerdict::NotChecked)
    }
}
