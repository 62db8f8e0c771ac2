//! A group's verdict in the form that JSON reports.

use serde::Serialize;

use crate::judgement::evidence::Basis;
use crate::judgement::judge::{Certainty, JudgedMetric};

/// A verdict in the released fields.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GroupChange {
    pub ratio: f64,
    /// The 95 % confidence interval of this ratio alone, from the noise between repeats.
    pub interval: Option<[f64; 2]>,
    /// Corrected for all changes of the table.
    pub p: Option<f64>,
    pub significant: bool,
    pub comparable: bool,
}

impl GroupChange {
    pub(super) fn new(JudgedMetric { estimate, verdict }: &JudgedMetric) -> GroupChange {
        let p = if let Basis::Repeats { p } = estimate.basis { Some(p) } else { None };
        GroupChange {
            ratio: estimate.ratio,
            interval: p.and(estimate.interval),
            p,
            significant: p.is_some()
                && verdict.is_comparable()
                && verdict.certainty() == Certainty::BeyondNoise,
            comparable: verdict.is_comparable(),
        }
    }
}
