//! `fwit bisect`: finds the commit that made a cluster slower.
//!
//! The verdicts are saved after each commit, so that a search that was stopped can continue.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_model::json;
use fwit_model::plan::{Plan, wire};
use fwit_quantities::ratio::{Kind, ratio_words};
use fwit_report::experiment::extend;
use fwit_report::experiment::view::{ExperimentView, MetricFile};
use fwit_stats::search::{LOOKS, Search, Seen, WRONG, is_changed};
use serde::{Deserialize, Serialize};

use super::contest::{self, Contest, Design};
use super::processes::Processes;
use super::side::Side;
use super::{say_last, worktree};
use crate::exit::Exit;
use crate::files;
use crate::flags::{BisectFlags, BrowserFlags, NativeFlags};
use crate::interrupt::Interrupt;
use crate::native::Means;
use crate::progress::Progress;

/// Results so far. They are saved in `known.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Known {
    /// The metric that got worse, and the natural logarithm of its ratio to the good commit.
    change: Option<(String, f64)>,
    /// Verdicts by commit hash.
    judged: BTreeMap<String, Judged>,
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

/// The error of a benchmark that fails at once, with the build's name.
#[derive(Debug)]
pub struct LoadFailed(pub String);

impl fmt::Display for LoadFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "--load failed for {}", self.0)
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
    let plan = contest::plan(flags.plan.as_deref(), &flags.load)?;
    let commits = worktree::between(&flags.good, &flags.bad)?;
    let progress = Progress::start();
    let interrupt = Interrupt::listen(progress.voice(), || {}, || {})?;
    let good = worktree::commit(&flags.good)?;
    let folder = folder(plan.as_ref(), flags, &good)?;
    let means =
        Means::new(&NativeFlags::default(), &BrowserFlags::default())?.with_faults(Processes);
    let hunt = Hunt { flags, plan, good, folder, means, interrupt, progress };
    let voice = hunt.progress.voice();
    voice(&format!("Builds are kept in {}", hunt.folder.display()));
    let mut known = hunt.remembered();
    let (newest, last) = commits.last().context("there are no commits")?;
    let (metric, change) = match &known.change {
        Some(change) => change.clone(),
        None => {
            let found = hunt.compare(newest, |view, _| slower(view))?;
            let Some((name, change)) = found else {
                hunt.progress.end();
                let text = format!("No commit to find: “{last}” is not proven to be slower.");
                report(flags, &text, None, &[])?;
                return Ok(Exit::NotJudged);
            };
            known.change = Some((name.clone(), change));
            hunt.remember(&known)?;
            (name, change)
        }
    };
    let words =
        ratio_words(change.exp(), if hunt.plan.is_some() { Kind::LATENCY } else { Kind::HEIGHT });
    voice(&format!("After {} commits, {metric} is {words}", commits.len()));
    let mut search = Search::new(commits.len());
    let steps = search.steps();
    while let Some(version) = search.next() {
        let (hash, subject) = &commits[version - 1];
        let judged = match known.judged.get(hash) {
            Some(judged) => *judged,
            None => {
                let judge = |view: &ExperimentView, is_last: bool| {
                    let m = metric_of(view, &metric)?;
                    let seen = Seen { mean: m.ratio.ln(), sd: m.sd, pairs: m.pairs };
                    let likely = is_last.then_some(seen.mean / change > 0.5);
                    is_changed(seen, change, steps).or(likely)
                };
                match hunt.compare(hash, judge)? {
                    Some(true) => Judged::Slow,
                    Some(false) => Judged::Fast,
                    None => Judged::Skipped,
                }
            }
        };
        voice(&format!(
            "{} {}: {subject}",
            short(hash),
            match judged {
                Judged::Fast => "is fast",
                Judged::Slow => "is slow",
                Judged::Skipped => "is skipped: it does not build, start or answer",
            }
        ));
        match judged {
            Judged::Skipped => search.skip(version),
            judged => search.judged(version, judged == Judged::Slow),
        }
        known.judged.insert(hash.clone(), judged);
        hunt.remember(&known)?;
    }
    hunt.progress.end();
    let found: Vec<String> = search
        .found()
        .filter_map(|version| commits.get(version - 1))
        .map(|(hash, subject)| format!("{} “{subject}”", short(hash)))
        .collect();
    let sure = 100.0 * (1.0 - WRONG);
    let since = if found.len() == 1 { "" } else { "one of these commits: " };
    let text = format!("{metric} is {words} since {since}{} ({sure} % sure).", found.join(", "));
    let hashes: Vec<_> =
        search.found().filter_map(|version| Some(&commits.get(version - 1)?.0)).collect();
    report(flags, &text, Some((&metric, change.exp())), &hashes)?;
    Ok(Exit::Done)
}

/// Prints the answer. `change` is the metric that got worse, and its ratio.
fn report(
    flags: &BisectFlags,
    answer: &str,
    change: Option<(&str, f64)>,
    commits: &[&String],
) -> Result<()> {
    say_last(answer, flags.json)?;
    if flags.json {
        let (metric, ratio) = change.unzip();
        let verdict = if commits.is_empty() { "not_found" } else { "found" };
        let result = serde_json::json!({
            "verdict": verdict, "answer": answer, "commits": commits, "metric": metric, "ratio": ratio,
        });
        crate::terminal::print(&format!("{result}\n"))?;
    }
    Ok(())
}

/// The metric that got worse the most, and the natural logarithm of its ratio.
fn slower(view: &ExperimentView) -> Option<(String, f64)> {
    let primaries = &view.comparisons.first()?.primaries;
    let worse = primaries
        .iter()
        .filter(|m| (m.latency || view.is_benchmark) && m.verdict.is_difference() && !m.improves);
    let most = worse.max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()))?;
    Some((most.name.clone(), most.ratio.ln()))
}

fn metric_of<'a>(view: &'a ExperimentView, name: &str) -> Option<&'a MetricFile> {
    view.comparisons.first()?.primaries.iter().find(|m| m.name == name)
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

    /// Loads a commit and the good one in turn, until `judge` returns a verdict. The second
    /// argument of `judge` is true for the last look. Returns `None` if the commit does not build
    /// or start, or if there is no verdict after the last look.
    fn compare<T>(
        &self,
        commit: &str,
        judge: impl Fn(&ExperimentView, bool) -> Option<T>,
    ) -> Result<Option<T>> {
        let side = |letter, commit: &str, other: Option<&Side>| {
            let tree = worktree::Tree::kept(commit, self.folder.join(short(commit)))?;
            let named = (letter, short(commit).to_owned());
            Side::new(named, self.flags.run.clone(), tree.folder.clone(), other)
        };
        let good = side('a', &self.good, None)?;
        let other = side('b', commit, Some(&good))?;
        self.build(&good, &self.good)?;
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
            let (carried, view) = match contest.carry_out(&file) {
                Err(error)
                    if error
                        .downcast_ref::<LoadFailed>()
                        .is_some_and(|it| it.0 == short(commit)) =>
                {
                    progress.voice()(&format!("{error:#}"));
                    return Ok(None);
                }
                result => result?,
            };
            ensure!(!interrupt.is_asked(), "stopped; the same command goes on from here");
            if let Some(trouble) = &view.trouble {
                // The benchmark fails only with this commit.
                if view.comparisons.iter().any(|c| matches!(c.excluded, [[0, _], [(1..), _]])) {
                    return Ok(None);
                }
                bail!("{trouble}");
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
