//! The result of `fwit bisect`: its summary, its check and its JSON.

use std::fmt;

use anyhow::Result;
use fwit_analysis::checks::{CheckKind, CheckStatus, check_with_default_name};
use fwit_analysis::experiment::view::{ExperimentView, MetricUnit};
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, format_ratio_short};
use fwit_stats::version_search::VersionEffectEstimate;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::short_hash;
use crate::ab::print_summary_line;
use crate::exit::ExitOutcome;
use crate::flags::{BisectFlags, ExitPolicyFlags};
use crate::gate;

#[derive(Clone, Debug)]
pub struct GitCommit {
    pub hash: String,
    pub subject: String,
}

impl fmt::Display for GitCommit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} “{}”", short_hash(&self.hash), self.subject)
    }
}

/// The metric that got worse the most between the good and the bad commit.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Slowdown {
    pub id: String,
    name: String,
    unit: MetricUnit,
    pub ratio: f64,
    ci95: Option<[f64; 2]>,
}

impl Slowdown {
    pub fn find_largest(view: &ExperimentView) -> Option<Slowdown> {
        let m = view.comparisons.first()?.largest_slowdown(view.is_benchmark)?;
        let id = m.id.clone();
        let name = m.name.clone();
        Some(Slowdown { id, name, unit: m.unit, ratio: m.ratio, ci95: m.ci95 })
    }

    /// Whether the whole confidence interval of a commit's effect is clearly smaller than this
    /// slowdown.
    fn exceeds_commit_effect(&self, effect: CommitEffect) -> bool {
        let size = |ratio: f64| ratio.ln() * self.ratio.ln().signum();
        let min_slowdown =
            self.ci95.map_or(size(self.ratio), |[low, high]| size(low).min(size(high)));
        effect.ci95.iter().all(|end| size(*end) < min_slowdown)
    }
}

impl fmt::Display for Slowdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.name, describe_ratio(self.ratio, self.unit.ratio_wording()))?;
        match self.ci95 {
            Some([low, high]) => write!(f, " ({})", format_ratio_range(low, high)),
            None => Ok(()),
        }
    }
}

/// The change from a commit's parent to the commit, measured in fresh pairs of periods.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CommitEffect {
    ratio: f64,
    ci95: [f64; 2],
    #[serde(rename = "confirmed")]
    pub is_confirmed: bool,
}

impl From<VersionEffectEstimate> for CommitEffect {
    fn from(
        VersionEffectEstimate { mean, interval, is_confirmed }: VersionEffectEstimate,
    ) -> CommitEffect {
        CommitEffect { ratio: mean.exp(), ci95: interval.map(f64::exp), is_confirmed }
    }
}

impl fmt::Display for CommitEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let change = format_ratio_short(self.ratio);
        let [low, high] = self.ci95;
        write!(f, "{change} (95 % confidence interval {})", format_ratio_range(low, high))
    }
}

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
    fn status_and_summary(&self) -> (CheckStatus, String) {
        let (slowdown, commits, candidate, step) = match self {
            BisectResult::NotFound(reason) => {
                return (CheckStatus::NotChecked, format!("No commit to find: {reason}."));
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
            let text = format!("{slowdown} since {cause}. {name} is not confirmed{measured}.");
            return (CheckStatus::Inconclusive, text);
        };
        let text = if slowdown.exceeds_commit_effect(step) {
            format!(
                "{slowdown} in total. Of that, {cause} causes {step}; other commits cause the rest."
            )
        } else {
            format!("{slowdown} since {cause}. Against the commit before: {step}.")
        };
        (CheckStatus::Passed, text)
    }

    /// Prints the result, and returns the exit code.
    pub fn print_report(
        &self,
        flags: &BisectFlags,
        skipped_checks: &[String],
    ) -> Result<ExitOutcome> {
        let (status, summary) = self.status_and_summary();
        let checks = [check_with_default_name(CheckKind::Bisection).with_result(status, &summary)];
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
    use super::*;

    fn summary_for_commit_effect(step: CommitEffect, commit_count: usize) -> (CheckStatus, String) {
        let commit = |i| GitCommit { hash: format!("c{i}"), subject: "x".into() };
        let id = "t".into();
        let name = "t".into();
        let unit = MetricUnit::Micros;
        let slowdown = Slowdown { id, name, unit, ratio: 1.3, ci95: Some([1.25, 1.35]) };
        let commits = (1..=commit_count).map(commit).collect();
        BisectResult::Found { slowdown, commits, candidate: commit(1), step: Some(step) }
            .status_and_summary()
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
