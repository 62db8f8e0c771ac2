//! The direction of a change, for JSON's `tendency`.

use serde::Serialize;

use super::{Certainty, JudgedMetric, Outcome};
use crate::judgement::evidence::Basis;
use crate::judgement::statistic::Statistic;
use crate::judgement::work::WorkDifference;
use crate::run::columns::BetterDirection;

/// In JSON's `tendency`, values that differ by less are the same.
const MIN_TENDENCY: f64 = 0.005;

/// The direction of a change of any size, unless its verdict speaks against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeAssessment {
    Better,
    Worse,
    /// The values differ by less than `MIN_TENDENCY`.
    Same,
    /// The values differ, but neither direction is better, or there are too few samples to tell.
    Neutral,
}

impl JudgedMetric {
    pub fn assess(&self, work: &WorkDifference) -> ChangeAssessment {
        let JudgedMetric { estimate, verdict } = self;
        let metric = &estimate.metric;
        if (estimate.ratio - 1.0).abs() < MIN_TENDENCY {
            return ChangeAssessment::Same;
        }
        let has_direction = metric.statistic != Statistic::Other(BetterDirection::Neither)
            && estimate.basis != Basis::TooFewSamples
            && verdict.is_comparable()
            && verdict.certainty != Certainty::WithinNoise;
        let may_be_due_to_errors =
            !metric.counts_failures() && (work.has_rise() || work.has_more_errors(metric));
        match estimate.looks_better() {
            _ if !has_direction => ChangeAssessment::Neutral,
            true if may_be_due_to_errors && verdict.outcome != Outcome::Better => {
                ChangeAssessment::Neutral
            }
            true => ChangeAssessment::Better,
            false => ChangeAssessment::Worse,
        }
    }
}
