//! `fwit bisect`: finds the commit that made a cluster slower.
//!
//! The verdicts are saved after each commit, so that a search that was stopped can continue.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::{env, fmt, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::checks::{
    Check, CheckKind, CheckStatus, check_with_default_name, planned_checks,
};
use fwit_analysis::experiment::extend_experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::{ExperimentView, MetricUnit};
use fwit_plan::plan::{Plan, serialization};
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, format_ratio_short};
use fwit_quantities::sides::Sides;
use fwit_stats::version_search::{
    LogRatioSummary, PAIRS_AT_ANALYSES, VersionBisection, VersionEffectEstimate, VersionTestResult,
    classify_version, estimate_and_test_change,
};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::ab_run::{AbRun, BuildStartError, CANDIDATE_VARIANT};
use super::builds::{SignalFaultInjector, VariantBuild};
use super::git::{GitCommit, Worktree, commits_between, resolve_commit, short_hash};
use super::{PeriodDesign, create_ab_experiment, print_summary_line, read_ab_plan};
use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::files;
use crate::flags::{BisectFlags, BrowserFlags, ExitPolicyFlags};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;

struct Bisection<'a> {
    flags: &'a BisectFlags,
    plan: Option<Plan>,
    /// Hash of the fast commit.
    good: String,
    /// Contains the builds and the saved progress.
    folder: PathBuf,
    client_config: NativeClientConfig,
    interrupt: InterruptFlag,
    progress: ProgressReporter,
}

/// Runs `fwit bisect`.
pub fn run_bisect(flags: &BisectFlags, reports: &CiReports) -> Result<ExitOutcome> {
    let mut plan = read_ab_plan(flags.plan.as_deref(), &flags.load, flags.one_at_a_time)?;
    let commits = commits_between(&flags.good, &flags.bad)?;

    let progress = ProgressReporter::new();
    let interrupt = InterruptFlag::install_handler(progress.line_printer(), || {}, || {})?;
    let good = resolve_commit(&flags.good)?;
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
    result?.print_report(flags, &skipped_checks, reports)
}

/// Removes `verify` and the thresholds from the plan. Returns the names of their checks. Faults are
/// still injected and checked.
fn remove_verify_and_thresholds(plan: &mut Plan) -> Vec<String> {
    let checks = planned_checks(plan).into_iter();
    let skipped = checks.filter(|c| !matches!(c.kind, CheckKind::Fault | CheckKind::LoadCompleted));
    plan.switches.verify = false;
    plan.thresholds = Vec::new();
    skipped.map(|check| check.name).collect()
}

/// Creates the cache folder of a search. Its name is a hash of the plan, the commits, the commands
/// and the period length, so that the same search can resume.
fn create_cache_folder(plan: Option<&Plan>, flags: &BisectFlags, good: &str) -> Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    let bad = resolve_commit(&flags.bad)?;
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

/// Mean and standard deviation of the log ratio of the metric with this id.
fn log_ratio_summary(view: &ExperimentView, id: &str) -> Option<LogRatioSummary> {
    let comparison = view.judged.variants.first()?;
    // A single operation is a primary metric only where it has changed.
    let mut metrics =
        comparison.primaries.iter().chain(&comparison.exploratory).map(|it| &it.tests);
    let metric = metrics.find(|m| m.id == id && m.difference.is_none())?;
    Some(LogRatioSummary { mean: metric.adjusted_ratio.ln(), sd: metric.sd, pairs: metric.pairs })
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

/// Reports the result of `fwit bisect`.
enum BisectResult {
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
    fn print_report(
        &self,
        flags: &BisectFlags,
        skipped_checks: &[String],
        reports: &CiReports,
    ) -> Result<ExitOutcome> {
        let summary = self.summary();
        let checks =
            [check_with_default_name(CheckKind::Bisection).with_result(self.status(), &summary)];
        let exit = ExitPolicyFlags { strict: flags.strict, ..ExitPolicyFlags::default() }
            .exit_outcome(&checks);
        print_summary_line(&summary, flags.json)?;
        reports.set_result(ReportedResult::from_json(
            &checks,
            self.json_fields(&summary, skipped_checks),
        ));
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

/// The metric that got worse the most between the good and the bad commit.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Slowdown {
    id: String,
    name: String,
    unit: MetricUnit,
    ratio: f64,
    ci95: Option<[f64; 2]>,
}

impl Slowdown {
    fn find_largest(view: &ExperimentView) -> Option<Slowdown> {
        let metric = view.judged.variants.first()?.largest_slowdown(view.is_benchmark)?;
        Some(Slowdown {
            id: metric.tests.id.clone(),
            name: metric.metric().name.clone(),
            unit: metric.tests.unit,
            ratio: metric.judged.estimate.ratio,
            ci95: metric.interval_of_ratio(),
        })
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
struct CommitEffect {
    ratio: f64,
    ci95: [f64; 2],
    #[serde(rename = "confirmed")]
    is_confirmed: bool,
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

const FILE_NAME: &str = "known.json";

/// The progress of a search, which is saved so that it can resume.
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
    /// If the file can't be read, the search starts again.
    fn load(folder: &Path) -> SavedBisectProgress {
        let text = fs::read(folder.join(FILE_NAME)).unwrap_or_default();
        fwit_plan::json::parse_json(&text).unwrap_or_default()
    }

    fn save(&self, folder: &Path) -> Result<()> {
        files::write_output(&folder.join(FILE_NAME), &fwit_plan::json::to_compact_string(self))
    }

    fn is_tested(&self, hash: &str) -> bool {
        self.verdicts.contains_key(hash)
    }

    /// `None` for a commit that was skipped, or is not tested yet.
    fn result_of(&self, hash: &str) -> Option<VersionTestResult> {
        let has_change = match self.verdicts.get(hash)? {
            CommitVerdict::Slow => true,
            CommitVerdict::Fast => false,
            CommitVerdict::Skipped => return None,
        };
        Some(VersionTestResult { has_change, is_proven: self.proven.contains(hash) })
    }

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

/// Whether it is this commit's build that did not start.
fn is_start_error_of(error: &anyhow::Error, commit: &str) -> bool {
    error
        .downcast_ref::<BuildStartError>()
        .is_some_and(|BuildStartError(name)| name == short_hash(commit))
}

fn fails_only_with_candidate(view: &ExperimentView) -> bool {
    view.judged.variants.iter().any(|comparison| {
        let Sides { baseline, candidate } = comparison.excluded;
        baseline.excluded == 0 && candidate.excluded > 0
    })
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
