//! Decides what results show, by one policy for all comparisons.
//!
//! Estimators differ: two runs (`run::compare`), repeats ([`groups`]), pairs of periods
//! (`experiment`), a series ([`series`]) and rules against a baseline. They supply only values and
//! confidence intervals. [`EvidenceBuilder`] asks them for the metrics that `metric_choice` lists,
//! and attaches the objections. Only [`judge`] constructs a [`Verdict`], and nothing changes it
//! afterwards. Headlines, cells, checks and JSON are derived from verdicts.
//!
//! crates/export/tests/agreement passes generated scenarios through all entry points.

mod builder;
pub mod by_clients;
pub mod caveat;
mod conclusion;
mod evidence;
pub mod failures;
pub mod generator_error;
pub mod groups;
pub mod health;
mod judge;
mod metric;
pub(crate) mod metric_choice;
mod profile;
pub mod sentence;
pub mod series;
pub mod single_run;
pub mod standings;
mod statistic;
mod subject;
pub mod trade_off;
pub mod variants;
pub mod work;

pub use self::builder::EvidenceBuilder;
pub use self::conclusion::{
    Conclusion, OverallFindings, OverallVerdict, most_important_conclusion,
};
pub use self::evidence::{Basis, Estimate, Evidence, Reason, Role};
pub use self::judge::{
    Certainty, ChangeAssessment, JudgedMetric, Judgement, Outcome, Policy, RuleEvidence, Verdict,
    judge, judge_metric, judge_rule,
};
pub use self::metric::Metric;
pub use self::metric_choice::ChosenMetric;
pub use self::profile::RunProfile;
pub use self::statistic::{
    BetterDirection, FaultFigure, ResponseClass, Scope, Statistic, ValueLimit,
};
pub use self::subject::Subject;
