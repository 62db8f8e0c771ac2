//! `fwit bisect`: finds the commit that made a cluster slower.
//!
//! The verdicts are saved after each commit, so that a search that was stopped can continue.

mod result;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_model::json;
use fwit_model::plan::{Plan, wire};
use fwit_report::checks::{Check, CheckKind, planned_checks};
use fwit_report::experiment::extend;
use fwit_report::experiment::view::ExperimentView;
use fwit_stats::search::{LOOKS, Search, Seen, VersionResult, classify, confirm};
use serde::{Deserialize, Serialize};

use self::result::{BisectResult, Commit, Slowdown, Step};
use super::contest::{self, Contest, Design};
use super::processes::Processes;
use super::side::Side;
use super::worktree;
use crate::exit::Exit;
use crate::files;
use crate::flags::{BisectFlags, BrowserFlags, NativeFlags};
use crate::interrupt::Interrupt;
use crate::native::Means;
use crate::progress::Progress;

/// Results so far. They are saved in `known.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Known {
    /// The last commit compared with the good one.
    slowdown: Option<Slowdown>,
    /// Verdicts by commit hash.
    judged: BTreeMap<String, Judged>,
    /// The commits whose verdict is proven, and not only the more likely one.
    proven: BTreeSet<String>,
    /// The commit that was found, compared with its parent.
    step: Option<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Judged {
    Fast,
    Slow,
    /// The commit does not build or start, or it can't be measured.
    Skipped,
}

/// The error of a build that does not start, with the build's name.
#[derive(Debug)]
pub struct NotStarted(pub String);

impl fmt::Display for NotStarted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} did not start", self.0)
    }
}

/// Ends the search: periods without the plan's fault can't be compared.
#[derive(Debug)]
struct FaultFailed(Check);

impl fmt::Display for FaultFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&fwit_present::checks::description(&self.0))
    }
}

struct Hunt<'a> {
    flags: &'a BisectFlags,
    plan: Option<Plan>,
    /// Hash of the fast commit.
    good: String,
    /// Has the builds and `known.json`.
    folder: PathBuf,
    means: Means,
    interrupt: Interrupt,
    progress: Progress,
}

/// Finds the commit.
///
/// # Errors
/// When the good commit does not build or start, or Ctrl-C ends the search.
pub fn carry_out(flags: &BisectFlags) -> Result<Exit> {
    let mut plan = contest::plan(flags.plan.as_deref(), &flags.load)?;
    let commits = worktree::between(&flags.good, &flags.bad)?;
    let commits: Vec<_> =
        commits.into_iter().map(|(hash, subject)| Commit { hash, subject }).collect();
    let progress = Progress::start();
    let interrupt = Interrupt::listen(progress.voice(), || {}, || {})?;
    let good = worktree::commit(&flags.good)?;
    let folder = folder(plan.as_ref(), flags, &good)?;
    let skipped_checks = plan.as_mut().map(skip_checks).unwrap_or_default();
    let means =
        Means::new(&NativeFlags::default(), &BrowserFlags::default())?.with_faults(Processes);
    let hunt = Hunt { flags, plan, good, folder, means, interrupt, progress };
    let voice = hunt.progress.voice();
    if !skipped_checks.is_empty() {
        let names = skipped_checks.join("”, “");
        voice(&format!("bisect compares only speed, and skips these checks: “{names}”."));
    }
    voice(&format!("Builds are kept in {}", hunt.folder.display()));
    let result = hunt.search(&commits).or_else(|error| {
        error.downcast::<FaultFailed>().map(|fault| BisectResult::NotFound(fault.to_string()))
    })?;
    hunt.progress.end();
    result.report(flags, &skipped_checks)
}

/// Removes `verify` and the thresholds from the plan. Returns the names of their checks. Faults are
/// still injected and checked.
fn skip_checks(plan: &mut Plan) -> Vec<String> {
    let checks = planned_checks(plan).into_iter();
    let skipped = checks.filter(|c| !matches!(c.kind, CheckKind::Fault | CheckKind::LoadCompleted));
    (plan.verify, plan.thresholds) = (false, Vec::new());
    skipped.map(|check| check.name).collect()
}

/// The statistics of the metric with this id.
fn statistics(view: &ExperimentView, id: &str) -> Option<Seen> {
    let metrics = &view.comparisons.first()?.primaries;
    let metric = metrics.iter().find(|m| m.id == id && m.difference.is_none())?;
    Some(Seen { mean: metric.ratio.ln(), sd: metric.sd, pairs: metric.pairs })
}

fn short(hash: &str) -> &str {
    hash.get(..10).unwrap_or(hash)
}

/// The folder of a search. It depends on the plan, the commits, the commands and the length of a
/// period, so that the same search can continue.
fn folder(plan: Option<&Plan>, flags: &BisectFlags, good: &str) -> Result<PathBuf> {
    let mut question = DefaultHasher::new();
    let bad = worktree::commit(&flags.bad)?;
    let plan = plan.map(wire::to_json).unwrap_or_default();
    (plan, good, bad, &flags.build, &flags.run, flags.period).hash(&mut question);
    if flags.load.load.is_some() || flags.load.prepare.is_some() {
        flags.load.hash(&mut question);
    }
    let named = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let cache = named("XDG_CACHE_HOME").or_else(|| env::home_dir().map(|home| home.join(".cache")));
    let cache = cache.context("there is no home folder: set XDG_CACHE_HOME")?;
    let folder = cache.join(format!("fwit/bisect/{:016x}", question.finish()));
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    Ok(folder)
}

impl Hunt<'_> {
    /// Searches among these commits, the oldest first.
    fn search(&self, commits: &[Commit]) -> Result<BisectResult> {
        let mut known = self.remembered();
        let newest = commits.last().context("there are no commits")?;
        let slowdown = match known.slowdown.clone() {
            Some(slowdown) => slowdown,
            None => match self.measure_slowdown(newest)? {
                Ok(slowdown) => slowdown,
                Err(reason) => return Ok(BisectResult::NotFound(reason)),
            },
        };
        known.slowdown = Some(slowdown.clone());
        self.remember(&known)?;
        self.progress.voice()(&format!("After {} commits, {slowdown}", commits.len()));
        let change = slowdown.ratio.ln();
        let mut search = Search::new(commits.len());
        let steps = search.steps();
        while let Some(version) = search.next() {
            let result = self.test_commit(&commits[version - 1], &mut known, |view, is_last| {
                classify(statistics(view, &slowdown.id)?, change, steps, is_last)
            })?;
            match result {
                Some(result) => search.record(version, result),
                None => search.skip(version),
            }
        }
        let (first, last) = search.found().into_inner();
        if known.step.is_none() {
            // If commits before it were skipped, the last one that could be tested is its parent.
            let parent = first.checked_sub(2).map_or(&self.good, |index| &commits[index].hash);
            let slow = &commits[last - 1].hash;
            self.progress.voice()(&format!("Confirming {} against {}", short(slow), short(parent)));
            known.step = self.compare(parent, slow, |view, is_last| {
                confirm(statistics(view, &slowdown.id)?, change, is_last).map(Step::from)
            })?;
            self.remember(&known)?;
        }
        let is_confirmed = known.step.is_some_and(|step| step.is_confirmed);
        let range = if is_confirmed { search.found() } else { search.proven_range() };
        Ok(BisectResult::Found {
            slowdown,
            commits: commits[range.start() - 1..*range.end()].to_vec(),
            candidate: commits[last - 1].clone(),
            step: known.step,
        })
    }

    /// Compares the newest commit with the good one. The inner error is why there is no slowdown.
    fn measure_slowdown(&self, newest: &Commit) -> Result<Result<Slowdown, String>> {
        let found = self.compare(&self.good, &newest.hash, |view, _| {
            let mut problems = view.checks.iter().filter(|check| check.is_problem());
            match problems.find(|check| check.kind == CheckKind::BenchmarkNumbers) {
                Some(constant) => Some(Err(constant.detail.clone())),
                None => Slowdown::largest(view).map(Ok),
            }
        })?;
        let reason = "is not proven to be slower, or it fails to build, start or run the benchmark";
        Ok(found.unwrap_or_else(|| Err(format!("“{}” {reason}", newest.subject))))
    }

    /// Tests a commit against the good one, unless its result is known. `None` if it is skipped.
    fn test_commit(
        &self,
        commit: &Commit,
        known: &mut Known,
        classify: impl Fn(&ExperimentView, bool) -> Option<VersionResult>,
    ) -> Result<Option<VersionResult>> {
        let Commit { hash, subject } = commit;
        let result = match known.judged.get(hash) {
            None => self.compare(&self.good, hash, classify)?,
            Some(Judged::Skipped) => None,
            Some(verdict) => {
                let is_proven = known.proven.contains(hash);
                Some(VersionResult { has_change: *verdict == Judged::Slow, is_proven })
            }
        };
        let (verdict, text) = match result.map(|result| (result.has_change, result.is_proven)) {
            Some((true, true)) => (Judged::Slow, "is slow"),
            Some((true, false)) => (Judged::Slow, "is probably slow"),
            Some((false, true)) => (Judged::Fast, "is fast"),
            Some((false, false)) => (Judged::Fast, "is probably fast"),
            None => (Judged::Skipped, "is skipped: it does not build, start or answer"),
        };
        self.progress.voice()(&format!("{} {text}: {subject}", short(hash)));
        known.judged.insert(hash.clone(), verdict);
        known.proven.extend(result.filter(|result| result.is_proven).map(|_| hash.clone()));
        self.remember(known)?;
        Ok(result)
    }

    fn notes(&self) -> PathBuf {
        self.folder.join("known.json")
    }

    fn remembered(&self) -> Known {
        // If the file can't be read, the search starts again.
        let text = fs::read(self.notes()).unwrap_or_default();
        json::read(&text).unwrap_or_default()
    }

    fn remember(&self, known: &Known) -> Result<()> {
        files::write(&self.notes(), &json::write(known))
    }

    /// Loads a commit and an earlier one in turn, until `judge` returns a verdict. The second
    /// argument of `judge` is true for the last look. Returns `None` if the commit does not build
    /// or start, or if there is no verdict after the last look.
    fn compare<T>(
        &self,
        earlier: &str,
        commit: &str,
        judge: impl Fn(&ExperimentView, bool) -> Option<T>,
    ) -> Result<Option<T>> {
        let side = |letter, commit: &str, other: Option<&Side>| {
            let tree = worktree::Tree::kept(commit, self.folder.join(short(commit)))?;
            let named = (letter, short(commit).to_owned());
            Side::new(named, self.flags.run.clone(), tree.folder.clone(), other)
        };
        let good = side('a', earlier, None)?;
        let other = side('b', commit, Some(&good))?;
        self.build(&good, earlier)?;
        if let Err(error) = self.build(&other, commit) {
            self.progress.voice()(&format!("{error:#}"));
            return Ok(None);
        }
        let builds = [good, other];
        let design = Design { pairs: LOOKS[0], period: self.flags.period, random_order: true };
        let mut file = contest::experiment(self.plan.as_ref(), &builds, design)?;
        let one_at_a_time = self.flags.one_at_a_time;
        let (interrupt, progress) = (&self.interrupt, &self.progress);
        let contest = Contest::new(
            builds,
            &file,
            one_at_a_time,
            &self.flags.load,
            &self.means,
            interrupt,
            progress,
        )?;
        match contest.start(1) {
            Err(error)
                if error.downcast_ref::<NotStarted>().is_some_and(|it| it.0 == short(commit)) =>
            {
                progress.voice()(&format!("{error:#}"));
                return Ok(None);
            }
            started => started?,
        }
        for (i, look) in LOOKS.iter().enumerate() {
            let (carried, view) = contest.carry_out(&file)?;
            ensure!(!interrupt.is_asked(), "stopped; the same command goes on from here");
            if let Some(trouble) = &view.trouble {
                // The benchmark fails only with this commit.
                if view.comparisons.iter().any(|c| matches!(c.excluded, [[0, _], [(1..), _]])) {
                    return Ok(None);
                }
                bail!("{trouble}");
            }
            if let Some(fault) = view.checks.iter().find(|check| check.is_failed_fault()) {
                bail!(FaultFailed(fault.clone()));
            }
            if let Some(verdict) = judge(&view, i + 1 == LOOKS.len()) {
                contest.end(true);
                return Ok(Some(verdict));
            }
            if let Some(next) = LOOKS.get(i + 1) {
                file = extend(&carried, next - look).map_err(|problem| anyhow!("{problem}"))?;
            }
        }
        contest.end(true);
        Ok(None)
    }

    /// Builds a commit, unless an earlier call did.
    fn build(&self, side: &Side, commit: &str) -> Result<()> {
        let done = self.folder.join(format!("{}.built", short(commit)));
        if let Some(command) = &self.flags.build
            && !Path::exists(&done)
        {
            side.build(command, &self.progress)?;
            fs::write(&done, "").context("cannot write beside the builds")?;
        }
        Ok(())
    }
}
