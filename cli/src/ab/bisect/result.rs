//! Reports the result of `fwit bisect`.

use anyhow::Result;
use fwit_analysis::checks::{CheckKind, CheckStatus, check_with_default_name};
use serde_json::json;

use super::effect::CommitEffect;
use super::slowdown::Slowdown;
use crate::ab::commits::{GitCommit, short_hash};
use crate::ab::summary_line::print_summary_line;
use crate::exit::ExitOutcome;
use crate::flags::{BisectFlags, ExitPolicyFlags};
use crate::gate;

pub enum BisectResult {
    /// Why there is no commit to find.
    NotFound(String),
    Found {
        slowdown: Slowdown,
        /// The commits that may have caused it, the oldest first. There is at least one.
        commits: Vec<GitCommit>,
        /// The first commit that looked slow, and its comparison with the last that looked fast.
        candidate: GitCommit,
        step: Option<CommitEffect>,
    },
}

impl BisectResult {
    fn status(&self) -> CheckStatus {
        match self {
            BisectResult::NotFound(_) => CheckStatus::NotChecked,
            BisectResult::Found { step: Some(step), .. } if step.is_confirmed => {
                CheckStatus::Passed
            }
            BisectResult::Found { .. } => CheckStatus::Inconclusive,
        }
    }

    fn summary(&self) -> String {
        let (slowdown, commits, candidate, step) = match self {
            BisectResult::NotFound(reason) => {
                return format!("No commit to find: {reason}.");
            }
            BisectResult::Found { slowdown, commits, candidate, step } => {
                (slowdown, commits, candidate, step)
            }
        };
        let cause = match &commits[..] {
            [first, .., last] => {
                format!("one of the {} commits from {first} to {last}", commits.len())
            }
            _ => candidate.to_string(),
        };
        let Some(step) = step.filter(|step| step.is_confirmed) else {
            let measured =
                step.map(|step| format!(": {step} against its parent")).unwrap_or_default();
            let name = short_hash(&candidate.hash);
            return format!("{slowdown} since {cause}. {name} is not confirmed{measured}.");
        };
        if slowdown.exceeds_commit_effect(step) {
            format!(
                "{slowdown} in total. Of that, {cause} causes {step}; other commits cause the rest."
            )
        } else {
            format!("{slowdown} since {cause}. Against the commit before: {step}.")
        }
    }

    /// Prints the result, and returns the exit code.
    pub fn print_report(
        &self,
        flags: &BisectFlags,
        skipped_checks: &[String],
    ) -> Result<ExitOutcome> {
        let summary = self.summary();
        let checks =
            [check_with_default_name(CheckKind::Bisection).with_result(self.status(), &summary)];
        let exit = ExitPolicyFlags { strict: flags.strict, ..ExitPolicyFlags::default() }
            .exit_outcome(&checks);
        print_summary_line(&summary, flags.json)?;
        if flags.json {
            gate::print_json_result(self.json_fields(&summary, skipped_checks), &checks, exit)?;
        }
        Ok(exit)
    }

    fn json_fields(&self, summary: &str, skipped_checks: &[String]) -> serde_json::Value {
        let (slowdown, commits, step) = match self {
            BisectResult::NotFound(_) => (None, &[][..], None),
            BisectResult::Found { slowdown, commits, step, .. } => {
                (Some(slowdown), &commits[..], *step)
            }
        };
        json!({
            "verdict": if commits.is_empty() { "not_found" } else { "found" },
            "answer": summary,
            "commits": commits.iter().map(|commit| &commit.hash).collect::<Vec<_>>(),
            "metric": slowdown.map(|slowdown| &slowdown.name),
            "metric_id": slowdown.map(|slowdown| &slowdown.id),
            "ratio": slowdown.map(|slowdown| slowdown.ratio),
            "ci95": slowdown.and_then(|slowdown| slowdown.ci95),
            "step": step,
            "skipped_checks": skipped_checks,
        })
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::experiment::view::MetricUnit;

    use super::*;

    fn summary_for_commit_effect(step: CommitEffect, commit_count: usize) -> (CheckStatus, String) {
        let commit = |i| GitCommit { hash: format!("c{i}"), subject: "x".into() };
        let id = "t".into();
        let name = "t".into();
        let unit = MetricUnit::Micros;
        let slowdown = Slowdown { id, name, unit, ratio: 1.3, ci95: Some([1.25, 1.35]) };
        let commits = (1..=commit_count).map(commit).collect();
        let result =
            BisectResult::Found { slowdown, commits, candidate: commit(1), step: Some(step) };
        (result.status(), result.summary())
    }

    #[test]
    fn the_step_is_reported_next_to_the_total() {
        let (status, text) = summary_for_commit_effect(
            CommitEffect { ratio: 1.29, ci95: [1.2, 1.4], is_confirmed: true },
            1,
        );
        assert!(status == CheckStatus::Passed && text.contains("since c1 “x”. Against"), "{text}");
        let (_, text) = summary_for_commit_effect(
            CommitEffect { ratio: 1.08, ci95: [1.05, 1.11], is_confirmed: true },
            1,
        );
        assert!(text.contains("causes +8.0 %") && text.ends_with("cause the rest."), "{text}");
        let (status, text) = summary_for_commit_effect(
            CommitEffect { ratio: 1.1, ci95: [0.9, 1.3], is_confirmed: false },
            3,
        );
        assert_eq!(status, CheckStatus::Inconclusive);
        assert!(text.contains("3 commits from c1 “x” to c3 “x”. c1 is not confirmed"), "{text}");
    }
}
