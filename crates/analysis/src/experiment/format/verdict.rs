//! The verdicts that an experiment's file reports for a metric.

use serde::{Deserialize, Serialize};

/// One of the five fixed verdicts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReportedVerdict {
    /// B differs from A by more than the margin.
    Different,
    /// There is a difference, but it may be smaller or larger than the margin.
    DifferentMarginOpen,
    /// There is a difference, and it is smaller than the margin.
    SmallerThanMargin,
    /// Equivalent within the margin.
    NoRelevantDifference,
    /// There are not enough pairs yet, or they vary too much.
    Inconclusive,
}

impl ReportedVerdict {
    /// Whether it means that there is a difference, of any size.
    pub fn is_difference(self) -> bool {
        !matches!(self, ReportedVerdict::NoRelevantDifference | ReportedVerdict::Inconclusive)
    }

    pub fn label(self) -> &'static str {
        match self {
            ReportedVerdict::Different => "different",
            ReportedVerdict::DifferentMarginOpen => "different, margin open",
            ReportedVerdict::SmallerThanMargin => "different, smaller than the margin",
            ReportedVerdict::NoRelevantDifference => "no relevant difference",
            ReportedVerdict::Inconclusive => "inconclusive",
        }
    }
}
