//! Narrows a range of commits down to the first slow one.

use anyhow::{Context as _, Result};
use fwit_analysis::checks::CheckKind;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_stats::version_search::{
    LogRatioSummary, VersionBisection, VersionTestResult, classify_version,
    estimate_and_test_change,
};

use super::Bisection;
use super::effect::CommitEffect;
use super::result::BisectResult;
use super::saved::SavedBisectProgress;
use super::slowdown::Slowdown;
use crate::ab::commits::{GitCommit, short_hash};

impl Bisection<'_> {
    /// `commits` are ordered oldest first. The search numbers them from 1, and the good commit is
    /// its version 0.
    pub(super) fn find_first_slow_commit(&self, commits: &[GitCommit]) -> Result<BisectResult> {
        let mut state = SavedBisectProgress::load(&self.folder);
        let newest = commits.last().context("there are no commits")?;
        let slowdown = match state.slowdown.clone() {
            Some(slowdown) => slowdown,
            None => match self.measure_slowdown(newest)? {
                Ok(slowdown) => slowdown,
                Err(reason) => return Ok(BisectResult::NotFound(reason)),
            },
        };
        state.slowdown = Some(slowdown.clone());
        state.save(&self.folder)?;
        self.progress.print_line(&format!("After {} commits, {slowdown}", commits.len()));

        let change = slowdown.ratio.ln();
        let mut search = VersionBisection::new(commits.len());
        let steps = search.max_steps();
        while let Some(version) = search.next_version() {
            let result = self.test_commit(&commits[version - 1], &mut state, |view, is_last| {
                classify_version(log_ratio_summary(view, &slowdown.id)?, change, steps, is_last)
            })?;
            match result {
                Some(result) => search.record_result(version, result),
                None => search.skip_version(version),
            }
        }

        let (first, last) = search.candidate_range().into_inner();
        if state.step.is_none() {
            // If commits before it were skipped, the last one that could be tested is its parent.
            let parent = commits[..first - 1].last().map_or(&self.good, |commit| &commit.hash);
            let slow = &commits[last - 1].hash;
            self.progress.print_line(&format!(
                "Confirming {} against {}",
                short_hash(slow),
                short_hash(parent)
            ));
            state.step = self.compare_commits(parent, slow, |view, is_last| {
                estimate_and_test_change(log_ratio_summary(view, &slowdown.id)?, change, is_last)
                    .map(CommitEffect::from)
            })?;
            state.save(&self.folder)?;
        }

        let is_confirmed = state.step.is_some_and(|step| step.is_confirmed);
        let range = if is_confirmed { search.candidate_range() } else { search.proven_range() };
        Ok(BisectResult::Found {
            slowdown,
            commits: commits[range.start() - 1..*range.end()].to_vec(),
            candidate: commits[last - 1].clone(),
            step: state.step,
        })
    }

    /// Compares the newest commit with the good one. The inner error is why there is no slowdown.
    fn measure_slowdown(&self, newest: &GitCommit) -> Result<Result<Slowdown, String>> {
        let found = self.compare_commits(&self.good, &newest.hash, |view, _| {
            let mut problems = view.checks.iter().filter(|check| check.is_failed_or_unchecked());
            match problems.find(|check| check.kind == CheckKind::BenchmarkNumbers) {
                Some(constant) => Some(Err(constant.detail.clone())),
                None => Slowdown::find_largest(view).map(Ok),
            }
        })?;
        let reason = "is not proven to be slower, or it fails to build, start or run the benchmark";
        Ok(found.unwrap_or_else(|| Err(format!("“{}” {reason}", newest.subject))))
    }

    /// Tests a commit against the good one, unless its result is known. `None` if it is skipped.
    fn test_commit(
        &self,
        commit: &GitCommit,
        state: &mut SavedBisectProgress,
        classify: impl Fn(&ExperimentView, bool) -> Option<VersionTestResult>,
    ) -> Result<Option<VersionTestResult>> {
        let GitCommit { hash, subject } = commit;
        let result = if state.is_tested(hash) {
            state.result_of(hash)
        } else {
            self.compare_commits(&self.good, hash, classify)?
        };
        let description = describe_test_result(result);
        self.progress.print_line(&format!("{} {description}: {subject}", short_hash(hash)));
        state.record(hash, result);
        state.save(&self.folder)?;
        Ok(result)
    }
}

/// Mean and standard deviation of the log ratio of the metric with this id.
fn log_ratio_summary(view: &ExperimentView, id: &str) -> Option<LogRatioSummary> {
    let comparison = view.comparisons.first()?;
    // A single operation is a primary metric only where it has changed.
    let mut metrics = comparison.primaries.iter().chain(&comparison.exploratory);
    let metric = metrics.find(|m| m.id == id && m.difference.is_none())?;
    Some(LogRatioSummary { mean: metric.ratio.ln(), sd: metric.sd, pairs: metric.pairs })
}

/// Continues a sentence whose subject is the commit.
fn describe_test_result(result: Option<VersionTestResult>) -> &'static str {
    match result {
        Some(VersionTestResult { has_change: true, is_proven: true }) => "is slow",
        Some(VersionTestResult { has_change: true, is_proven: false }) => "is probably slow",
        Some(VersionTestResult { has_change: false, is_proven: true }) => "is fast",
        Some(VersionTestResult { has_change: false, is_proven: false }) => "is probably fast",
        None => "is skipped: it does not build, start or respond",
    }
}
