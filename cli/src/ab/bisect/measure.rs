//! Measures one commit against an earlier one, until there is a verdict.

use std::{fmt, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::checks::Check;
use fwit_analysis::experiment::extend_experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_quantities::sides::Sides;
use fwit_stats::version_search::PAIRS_AT_ANALYSES;

use super::Bisection;
use crate::ab::ab_run::{AbRun, BuildStartError, CANDIDATE_VARIANT};
use crate::ab::commits::short_hash;
use crate::ab::design::{PeriodDesign, create_ab_experiment};
use crate::ab::variant_build::VariantBuild;
use crate::ab::worktree::Worktree;

impl Bisection<'_> {
    /// Alternates the load between a commit and an earlier one until `evaluate` returns a verdict.
    /// The second argument of `evaluate` is true at the final analysis. Returns `None` if the
    /// commit does not build or start, or if the final analysis gives no verdict.
    pub(super) fn compare_commits<T>(
        &self,
        earlier: &str,
        commit: &str,
        evaluate: impl Fn(&ExperimentView, bool) -> Option<T>,
    ) -> Result<Option<T>> {
        let baseline = self.check_out('a', earlier, None)?;
        let candidate = self.check_out('b', commit, Some(&baseline))?;
        self.build_commit_once(&baseline, earlier)?;
        if let Err(error) = self.build_commit_once(&candidate, commit) {
            self.progress.print_line(&format!("{error:#}"));
            return Ok(None);
        }

        let builds = Sides { baseline, candidate };
        let design = PeriodDesign {
            pairs: PAIRS_AT_ANALYSES[0],
            period_s: self.flags.period,
            random_order: true,
        };
        let file = create_ab_experiment(self.plan.as_ref(), &builds, design)?;
        let ab_run = AbRun::new(
            builds,
            &file,
            self.flags.one_at_a_time,
            &self.flags.load,
            &self.client_config,
            &self.interrupt,
            &self.progress,
        )?;
        match ab_run.ensure_builds_running(CANDIDATE_VARIANT) {
            Ok(()) => self.add_pairs_until_verdict(&ab_run, file, evaluate),
            Err(error) if is_start_error_of(&error, commit) => {
                self.progress.print_line(&format!("{error:#}"));
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Extends the experiment from one interim analysis to the next.
    fn add_pairs_until_verdict<T>(
        &self,
        ab_run: &AbRun<'_>,
        mut file: ExperimentFile,
        evaluate: impl Fn(&ExperimentView, bool) -> Option<T>,
    ) -> Result<Option<T>> {
        let mut verdict = None;
        for (analysis, pairs_so_far) in PAIRS_AT_ANALYSES.iter().enumerate() {
            let (measured, view) = ab_run.run_remaining_periods(&file)?;
            ensure!(!self.interrupt.is_interrupted(), "stopped");
            if let Some(failure) = &view.problem {
                if fails_only_with_candidate(&view) {
                    return Ok(None);
                }
                bail!("{failure}");
            }
            if let Some(fault) = view.checks.iter().find(|check| check.is_failed_fault_injection())
            {
                bail!(FaultInjectionError(fault.clone()));
            }

            let next_pairs = PAIRS_AT_ANALYSES.get(analysis + 1);
            verdict = evaluate(&view, next_pairs.is_none());
            if verdict.is_some() {
                break;
            }
            if let Some(next_pairs) = next_pairs {
                file = extend_experiment(&measured, next_pairs - pairs_so_far)
                    .map_err(|problem| anyhow!("{problem}"))?;
            }
        }
        ab_run.stop_builds(true);
        Ok(verdict)
    }

    /// Checks out a commit in the cache folder. Its build gets other ports than `other`.
    fn check_out(
        &self,
        letter: char,
        commit: &str,
        other: Option<&VariantBuild>,
    ) -> Result<VariantBuild> {
        let name = short_hash(commit);
        let tree = Worktree::check_out_persistent(commit, self.folder.join(name))?;
        VariantBuild::new(
            letter,
            name.to_owned(),
            self.flags.run.clone(),
            tree.folder().to_owned(),
            other,
        )
    }

    /// Builds a commit, unless an earlier call did.
    fn build_commit_once(&self, build: &VariantBuild, commit: &str) -> Result<()> {
        let marker = self.folder.join(format!("{}.built", short_hash(commit)));
        if let Some(command) = &self.flags.build
            && !marker.exists()
        {
            build.run_build_command(command, &self.progress)?;
            fs::write(&marker, "").context("cannot write to the build cache folder")?;
        }
        Ok(())
    }
}

/// Ends the search: periods without the plan's fault can't be compared.
#[derive(Debug)]
pub struct FaultInjectionError(Check);

impl fmt::Display for FaultInjectionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&fwit_view_model::run::checks::describe_check(&self.0))
    }
}

/// Whether it is this commit's build that did not start.
fn is_start_error_of(error: &anyhow::Error, commit: &str) -> bool {
    error
        .downcast_ref::<BuildStartError>()
        .is_some_and(|BuildStartError(name)| name == short_hash(commit))
}

fn fails_only_with_candidate(view: &ExperimentView) -> bool {
    view.comparisons.iter().any(|comparison| {
        let Sides { baseline, candidate } = comparison.excluded;
        baseline.excluded == 0 && candidate.excluded > 0
    })
}
