//! Decides what results show, by one policy for all comparisons.
//!
//! Every comparison is a call of `compare` with the [`Samples`] of two sides and an estimator. These
//! differ: single runs and repeats ([`comparison`]), pairs of periods (`experiment`), the steps of a
//! series ([`series`]), stages and faults ([`phases`]), and the sections of rules against a baseline.
//! They supply only values and confidence intervals. Only the judge constructs a [`Verdict`], and
//! nothing changes it afterwards. A [`comparison::Comparison`] holds the values and the verdicts.
//!
//! crates/export/tests/agreement passes generated scenarios through all entry points.

pub mod by_clients;
pub mod caveat;
mod change_text;
pub mod comparison;
mod conclusion;
mod estimator;
mod evidence;
pub mod failures;
pub mod file_caveat;
pub mod generator_error;
pub mod health;
mod judge;
mod metric;
pub(crate) mod metric_choice;
pub mod open_figures;
pub mod phases;
mod profile;
mod samples;
pub mod series;
pub mod single_run;
pub mod standings;
mod statistic;
mod subject;
pub mod trade_off;
pub mod work;

pub use self::conclusion::{
    Conclusion, OverallFindings, OverallVerdict, most_important_conclusion,
};
pub(crate) use self::estimator::{Estimator, compare};
pub use self::evidence::{Basis, Estimate, Evidence, Reason, Role};
pub use self::judge::{
    Certainty, ChangeAssessment, JudgedMetric, Judgement, Outcome, Policy, RuleEvidence, Verdict,
    judge, judge_metric, judge_rule,
};
pub use self::metric::{DisplayUnit, Metric};
pub use self::metric_choice::ChosenMetric;
pub use self::profile::RunProfile;
pub use self::samples::Samples;
pub use self::statistic::{
    BetterDirection, FaultFigure, ResponseClass, Scope, Statistic, ValueLimit, ValueUnit,
};
pub use self::subject::Subject;
