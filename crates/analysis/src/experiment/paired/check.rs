//! The check that B is not worse than A in a metric.

use super::PairTests;
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::experiment::metric_text::VariantNames;
use crate::experiment::view::MetricComparison;
use crate::judgement::{Outcome, Verdict};

impl PairTests<'_> {
    /// The check that B is not worse than A in a metric.
    pub fn new_check(&self, metric: &str) -> Check {
        let VariantNames { a, b } = self.variants;
        Check::new(CheckKind::Comparison, format!("{metric} of {b} against {a}"))
    }

    pub fn check(&self, metric: &MetricComparison, verdict: Verdict, min_pairs: u32) -> Check {
        let status =
            if metric.pairs < min_pairs { CheckStatus::NotChecked } else { verdict.check_status() };
        let detail = match (status, verdict.outcome()) {
            (CheckStatus::Passed, Outcome::Undecided | Outcome::NotComparable(_)) => {
                format!("not worse by more than the margin; {}", metric.text)
            }
            _ => metric.text.clone(),
        };
        self.new_check(&metric.name).with_result(status, detail)
    }
}
