//! Decides whether B is worse than A, by one policy for all comparisons.
//!
//! Estimators differ: two runs (`run::compare`), repeats ([`groups`]), pairs of periods
//! (`experiment`), a series ([`series`]) and rules against a baseline. Each produces [`Evidence`].
//! Only [`judge`] constructs a [`Verdict`], and nothing changes it afterwards. Headlines, cells,
//! checks and JSON are derived from verdicts.
//!
//! crates/export/tests/agreement passes generated scenarios through all entry points.

pub mod browser_limit;
pub mod caveat;
mod conclusion;
mod evidence;
pub mod groups;
mod judge;
mod metric;
pub mod sentence;
pub mod series;
pub mod work;

pub use conclusion::{Conclusion, Ranking};
pub use evidence::{Basis, Estimate, Evidence, Reason};
pub use judge::{
    Certainty, JudgedMetric, Judgement, Outcome, Policy, RuleEvidence, Verdict, judge,
    judge_metric, judge_rule,
};
pub use metric::{Metric, Scope, Statistic};
