//! `fwit bisect`: finds the commit that made a cluster slower.
//!
//! The verdicts are saved after each commit, so that a search that was stopped can continue.

mod result;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::checks::{Check, CheckKind, planned_checks};
use fwit_analysis::experiment::extend_experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_plan::json;
use fwit_plan::plan::{Plan, serialization};
use fwit_quantities::sides::Sides;
use fwit_stats::version_search::{
    LogRatioSummary, PAIRS_AT_ANALYSES, VersionBisection, VersionTestResult, classify_version,
    estimate_and_test_change,
};
use serde::{Deserialize, Serialize};

use self::result::{BisectResult, CommitEffect, GitCommit, Slowdown};
use super::ab_run::{self, AbRun, BuildStartError, PeriodDesign};
use super::process_faults::SignalFaultInjector;
use super::variant_build::VariantBuild;
use super::worktree;
use crate::exit::ExitOutcome;
use crate::files;
use crate::flags::{BisectFlags, BrowserFlags};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;

const SHORT_HASH_CHARS: usize = 10;
/// The index of the later commit among the variants of a comparison.
const CANDIDATE_VARIANT: usize = 1;

/// The results so far, saved in `known.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct SavedBisectProgress {
    /// The slowdown of the newest commit relative to the good one.
    slowdown: Option<Slowdown>,
    /// Verdicts by commit hash.
    #[serde(rename = "judged")]
    verdicts: BTreeMap<String, CommitVerdict>,
    /// The commits whose verdict is statistically significant, not just the more likely one.
    proven: BTreeSet<String>,
    /// The commit that was found, compared with its parent.
    step: Option<CommitEffect>,
}

impl SavedBisectProgress {
    /// `result` is `None` for a commit that is skipped.
    fn record(&mut self, hash: &str, result: Option<VersionTestResult>) {
        let verdict = match result {
            Some(result) if result.has_change => CommitVerdict::Slow,
            Some(_) => CommitVerdict::Fast,
            None => CommitVerdict::Skipped,
        };
        self.verdicts.insert(hash.to_owned(), verdict);
        if result.is_some_and(|result| result.is_proven) {
            self.proven.insert(hash.to_owned());
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum CommitVerdict {
    Fast,
    Slow,
    /// The commit does not build or start, or it can't be measured.
    Skipped,
}

/// Ends the search: periods without the plan's fault can't be compared.
#[derive(Debug)]
struct FaultInjectionError(Check);

impl fmt::Display for FaultInjectionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&fwit_view_model::run::checks::describe_check(&self.0))
    }
}

struct Bisection<'a> {
    flags: &'a BisectFlags,
    plan: Option<Plan>,
    /// Hash of the fast commit.
    good: String,
    /// Contains the builds and `known.json`.
    folder: PathBuf,
    client_config: NativeClientConfig,
    interrupt: InterruptFlag,
    progress: ProgressReporter,
}

/// Runs `fwit bisect`.
pub fn run_bisect(flags: &BisectFlags) -> Result<ExitOutcome> {
    let mut plan = ab_run::read_ab_plan(flags.plan.as_deref(), &flags.load)?;
    let commits = worktree::commits_between(&flags.good, &flags.bad)?;
    let commits: Vec<_> =
        commits.into_iter().map(|(hash, subject)| GitCommit { hash, subject }).collect();
    let progress = ProgressReporter::new();
    let interrupt = InterruptFlag::install_handler(progress.line_printer(), || {}, || {})?;
    let good = worktree::resolve_commit(&flags.good)?;
    let folder = create_cache_folder(plan.as_ref(), flags, &good)?;
    let skipped_checks = plan.as_mut().map(remove_verify_and_thresholds).unwrap_or_default();
    let client_config = NativeClientConfig::new(
        &flags.network.to_native_flags(),
        &BrowserFlags {
            data: flags.data.clone(),
            key_env: flags.key_env.clone(),
            ..BrowserFlags::default()
        },
    )?
    .with_faults(SignalFaultInjector);
    let bisection = Bisection { flags, plan, good, folder, client_config, interrupt, progress };

    let print = bisection.progress.line_printer();
    if !skipped_checks.is_empty() {
        let names = skipped_checks.join("”, “");
        print(&format!("bisect compares only speed, and skips these checks: “{names}”."));
    }
    print(&format!("Builds are kept in {}", bisection.folder.display()));
    let result = bisection.find_first_slow_commit(&commits).or_else(|error| {
        error
            .downcast::<FaultInjectionError>()
            .map(|fault| BisectResult::NotFound(fault.to_string()))
    });
    bisection.progress.finish_and_clear();
    if result.is_err() && bisection.interrupt.is_interrupted() {
        print("Stopped. Run the same command to resume.");
        return Ok(ExitOutcome::Interrupted);
    }
    result?.print_report(flags, &skipped_checks)
}

/// Removes `verify` and the thresholds from the plan. Returns the names of their checks. Faults are
/// still injected and checked.
fn remove_verify_and_thresholds(plan: &mut Plan) -> Vec<String> {
    let checks = planned_checks(plan).into_iter();
    let skipped = checks.filter(|c| !matches!(c.kind, CheckKind::Fault | CheckKind::LoadCompleted));
    plan.verify = false;
    plan.thresholds = Vec::new();
    skipped.map(|check| check.name).collect()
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

fn short_hash(hash: &str) -> &str {
    hash.get(..SHORT_HASH_CHARS).unwrap_or(hash)
}

/// Creates the cache folder of a search. Its name is a hash of the plan, the commits, the commands
/// and the period length, so that the same search can resume.
fn create_cache_folder(plan: Option<&Plan>, flags: &BisectFlags, good: &str) -> Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    let bad = worktree::resolve_commit(&flags.bad)?;
    let plan = plan.map(serialization::plan_to_json).unwrap_or_default();
    (plan, good, bad, &flags.build, &flags.run, flags.period).hash(&mut hasher);
    if flags.load.load.is_some() || flags.load.prepare.is_some() {
        flags.load.hash(&mut hasher);
    }
    let env_path = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let cache =
        env_path("XDG_CACHE_HOME").or_else(|| env::home_dir().map(|home| home.join(".cache")));
    let cache = cache.context("there is no home folder: set XDG_CACHE_HOME")?;
    let folder = cache.join(format!("fwit/bisect/{:016x}", hasher.finish()));
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    Ok(folder)
}

impl Bisection<'_> {
    /// `commits` are ordered oldest first. The search numbers them from 1, and the good commit is
    /// its version 0.
    fn find_first_slow_commit(&self, commits: &[GitCommit]) -> Result<BisectResult> {
        let mut state = self.load_state();
        let newest = commits.last().context("there are no commits")?;
        let slowdown = match state.slowdown.clone() {
            Some(slowdown) => slowdown,
            None => match self.measure_slowdown(newest)? {
                Ok(slowdown) => slowdown,
                Err(reason) => return Ok(BisectResult::NotFound(reason)),
            },
        };
        state.slowdown = Some(slowdown.clone());
        self.save_state(&state)?;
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
            self.save_state(&state)?;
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
        let result = match state.verdicts.get(hash) {
            None => self.compare_commits(&self.good, hash, classify)?,
            Some(CommitVerdict::Skipped) => None,
            Some(verdict) => {
                let is_proven = state.proven.contains(hash);
                Some(VersionTestResult { has_change: *verdict == CommitVerdict::Slow, is_proven })
            }
        };
        let description = describe_test_result(result);
        self.progress.print_line(&format!("{} {description}: {subject}", short_hash(hash)));
        state.record(hash, result);
        self.save_state(state)?;
        Ok(result)
    }

    fn state_path(&self) -> PathBuf {
        self.folder.join("known.json")
    }

    fn load_state(&self) -> SavedBisectProgress {
        // If the file can't be read, the search starts again.
        let text = fs::read(self.state_path()).unwrap_or_default();
        json::parse_json(&text).unwrap_or_default()
    }

    fn save_state(&self, state: &SavedBisectProgress) -> Result<()> {
        files::write_output(&self.state_path(), &json::to_compact_string(state))
    }

    /// Alternates the load between a commit and an earlier one until `evaluate` returns a verdict.
    /// The second argument of `evaluate` is true at the final analysis. Returns `None` if the
    /// commit does not build or start, or if the final analysis gives no verdict.
    fn compare_commits<T>(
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
        let file = ab_run::create_ab_experiment(self.plan.as_ref(), &builds, design)?;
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
        let tree = worktree::Worktree::check_out_persistent(commit, self.folder.join(name))?;
        VariantBuild::new(
            letter,
            name.to_owned(),
            self.flags.run.clone(),
            tree.folder.clone(),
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
