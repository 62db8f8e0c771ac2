//! How a metric of a run differs from the first run's.

use fwit_quantities::ratio::{describe_ratio, format_percentage_points};
use fwit_quantities::sides::Sides;
use serde::Serialize;

use crate::judgement::work::WorkDifference;
use crate::judgement::{ChangeAssessment, Estimate, JudgedMetric, Outcome, Policy, judge_metric};
use crate::run::columns::ValueUnit;

/// How a value differs from the first run's.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MetricChange {
    /// The value minus the first run's, in the metric's unit.
    pub difference: f64,
    /// The value divided by the first run's; `None` if that is zero.
    pub ratio: Option<f64>,
    /// Whether it improved.
    #[serde(rename = "tendency")]
    pub assessment: ChangeAssessment,
    /// `12 % faster`, `2.4× as high`, `+2.10 points`.
    #[serde(rename = "words")]
    pub description: String,
    /// 95 % confidence interval of the ratio, which covers only the noise within the two runs;
    /// `None` if it is not computed yet or can't be computed.
    pub interval: Option<[f64; 2]>,
    /// The ratio of the control to the first run. The control is another run with the first run's
    /// settings, so this shows how much results vary without a change.
    pub control: Option<f64>,
    /// 95 % confidence interval of that ratio.
    pub control_interval: Option<[f64; 2]>,
    #[serde(skip)]
    pub judged: JudgedMetric,
}

impl MetricChange {
    pub(in crate::run) fn new(estimate: Estimate, work: &WorkDifference) -> MetricChange {
        let verdict = judge_metric(&estimate, work, Policy::Report);
        let judged = JudgedMetric { estimate, verdict };
        let Estimate { metric, ratio, values: Sides { baseline: first, candidate: value }, .. } =
            &judged.estimate;
        let assessment = judged.assess(work);
        let mut description = match metric.unit {
            _ if assessment == ChangeAssessment::Same => "the same".into(),
            ValueUnit::Share => format_percentage_points(value - first),
            _ if *first == 0.0 => "up from 0".into(),
            _ if verdict.bound().is_some() => judged.describe_size("at least "),
            unit => describe_ratio(*ratio, unit.ratio_wording()),
        };
        if let Outcome::NotComparable(reason) = verdict.outcome() {
            description += &format!(", but {}", reason.describe());
        }
        MetricChange {
            difference: value - first,
            ratio: (*first != 0.0).then_some(*ratio),
            assessment,
            description,
            interval: judged.estimate.interval,
            control: None,
            control_interval: None,
            judged,
        }
    }
}
